"""The rows of docs/reference/failures.md that tests/e2e/packages/test_plant_*.py leave out, on the
pair that `pair create` makes; see support/plant.py."""

import os
import shutil
import signal
import socket
import threading
import time

from support import wire
from support.damage import overwrite
from support.net_failover import connect_all_anew, idle_clients
from support.netns import MQTT_PORT
from support.pairing import DATA, SETTINGS
from support.plant import MEGABYTE, ROLES, variants

BOTH_CARDS = ("clients", "replication")
FORCE = "tandemqctl promote --force"
PAIR_PORT = 7400
SHORT_LOG = """store.log_keep_bytes = 1M
replication.log_keep_bytes = 1M
replication.full_sync_bytes_per_s = 1M
"""

# --- processes and machines


@variants(lost=ROLES, router=(True, False), cards=(1, 2))
def test_a_node_is_killed_and_later_loses_power(plant, layout, lost):
    pair = plant(**layout)
    victim, survivor = pair.victim_and_survivor(lost)
    victim.signal(signal.SIGKILL)
    pair.await_service(survivor)
    victim, survivor = pair.victim_and_survivor(lost)
    victim.power_off()
    pair.await_service(survivor)
    assert survivor.health() != "good"
    victim.boot()
    assert pair.expect_recovery() is survivor


@variants(paused=ROLES, router=(True, False))
def test_a_process_hangs_and_later_a_machine_is_paused(plant, layout, paused):
    pair = plant(**layout)
    victim, survivor = pair.victim_and_survivor(paused)
    victim.signal(signal.SIGSTOP)
    pair.await_service(survivor)
    victim.signal(signal.SIGCONT)
    victim, survivor = pair.victim_and_survivor(paused)
    victim.pause()
    pair.await_service(survivor)
    victim.resume()
    assert pair.expect_recovery() is survivor


@variants(router=(True, False))
def test_a_replaced_primary_that_resumes_alone_waits(plant, layout):
    pair = plant(**layout)
    primary, standby = pair.roles()
    primary.pause()
    pair.await_service(standby)
    standby.power_off()
    primary.resume()
    pair.await_problem(primary, FORCE)
    standby.boot()
    assert pair.expect_recovery() is standby


def test_a_standby_that_reboots_unnoticed_waits_for_its_dead_primary(plant):
    pair = plant()
    primary, standby = pair.roles()
    for node in (standby, primary):
        node.pause()
    standby.power_off()
    standby.boot()
    primary.power_off()
    pair.await_problem(standby, FORCE)
    primary.boot()
    pair.expect_recovery()


@variants(first=ROLES, how=("power_off", "shut_down"))
def test_the_node_that_went_off_first_waits_for_the_other(plant, layout, first, how):
    pair = plant(**layout)
    outdated, last = pair.victim_and_survivor(first)
    getattr(outdated, how)()
    pair.await_service(last)
    getattr(last, how)()
    outdated.boot()
    pair.await_problem(outdated, FORCE)
    assert not outdated.is_primary()
    last.boot()
    assert pair.expect_recovery() is last


@variants(lost=ROLES)
def test_a_switchover_is_interrupted_by_a_power_cut(plant, layout, lost):
    pair = plant(**layout)
    for delay_s in (0, 0.005, 0.02):
        victim, survivor = pair.victim_and_survivor(lost)
        cut = threading.Timer(delay_s, victim.power_off)
        cut.start()
        survivor.ask("switchover")
        cut.join()
        victim.boot()
    pair.expect_recovery()


def test_a_clone_of_the_primary_does_not_serve(plant):
    pair = plant()
    clone = pair.clone(pair.roles()[0])
    pair.let_last(10)
    assert not clone.is_primary()
    pair.await_service()
    clone.power_off()
    pair.expect_recovery()


@variants(changed=ROLES[::-1])
def test_nodes_with_different_timeouts_report_that_failover_is_off(plant, layout, changed):
    pair = plant(**layout)
    first, second = pair.victim_and_survivor(changed)

    def change_timeout(node):
        node.write(f"{SETTINGS}/conf.d/90-local.conf", "heartbeat.timeout_ms = 700\n")
        node.run("systemctl", "restart", "tandemq")

    change_timeout(first)
    pair.await_problem(second, "^standby_not_ready", "different failover rules")
    second.power_off()
    pair.await_problem(first, FORCE)
    assert not first.is_primary()
    second.boot()
    pair.until(lambda: first.status().get("peer", {}).get("in_sync"), "the nodes to be in sync")
    change_timeout(second)
    pair.expect_recovery()


# --- clients


def test_idle_clients_are_woken_after_the_primary_loses_power(plant):
    pair = plant()
    primary, standby = pair.roles()
    asleep = idle_clients(pair, 10_000)
    primary.power_off()
    pair.await_service(standby)
    for client in connect_all_anew(pair, asleep):
        client.drop()
    primary.boot()
    pair.expect_recovery()


