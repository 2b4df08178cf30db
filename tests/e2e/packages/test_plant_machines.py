"""Faults of a plant's machines: low disks, power cuts, pauses, clones and slips of the hand. The
pair is the one that `pair create` makes; see support/plant.py."""

import contextlib
import random
import re
import signal
import threading
import time

import pytest

from support.frozen_disk import Disk
from support.pairing import ONE_PAIR_AT_A_TIME
from support.plant import MEGABYTE, ROLES, variants
from support.scale import scaled, seed
from support.sensor import FAILURES

pytestmark = [ONE_PAIR_AT_A_TIME, pytest.mark.scaled]
LOW_BYTES = 300 * MEGABYTE  # Between the defaults of store.min_free_bytes and store.low_bytes.
FORCE = "tandemqctl promote --force"
POWER_CUTS = 30
BUSY = 250  # Messages a second.


def serve_alone(pair, survivor):
    """Only a witness can tell the survivor that it may serve. Otherwise it asks the operator."""
    if not pair.witness:
        pair.await_problem(survivor, FORCE)
        assert not survivor.is_primary() and survivor.health() != "good"
        survivor.run(*FORCE.split())
    pair.await_service(survivor)
    pair.expect_no_loss()
    pair.boot()
    assert pair.expect_recovery() is survivor


# --- disks


@variants(router=(True, False), cards=(1, 2), free_mb=(300, 450, 1))
def test_a_standby_with_a_low_disk_leaves_the_primary_serving(plant, layout, free_mb):
    """With 450 MB, the standby still replicates."""
    pair = plant(**layout)
    with pair.same_primary() as (primary, standby):
        standby.disk.fill(free_mb * MEGABYTE)
        pair.await_problem(standby, "^disk_full")
        pair.await_service(primary, messages=100)
        assert not standby.is_primary()
        pair.until(lambda: primary.health() != "good", "the primary to report its standby")
        standby.disk.make_room()
    assert pair.sensor.refused == 0


@variants(router=(True, False), witness=(False, True))
def test_a_primary_with_a_low_disk_hands_over(plant, layout):
    pair = plant(**layout)
    primary, standby = pair.roles()
    primary.disk.fill(LOW_BYTES)
    pair.await_service(standby)
    pair.await_problem(primary, "^disk_full")
    primary.disk.make_room()
    assert pair.expect_recovery() is standby


def test_a_pair_works_on_volumes_of_250_megabytes(plant):
    pair = plant(disk_bytes=250 * MEGABYTE)
    with pair.connected() as client:
        assert client.publish("recipe", b"42", qos=1, retain=True).reason < 0x80
    pair.expect_recovery()
    assert [node.health() for node in pair.nodes] == ["good"] * 2


