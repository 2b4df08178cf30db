"""A node has lost its data, and the operator promotes it while the one that has them is away."""

import os
import shutil

import pytest

from support.ctl import ctl_of
from support.pair import long_timeouts, rows

POLICIES = ["manual", "heartbeat"]


def lose_power(pair):
    """Cuts both nodes' power at once, so neither goes on alone, and a witness lists both."""
    for node in pair.nodes:
        node.pause()
    for node in pair.nodes:
        node.kill()


def lose_both_and_the_data_of(pair, empty):
    """Then the empty one comes back alone."""
    lose_power(pair)
    shutil.rmtree(empty.directory / "data")
    empty.launch()


def expect_refusal(pair, empty):
    done = empty.ctl("promote")
    assert done.returncode == 1 and not empty.leads(), done.stdout
    assert "This node has no data" in done.stderr, done.stderr
    assert "start that one first" in done.stderr, done.stderr
    # Nor does it lead by itself, however often it is started.
    empty.kill()
    refused = empty.says("Connection refused")
    empty.launch()
    pair.until(lambda: empty.says("Connection refused") > refused, "it to have looked for its peer")
    assert empty.ctl("promote").returncode == 1 and not empty.leads()


@pytest.mark.parametrize("policy", POLICIES)
@pytest.mark.parametrize("name", ["a", "b"])
def test_an_empty_node_does_not_lead_before_the_other_one_is_back(pair, policy, name):
    """Either of them, as their names decide between two terms of one number."""
    cluster = pair(policy=policy)
    cluster.await_sync()
    with cluster.connected() as client:
        for number in range(1, 101):
            client.publish(f"hall/{number}", b"kept", 1, number, retain=True)
    cluster.await_equal()
    empty = next(node for node in cluster.nodes if node.name == name)
    good = next(node for node in cluster.nodes if node is not empty)
    lose_both_and_the_data_of(cluster, empty)
    expect_refusal(cluster, empty)
    good.launch()
    if good is cluster.standby:  # The one that led is gone with its data.
        cluster.until(lambda: good.status()["peer"]["role"] == "standby", "the two to have met")
        assert "The other node has newer data" in empty.ctl("promote").stderr
        cluster.promote(good)
    cluster.until(good.leads, "the one with the data to lead")
    cluster.call_primary(good)
    cluster.await_equal()
    assert len(good.ctl("retained", "list").stdout.splitlines()) == 100


@pytest.mark.parametrize("policy", POLICIES)
def test_nor_does_it_with_a_witness_that_lists_it(witnessed, policy):
    pair = witnessed(policy=policy, timing=long_timeouts)
    a, b = pair.nodes
    pair.write()
    assert pair.lists() == ["a", "b"]
    lose_both_and_the_data_of(pair, b)
    pair.until(lambda: b.status()["witness"]["available"], "b to see the witness")
    expect_refusal(pair, b)
    a.launch()
    pair.await_leader(a)
    pair.await_rest()


def test_by_force_it_leads_and_the_data_of_the_other_one_are_kept_whole(pair):
    cluster = pair("--store.log_keep_bytes=1M")
    a, b = cluster.nodes
    with cluster.connected() as client:
        for number in range(1, 101):
            client.publish(f"hall/{number}", b"kept" * 10_000, 1, number, retain=True)
    cluster.await_equal()
    # Data held only in the log would be cut off it, and not replaced by a full sync.
    cluster.until(lambda: a.ask("store info")["first_lsn"] > 1, "the tables to hold them")
    lose_both_and_the_data_of(cluster, b)
    done = b.ctl("promote", "--force")
    assert done.returncode == 0 and "0 retained messages" in done.stdout, done
    cluster.call_primary(b)
    b.await_port()
    with b.connected() as client:
        client.publish("since", b"new", 1, retain=True)
    a.launch()
    cluster.await_equal()
    assert b.leads() and len(rows(b, "retained", "list")) == 1
    kept = next(row for row in rows(a, "diverged", "list") if row["contents"] == "everything")
    assert kept["messages"] == 100 and "damage" not in kept
    assert len(rows(a, "diverged", "show", kept["name"])) == 100

    cluster.switch_over(a)
    a.await_port()
    assert rows(a, "diverged", "replay", kept["name"])[-1]["published"] == 100
    assert len(rows(a, "retained", "list")) == 101
    assert ctl_of(a).record("diverged", "delete", kept["name"], "--force") == {"deleted": kept["name"]}


def test_after_a_power_cut_of_both_the_one_that_is_back_says_what_may_be_missing(pair):
    cluster = pair(policy="heartbeat")
    cluster.await_equal()
    a, b = cluster.nodes
    lose_power(cluster)
    a.launch()
    cluster.until(lambda: a.says("The last acknowledged messages may be missing here"), "the log")
    waits = cluster.until(lambda: a.status()["failover"].get("waiting_for"), "the status to say so")
    assert "Start the other node" in waits and "'tandemqctl promote --force'" in waits
    assert waits in a.ctl("doctor").stdout
    b.launch()
    cluster.find_primary()
    cluster.await_equal()


def test_without_room_for_a_full_sync_beside_its_data_a_node_waits_and_says_so(witnessed):
    """The node's old data stay until the new ones are whole."""
    megabyte = 1_000_000
    pair = witnessed("--store.low_bytes=200M", "--store.min_free_bytes=100M",
                     "--store.log_keep_bytes=1M", "--replication.log_keep_bytes=2M",
                     small_disks={"b": 420 * megabyte}, timing=long_timeouts)
    a, b = pair.nodes
    b.kill()  # Its disk is gone with it.
    with pair.connect("writer") as client:
        for number in range(1, 1001):
            client.publish(f"large/{number}", os.urandom(20_000), 1, number, retain=True)
    pair.until(lambda: a.ask("store info")["first_lsn"] > 1, "the log to be trimmed")
    pair.cut()
    b.launch()
    b.fill_disk(210 * megabyte)
    pair.heal()
    pair.until(lambda: "for disk space" in b.status()["peer"].get("problem", ""), "b to wait")
    b.await_text("it is waiting for disk space for a full sync")
    assert b.says("it is waiting for disk space for a full sync") == 1
    assert "for disk space" in b.ctl("doctor").stdout
    b.empty_disk()
    pair.await_sync()
    assert len(rows(a, "retained", "list", "large/#")) == 1000