def test_only_clients_that_stay_away_after_a_takeover_have_their_wills_published(plant):
    pair = plant()
    primary, standby = pair.roles()

    def connect_light(name):
        return pair.connected(client_id=name, will=wire.Will(f"off/{name}", b"", 1))

    with connect_light("gone"), connect_light("back"):
        primary.power_off()
    pair.await_service(standby)
    with pair.connected() as dashboard, connect_light("back"):
        dashboard.subscribe(("off/#", 1))
        dashboard.socket.settimeout(60)  # Longer than mqtt.will_grace_s.
        assert dashboard.take(qos=1).topic == "off/gone"
        dashboard.expect_silence()


# --- disks


@variants(damaged=ROLES)
def test_a_node_with_a_damaged_log_is_refilled_by_the_other(plant, layout, damaged):
    pair = plant(**layout)
    victim, survivor = pair.victim_and_survivor(damaged)
    victim.run("systemctl", "stop", "tandemq")
    pair.await_service(survivor)
    for path in victim.disk.path.glob("data/store/records-*"):
        overwrite(path, 1000, 1)
    victim.run("systemctl", "start", "tandemq")
    assert pair.expect_recovery() is survivor
    assert "damaged" in victim.journal("--unit=tandemq")


@variants(restored=ROLES, command=("demote", "promote --force"))
def test_a_backup_on_one_node_waits_for_the_operator(plant, layout, restored, command):
    pair = plant(**layout)
    node, other = pair.victim_and_survivor(restored)
    node.run("tandemqctl", "backup", "create", "/var/tmp/monday.tar")
    with pair.connected() as client:
        client.publish("tuesday", b"2", qos=1, retain=True)
    node.run("tandemqctl", "backup", "restore", "/var/tmp/monday.tar", "--replace",
             "--config=current")
    pair.await_problem(node, "restored backup", FORCE)
    pair.await_service(other)
    node.run("tandemqctl", *command.split())
    if command == "demote":
        assert pair.expect_recovery() is other
    else:
        assert pair.roles() == (node, other)
    assert ("tuesday" in node.run("tandemqctl", "retained", "list")) == (command == "demote")


@variants(stalled=ROLES)
def test_the_node_whose_disk_works_serves_while_the_other_disk_hangs(plant, layout, stalled):
    pair = plant(**layout)
    victim, survivor = pair.victim_and_survivor(stalled)
    with victim.disk.frozen():
        pair.await_service(survivor)
        pair.await_problem(victim, "^disk_stalled")
    assert pair.expect_recovery() is survivor


def test_a_slow_disk_on_either_node_changes_no_role(plant):
    pair = plant()
    with pair.same_primary():
        for node in pair.nodes * 3:
            with node.disk.frozen():
                time.sleep(0.8)
            pair.await_service()


def test_messages_are_refused_while_both_disks_are_low(plant):
    pair = plant()
    with pair.same_primary() as (primary, standby):
        for node in (standby, primary):
            node.disk.fill(300 * MEGABYTE)
            pair.await_problem(node, f"^disk_full {node}:")
        pair.until(lambda: pair.sensor.refused, "a message to be refused")
        for node in (primary, standby):
            node.disk.make_room()


@variants(lost=ROLES)
def test_a_full_sync_is_interrupted_by_a_power_cut(plant, layout, lost):
    pair = plant(settings=SHORT_LOG, **layout)
    primary, standby = pair.roles()
    standby.power_off()
    pair.await_service(primary)
    needed = primary.status()["lsn"]
    with pair.connected() as client:
        def is_trimmed():
            for number in range(50):
                client.publish(f"recipes/{number}", os.urandom(100_000), qos=1, retain=True)
            return primary.ask("store info")[0]["first_lsn"] > needed

        pair.until(is_trimmed, "the log to be trimmed")
    standby.boot()
    pair.until(lambda: "full_sync" in standby.status().get("replication", {}), "a full sync")
    (primary if lost == "primary" else standby).power_off()
    pair.boot()
    assert pair.expect_recovery() is primary


def test_a_node_that_boots_alone_without_its_data_waits(plant):
    pair = plant()
    primary, standby = pair.roles()
    pair.cut_power()
    shutil.rmtree(standby.disk.path / "data")
    (standby.disk.path / "data").mkdir()
    standby.boot()
    pair.await_problem(standby, FORCE)
    primary.boot()
    assert pair.expect_recovery() is primary


@variants(emptied=ROLES)
def test_data_that_are_deleted_under_a_running_node_are_not_lost(plant, layout, emptied):
    pair = plant(**layout)
    victim, survivor = pair.victim_and_survivor(emptied)
    victim.run("find", DATA, "-mindepth", "1", "-delete")
    pair.until(lambda: "deleted" in victim.text(), f"{victim} to notice")
    pair.await_service(survivor)
    victim.run("systemctl", "restart", "tandemq")
    assert pair.expect_recovery() is survivor


# --- the network


@variants(network=BOTH_CARDS, direction=("both", "to", "from"))
def test_one_of_two_paths_is_cut(plant, layout, network, direction):
    pair = plant(cards=2, **layout)
    with pair.same_primary() as (primary, standby):
        pair.network.cut(primary.host, standby.host, direction, network)
        pair.let_last(5)
        pair.await_service(primary)
        pair.network.heal()


