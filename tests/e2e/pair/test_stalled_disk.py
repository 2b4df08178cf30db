"""A disk that hangs, by fsfreeze: rows 54 and 21 of docs/reference/failures.md. tests/bench/stalled_disk.py
measures the times."""

import contextlib
import pathlib
import shutil
import signal

import pytest

from support import wire
from support.daemon import STOP_TIMEOUT_S
from support.flow import Flow, Queue
from support.monitoring import ANY_PORT, ask_health, metrics, value
from support.pair import as_shipped, rows
from support.wait import wait_until

TIMEOUTS = ("--heartbeat.timeout_ms=3000", "--replication.timeout_ms=3200")


def stalled_ms(node):
    return (node.ask("status") or {}).get("disk_stalled_ms", 0)


def expect_report(node):
    """Checks all the places in which `node` reports that its disk is stalled."""
    def has_problem():
        return any(row.get("kind") == "disk_stalled" and not row["resolved"]
                   for row in node.ask_rows("problems") or [])

    wait_until(lambda: stalled_ms(node) and has_problem(), "the report of the stall", node.text)
    assert [ask_health(node, kind)[0] for kind in ("live", "ready", "primary")] == [200, 503, 503]
    assert value(metrics(node), "tandemq_disk_stalled_seconds") > 0


def await_progress(pair, flow):
    before = flow.acknowledged + flow.window
    pair.until(lambda: flow.acknowledged > before, "acknowledgements")


def hangs(node, thread):
    """Returns whether a thread of that name is in an uninterruptible sleep."""
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # Another thread has ended.
        stats = pathlib.Path(f"/proc/{node.process.pid}/task").glob("*/stat")
        return any(f"({thread}) D " in stat.read_text() for stat in stats)
    return False


def signal_during_write(cluster, node):
    """Sends SIGTERM while the core thread hangs. Returns False if another thread hangs instead."""
    with node.disk.frozen():
        cluster.until(lambda: hangs(node, "tandemqd") or hangs(node, "log-writer"), "the write")
        if not hangs(node, "tandemqd"):
            return False
        assert all(each.status()["peer"]["connected"] for each in cluster.nodes)
        node.process.send_signal(signal.SIGTERM)
        node.await_text("SIGTERM: stopping")
        cluster.until(lambda: hangs(node, "tandemqd"), "the write to hang still")
    return True


@pytest.mark.parametrize("killed", [False, True], ids=["thawed", "killed"])
def test_a_primary_whose_disk_hangs_hands_over_and_only_catches_up(on_disks, pair, killed):
    cluster = on_disks(pair(*TIMEOUTS, ANY_PORT))
    old = cluster.primary
    queue = Queue(cluster)
    with Flow(cluster, rate=100) as flow:
        await_progress(cluster, flow)
        with old.disk.frozen():
            cluster.await_takeover()
            await_progress(cluster, flow)  # So the old primary has closed the connection.
            expect_report(old)
            assert not old.leads()
            if killed:
                old.process.kill()  # It ends when the disk responds.
        if killed:
            old.process.wait()
            old.launch()
    cluster.await_equal()
    assert cluster.primary is not old and not old.says("a full sync") and not old.says("truncated")
    queue.expect_all(cluster, flow)


@pytest.mark.parametrize("mode", ["flushed", "written"])
def test_heartbeats_continue_until_a_primary_whose_disk_hangs_hands_over(on_disks, pair, mode):
    """The shipped heartbeat timeout is a quarter of the time after which a disk counts as stalled."""
    cluster = on_disks(pair(mode=mode, policy="heartbeat", timing=as_shipped))
    old, successor = cluster.primary, cluster.standby
    queue = Queue(cluster)
    with Flow(cluster, rate=100) as flow:
        await_progress(cluster, flow)
        timeouts_before = successor.says("(primary gone)")
        with old.disk.frozen():
            cluster.await_takeover()
            await_progress(cluster, flow)
    assert successor.says("(primary gone)") == timeouts_before, cluster.text()
    cluster.await_equal()
    queue.expect_all(cluster, flow)


def test_an_idle_primary_notices_and_the_virtual_ip_moves_with_a_witness(on_disks, witnessed):
    pair = on_disks(witnessed())
    pair.await_rest()
    pair.write()
    old, successor = pair.primary, pair.standby
    with old.disk.frozen():
        pair.await_leader(successor)
        pair.write()
        pair.until(lambda: not old.may_hold_vip(), "the role file of the old primary")
    pair.await_rest(successor)


