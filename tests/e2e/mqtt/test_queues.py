"""A session that nobody comes back to: its queue fills up, and only that session loses messages."""

import json

import pytest

from support import wire
from support.client import unique
from support.ctl import ctl_of, dropped
from support.rule import rule
from support.wait import wait_until
from support.wire import V311, V5

pytestmark = pytest.mark.also_without_net_threads

ROOM = 20


def forget(broker, version, name):
    """A persistent session that wants everything and stays away."""
    options = {"props": {"session_expiry": 100000}} if version == V5 else {}
    with broker.connected(version, name, clean=False, **options) as client:
        client.subscribe(("#", 1))
        client.disconnect()


@rule("a forgotten session stops no publisher and no subscriber, and is named")
def test_forgotten_session(daemon, version):
    broker = daemon(f"--limits.max_queued_messages={ROOM}")
    names = [unique("forgotten") for _ in range(3)]
    for name in names:
        forget(broker, version, name)
    topic, live = unique("plant"), broker.connected(version)
    live.subscribe((topic, 1))
    senders = [broker.connected(V311), broker.connected(V5)]
    for n in range(5 * ROOM):
        for number, sender in enumerate(senders):
            assert sender.publish(topic, f"{number}/{n}", 1, n + 1).reason == 0
            live.take(f"{number}/{n}")
    live.expect_silence()
    assert dropped(broker) == {"queue_full": len(names) * (len(senders) * 5 * ROOM - ROOM)}

    for name in names:
        broker.await_text(f"problem: {name}: Its queue is full")
    ctl = ctl_of(broker)
    queues = ctl.record("status")["queues"]
    assert (queues["at_95"], queues["when_full"]) == (len(names), "drop_oldest")
    assert {row["client"] for row in ctl.rows("drops")} == set(names)
    assert any("100 % full" in row.get("note", "") for row in ctl.rows("explain", names[0]))
    doctor = map(json.loads, ctl.run("--json", "doctor").stdout.splitlines())
    found = [row["finding"] for row in doctor if "Its queue is full" in row["finding"]]
    assert len(found) == len(names)
    assert all("tandemqctl sessions delete" in text for text in found)

    for name in names:
        ctl.record("sessions", "delete", name, "--force")
    wait_until(lambda: broker.ask("status")["queues"]["at_50"] == 0, "no queue to be reported")


@rule("a publisher that waits for a full queue is served in all else")
def test_blocked_publisher_is_served(daemon, version):
    broker = daemon("--limits.max_queued_messages=1", "--queue_full=block topic orders/#")
    forget(broker, version, unique("forgotten"))
    with broker.connected(version, keep_alive=60) as sender:
        assert sender.publish("telemetry", b"1", 1, 1).reason == 0
        assert sender.publish("telemetry", b"2", 1, 2).reason == 0
        sender.send(wire.publish("orders/1", b"3", 1, 3, version=version))
        wait_until(lambda: broker.ask("status")["publishers_blocked"] == 1, "the publisher to wait")
        sender.ping()
        sender.subscribe(("own", 1))
        with broker.connected(version) as other:
            other.publish("own", b"x", 0)
        sender.take("x")
        sender.disconnect()
    wait_until(lambda: broker.ask("status")["publishers_blocked"] == 0, "the end of the wait")