@variants(router=(True, False))
def test_after_a_partition_the_old_primary_saves_what_only_it_has(plant, layout):
    pair = plant(**layout)
    primary, standby = pair.roles()
    session = {"client_id": "oven", "clean": False, "props": {"session_expiry": 1000}}
    with pair.connected(**session) as oven:
        oven.subscribe(("recipe", 1))
    pair.network.cut("a", "b", network="clients")
    pair.until(standby.is_primary, "a second primary")
    for node, payload in ((primary, b"42"), (standby, b"43")):
        with pair.connected(node.address) as client:
            assert client.publish("recipe", payload, qos=1, retain=True).reason < 0x80
    pair.network.heal()
    assert pair.roles() == (standby, primary)
    pair.await_service()
    for node in pair.nodes:
        pair.await_problem(node, "^set_aside", "acknowledged message", "diverged replay")
    standby.run("tandemqctl", "diverged", "replay")
    with pair.connected(**session) as oven:
        oven.take("43")
        oven.take("42")
    for node in pair.nodes:
        pair.until(lambda node=node: "set_aside" not in [row["kind"] for row in node.problems()],
                   f"the problem to end on {node}")


def test_a_primary_that_only_clients_reach_gives_way(plant):
    pair = plant()
    primary, standby = pair.roles()
    with primary.firewall("icmp type echo-reply drop"):
        pair.network.cut("a", "b", network="clients")
        pair.until(lambda: not primary.is_primary(), "the primary to step down")
        pair.await_service(standby)
        pair.network.heal()
    assert pair.expect_recovery() is standby


@variants(router=(True, False), cards=(1, 2), carrier=(False, True))
def test_the_switch_reboots(plant, layout, carrier):
    pair = plant(**layout)
    with pair.dead_ports(*pair.nodes, carrier=carrier, networks=BOTH_CARDS):
        pair.let_last(10)
    pair.expect_recovery()


@variants(router=(True, False))
def test_the_cable_of_the_standby_has_a_loose_contact(plant, layout):
    pair = plant(**layout)
    with pair.same_primary() as (_, standby):
        for seconds in (0.1, 0.3, 0.6, 1, 1.5, 2.5):
            with pair.dead_ports(standby, carrier=False):
                time.sleep(seconds)
            pair.await_service()


@variants(receiver=ROLES[::-1])
def test_bytes_that_change_on_the_link_are_never_applied(plant, layout, receiver):
    """A virtual cable checks no TCP checksums, so the changed bytes reach the broker."""
    pair = plant(**layout)
    node, _ = pair.victim_and_survivor(receiver)
    port = f"{'s' if receiver == 'standby' else 'd'}port {PAIR_PORT}"
    with pair.same_primary() as (_, standby):
        with node.firewall(f"tcp {port} numgen inc mod 50 0 @th,320,16 set 0x5555"):
            pair.until(lambda: standby.journal("--unit=tandemq").count("has ended") >= 5,
                       "five links to end")


def test_the_link_drops_large_packets(plant):
    pair = plant()
    with pair.same_primary() as (primary, standby):
        with standby.firewall("meta length > 1400 drop"), pair.connected() as client:
            assert client.publish("recipe", os.urandom(10_000), qos=1, retain=True).reason < 0x80
            pair.await_service(primary)


def test_the_router_fails_and_later_the_standby(plant):
    pair = plant()
    with pair.same_primary() as (primary, standby):
        pair.set_router(False)
        pair.await_problem(primary, "^standby_not_ready")
        standby.power_off()
        pair.await_service(primary)
        pair.set_router(True)
        standby.boot()


def test_a_standby_whose_port_is_in_use_leaves_the_role_to_the_primary(plant):
    pair = plant()
    primary, standby = pair.roles()
    standby.run("systemctl", "stop", "tandemq")
    with pair.network.inside(standby.host):
        other_program = socket.create_server(("", MQTT_PORT))
    with other_program:
        standby.run("systemctl", "start", "tandemq")
        pair.await_problem(primary, "^standby_not_ready", str(MQTT_PORT))
        primary.signal(signal.SIGKILL)
        pair.await_service(primary)
    assert pair.expect_recovery() is primary


# --- the virtual IP address


@variants(role=ROLES, fault=("SIGKILL", "SIGSTOP"))
def test_a_keepalived_that_dies_or_hangs_is_restarted(plant, layout, role, fault):
    pair = plant(**layout)
    node, _ = pair.victim_and_survivor(role)
    before = node.unit("MainPID", of="tandemq-vip")
    node.signal(signal.Signals[fault], "tandemq-vip")
    pair.until(lambda: node.unit("MainPID", of="tandemq-vip") not in (before, ["0"]), "a restart")
    pair.expect_recovery().run("tandemqctl", "switchover")
    pair.expect_recovery()


def test_service_returns_after_the_address_or_the_role_file_is_removed(plant):
    pair = plant()
    for command in (f"ip address del {pair.vip}/24 dev clients", "rm /run/tandemq/role"):
        pair.roles()[0].run(*command.split())
        pair.await_service()
    pair.expect_recovery()
