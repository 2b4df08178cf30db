"""One list of problems for the pair: it warns before a loss, and it outlives a restart."""

import contextlib

import pytest

from support.alert_servers import Webhook
from support.bridges import write_bridge
from support.capabilities import STORING_DOCTOR, USER_MOUNTS, require
from support.daemon import on_disk_of
from support.ports import free_port
from support.wait import wait_until

pytestmark = pytest.mark.once

SMALL_QUEUES = "--limits.max_queued_messages=20"


def nearly_fill_queue(node, name):
    with node.connected(client_id=name, clean=False, props={"session_expiry": 100000}) as away:
        away.subscribe((name, 1))
        away.disconnect()
    with node.connected() as publisher:
        for number in range(19):
            publisher.publish(name, b"", 1, number + 1)
    wait_until(lambda: name in node.problem("queue_near_limit"), "the warning", node.text)


def episodes(node, **period):
    return [(row["subject"], row["resolved"], row.get("interrupted"))
            for row in node.ask_rows("problems", **period) or ()
            if row.get("kind") == "queue_near_limit"]


def test_one_queue_is_an_alert_before_the_loss_and_is_listed_after_a_restart(daemon):
    with contextlib.closing(Webhook()) as hook:
        broker = daemon(SMALL_QUEUES, f"--alert.webhook={hook.url}")
        nearly_fill_queue(broker, "historian")
        wait_until(lambda: "Its queue is filling up" in str(hook.posts), "the alert", broker.text)
        assert episodes(broker, since="0s") == [("historian", False, None)]
        broker.stop()
        broker.start()
        wait_until(lambda: broker.problem("queue_near_limit"), "the new warning", broker.text)
        assert episodes(broker, since="1h") == [("historian", True, True),
                                                ("historian", False, None)]
        assert all(("to an unknown time" in row["text"]) == row["interrupted"]
                   == ("cover only its start" in row["text"])
                   for row in broker.ask_rows("problems", since="1h") if "interrupted" in row)
        assert episodes(broker, until="1h") == []


def test_a_problem_is_recorded_once_although_the_primary_changes(pair, tmp_path):
    unreachable = write_bridge(tmp_path / "bridges.conf", free_port(), "t out 1")
    nodes = pair(SMALL_QUEUES, f"--bridge.file={unreachable}")
    nodes.await_sync()
    a, b = nodes.nodes
    nearly_fill_queue(a, "historian")
    nodes.until(lambda: b.problem("queue_near_limit") and b.problem("bridge_down"),
                "the standby's copies")
    nodes.switch_over(a)
    assert b.ctl("sessions", "delete", "historian", "--force").returncode == 0
    nodes.until(lambda: all(episodes(node, since="1h") == [("historian", True, False)]
                            for node in nodes.nodes), "the end on both nodes")
    nodes.until(lambda: [row["kind"] for row in a.ask_rows("events", kind="problem,resolved") or ()
                         if row.get("code") == "queue_near_limit"] == ["problem", "resolved"],
                "one entry for the start and one for the end")
    assert [row["kind"] for row in a.ask_rows("events", kind="problem,resolved")
            if row.get("code") == "bridge_down"] == ["problem"]
    nodes.until(lambda: b.status().get("unreachable_sites"), "the standby's probe")
    a.stop()
    wait_until(lambda: not b.status().get("unreachable_sites"), "the end of its result", b.text)


def test_both_nodes_list_the_problems_of_the_standbys_machine(pair):
    require(STORING_DOCTOR)
    require(USER_MOUNTS)
    nodes = pair()
    nodes.await_sync()
    b = nodes.standby
    b.wrapper = on_disk_of("500M", b.directory)
    b.options = (*b.options, "--store.low_bytes=300M")
    b.restart()
    nodes.await_sync()
    nodes.until(lambda: all("b: Its disk is filling up" in node.problem("disk_filling")
                            for node in nodes.nodes), "the warning")
    for mode in (0o644, 0o600):
        nodes.secret.chmod(mode)
        b.ctl("doctor")
        nodes.until(lambda mode=mode: all(("b (secrets)" in node.problem("doctor")) == (mode == 0o644)
                                          for node in nodes.nodes), "the doctor's result")