def test_the_pair_recovers_when_a_backlog_that_filled_both_disks_is_gone(plant):
    pair = plant(disk_bytes=250 * MEGABYTE)
    primary, _ = pair.roles()
    with pair.connected(client_id="archive", clean=False, props={"session_expiry": 3600}) as archive:
        archive.subscribe(("camera", 1))

    def is_full():
        with contextlib.suppress(*FAILURES), pair.connected() as camera:
            for _ in range(5):
                camera.publish("camera", random.randbytes(MEGABYTE // 2), qos=1)
        return all("disk_full" in node.summary() for node in pair.nodes)

    for node in pair.nodes:
        node.disk.fill(85 * MEGABYTE)
    pair.until(is_full, "both disks to be low")
    primary.run("tandemqctl", "sessions", "delete", "archive", "--force")
    pair.expect_recovery()


# --- power


def cut_power_under_load(pair, generator):
    pair.await_service(messages=generator.randint(BUSY // 2, BUSY))
    pair.cut_power(*pair.machines)
    pair.boot()
    pair.roles()


@variants(witness=(False, True))
def test_power_cuts_of_both_machines_lose_nothing(plant, layout):
    """A witness loses its power too."""
    pair, generator = plant(rate=BUSY, **layout), random.Random(seed())
    for _ in range(scaled(3, POWER_CUTS)):
        cut_power_under_load(pair, generator)
    primary = pair.expect_recovery()
    assert primary.status()["replication"]["mode"] == "flushed"
    assert not {"possible_loss", "set_aside"} & {row["kind"] for row in primary.problems()}


def test_with_written_a_power_cut_loses_messages_and_the_pair_says_so(plant):
    """This also proves that the power cuts of the other tests can lose messages."""
    pair = plant(rate=BUSY, settings="replication.mode = written\n")
    generator = random.Random(seed())
    for _ in range(POWER_CUTS):
        cut_power_under_load(pair, generator)
        if missing := pair.sensor.missing():
            break
    assert missing
    pair.await_problem(pair.roles()[0], "^possible_loss", "flushed")


@variants(lost=ROLES, witness=(False, True, "etcd"))
def test_only_one_machine_boots_after_a_power_cut(plant, layout, lost):
    pair = plant(**layout)
    _, survivor = pair.victim_and_survivor(lost)
    pair.cut_power()
    survivor.boot()
    serve_alone(pair, survivor)


@variants(lost=ROLES, command=("systemctl restart tandemq", "tandemqctl switchover"))
def test_a_power_cut_just_after_a_change_of_roles_is_reported_truly(plant, layout, lost, command):
    pair = plant(**layout)
    former, primary = pair.roles()
    changed_at = time.time()
    former.run(*command.split())
    pair.await_service(primary)
    _, survivor = pair.victim_and_survivor(lost)
    place = f"on node {survivor}," if survivor is primary else f"on the peer of node {survivor},"
    pair.let_last(1)  # Much less than the five seconds between two routine syncs.
    pair.cut_power()
    booted_at = time.time()
    survivor.boot()
    serve_alone(pair, survivor)
    [report] = [row for row in survivor.ask("events", kind="outage")
                if "downtime_ms" in row and row["at"] + row["downtime_ms"] > booted_at * 1000]
    assert place in report["text"] and report["at"] > changed_at * 1000, report


@variants(lost=ROLES, router=(True, False))
def test_a_machine_that_boots_alone_starts_by_the_timer(plant, layout, lost):
    pair = plant(settings="failover.start_alone_after_s = 5\n", **layout)
    _, survivor = pair.victim_and_survivor(lost)
    pair.cut_power()
    survivor.boot()
    pair.until(lambda: re.search(r"without them in \d s", survivor.health()), "the countdown")
    pair.await_service(survivor)
    pair.boot()
    assert pair.expect_recovery() is survivor


@variants(lost=ROLES[::-1], witness=(False, True))
def test_a_machine_and_the_router_fail_together(plant, layout, lost):
    pair = plant(**layout)
    victim, survivor = pair.victim_and_survivor(lost)
    pair.set_router(False)
    victim.power_off()
    pair.let_last(5)
    pair.set_router(True)
    serve_alone(pair, survivor)


@variants(first=ROLES, router=(True, False), witness=(False, True))
def test_the_node_that_was_shut_down_last_starts_alone(plant, layout, first):
    pair = plant(**layout)
    earlier, last = pair.victim_and_survivor(first)
    for node in (earlier, last):  # Sooner than any timeout expires.
        node.run("systemctl", "stop", "tandemq")
    earlier.shut_down()
    last.shut_down()
    last.boot()
    pair.await_service(last)
    earlier.boot()
    assert pair.expect_recovery() is last


# --- pauses


@variants(router=(True, False), cards=(1, 2), lost=ROLES, witness=(False, True))
def test_a_node_that_stalls_as_its_peer_dies_serves(plant, layout, lost):
    """A primary that stalls for 0.4 s may have been replaced, so its stall keeps a margin."""
    pair = plant(**layout)
    victim, survivor = pair.victim_and_survivor(lost)
    stall = threading.Timer(0.35 if lost == "primary" else 0.3, survivor.signal, [signal.SIGCONT])
    stall.start()
    survivor.signal(signal.SIGSTOP)
    victim.halt()
    stall.join()
    victim.power_off()
    pair.await_service(survivor)
    pair.note("alone")
    victim.boot()
    assert pair.expect_recovery() is survivor


@variants(router=(True, False), first=ROLES)
def test_service_resumes_after_a_pause_of_both_machines(plant, layout, first):
    pair = plant(**layout)
    nodes = pair.victim_and_survivor(first)
    for node in nodes:
        node.pause()
    time.sleep(2)
    for node in nodes:
        node.resume()
    pair.await_service()
    pair.expect_recovery()


# --- slips


@variants(stopped=ROLES[::-1], user=("root", "tandemq"))
def test_typing_tandemqd_on_a_stopped_node_loses_nothing(plant, layout, stopped, user):
    pair = plant(**layout)
    node, survivor = pair.victim_and_survivor(stopped)
    node.run("systemctl", "stop", "tandemq")
    pair.await_service(survivor)
    node.call("runuser", f"--user={user}", "--", "timeout", "--signal=INT", "3", "tandemqd")
    pair.await_service(survivor)
    node.run("systemctl", "start", "tandemq")
    assert pair.expect_recovery() is survivor


@variants(first=ROLES[::-1], router=(True, False), witness=(False, True))
def test_a_primary_that_is_reverted_to_a_snapshot_yields(plant, layout, first):
    """If the primary boots first, it leads at once. The sensor must not reach it meanwhile."""
    pair = plant(**layout)
    primary, standby = pair.roles()
    order = pair.victim_and_survivor(first)
    standby.power_off()
    pair.await_service(primary)
    primary.pause()
    snapshot = Disk(original=primary.disk)
    primary.resume()
    standby.boot()
    pair.roles()
    pair.await_service()
    pair.cut_power()
    primary.disk.close()
    primary.disk = snapshot
    with primary.firewall(f"tcp dport 1883 {'drop' if first == 'primary' else 'accept'}"):
        for node in order:
            node.boot()
            pair.until(node.status, f"{node} to start")
        pair.await_service(standby)
    assert pair.expect_recovery() is standby


@variants(router=(True, False))
def test_a_clone_of_the_standby_is_refused_and_named(plant, layout):
    pair = plant(**layout)
    primary, standby = pair.roles()
    clone = pair.clone(standby)
    pair.await_problem(primary, "^duplicate_node", clone.address)
    assert pair.roles() == (primary, standby)
    primary.power_off()
    pair.await_service(standby)
    assert not clone.is_primary()
    pair.expect_no_loss()