def test_a_message_that_only_the_standby_has_after_a_blackout_needs_no_person(on_disks, witnessed):
    pair = on_disks(witnessed(mode="flushed"))
    pair.await_rest()
    pair.write()
    primary, standby = pair.primary, pair.standby
    store, at_blackout = primary.data("store"), primary.directory / "store-at-blackout"
    segment = max(standby.data("store").glob("records-*"))
    with pair.connect("operator") as client, primary.disk.frozen():
        client.send(wire.publish("valve", b"open the valve", 1, 1, True))
        pair.until(lambda: b"open the valve" in segment.read_bytes(), "the standby to write")
        standby.kill()
        primary.process.kill()  # It ends when the disk responds, after its write.
        shutil.copytree(store, at_blackout)
    primary.process.wait()
    shutil.rmtree(store)
    shutil.move(at_blackout, store)
    primary.launch()
    pair.await_leader(primary)
    standby.launch()
    pair.await_rest(primary)
    tails = rows(standby, "diverged", "list", "--all")
    assert [(row["state"], row["messages"]) for row in tails] == [("unacknowledged", 1)], pair.text()


@pytest.mark.parametrize("busy", [False, True], ids=["idle", "busy"])
def test_a_switchover_does_not_wait_for_the_disk_of_the_primary(on_disks, pair, busy):
    cluster = on_disks(pair())  # With timeouts that no stall reaches.
    old = cluster.primary
    with old.connected() as client, old.disk.frozen():
        if busy:
            end = old.status()["lsn"]
            client.send(wire.publish("held", b"1", 1, 1, True))
            cluster.until(lambda: old.status()["lsn"] > end, "the record")
        cluster.switch_over(old)
        client.expect_closed()
    cluster.await_equal()


def test_both_keep_their_roles_while_both_disks_hang(on_disks, pair):
    cluster = on_disks(pair(*TIMEOUTS, ANY_PORT, policy="heartbeat"))
    primary, term = cluster.primary, cluster.primary.status()["term"]
    queue = Queue(cluster)
    with Flow(cluster, rate=100) as flow:
        await_progress(cluster, flow)
        with cluster.standby.disk.frozen(), primary.disk.frozen():
            cluster.until(lambda: primary.says("The standby did not take over") >= 2,
                          "the standby to decline twice")
            for node in cluster.nodes:
                expect_report(node)
            assert cluster.in_sync()
        await_progress(cluster, flow)
    cluster.await_equal()
    assert primary.leads() and primary.status()["term"] == term
    queue.expect_all(cluster, flow)


def test_a_standby_whose_disk_hangs_is_left_behind_and_says_why(on_disks, pair):
    cluster = on_disks(pair(*TIMEOUTS, ANY_PORT, policy="heartbeat"))
    with Flow(cluster, rate=100, retain=True) as flow:
        with cluster.standby.disk.frozen():
            expect_report(cluster.standby)
            await_progress(cluster, flow)
            assert not cluster.standby.status()["failover"]["serves_if_peer_dies"]
    cluster.await_equal()
    assert cluster.primary.leads()


def test_a_single_node_reports_the_stall_and_continues_afterwards(on_disks, daemon):
    broker = on_disks(daemon("--replication.timeout_ms=1000", ANY_PORT))
    with broker.connected() as client:
        with broker.disk.frozen():
            client.send(wire.publish("held", b"1", 1, 1, True))
            expect_report(broker)
        client.expect(wire.PUBACK, packet_id=1)
    wait_until(lambda: ask_health(broker, "primary")[0] == 200, "the end of the stall", broker.text)


@pytest.mark.parametrize("role", ["primary", "standby"])
def test_a_node_whose_core_thread_hangs_in_a_write_answers_commands_and_signals(on_disks, pair, role):
    cluster = on_disks(pair())
    node = getattr(cluster, role)
    queue = Queue(cluster)
    with Flow(cluster, rate=100) as flow:
        await_progress(cluster, flow)
        # After a write that the machine has delayed, the writer thread writes for a while.
        for attempt in range(1, 5):
            if signal_during_write(cluster, node):
                break
            later = flow.acknowledged + 300 * attempt
            cluster.until(lambda: flow.acknowledged > later, "further messages")
        else:
            pytest.fail("the core thread has not written to the log")
        assert node.process.wait(STOP_TIMEOUT_S) == 0
        node.launch()
        cluster.await_sync()
    cluster.await_equal()
    queue.expect_all(cluster, flow)
