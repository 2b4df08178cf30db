"""Slow receivers, full queues, expiry: what is dropped, what waits, and that all is counted."""

import time

import pytest

from support import wire
from support.client import unique
from support.ctl import ctl_of, dropped
from support.rule import NEW, OLD, rule
from support.sessions import await_away, expect_time_left
from support.wait import wait_until
from support.wire import V5

KEEP = {"session_expiry": 1000}


# --- a receiver that reads too slowly


@rule("who does not read loses QoS 0 messages, counted; others lose none")
@pytest.mark.also_without_net_threads
def test_slow_receiver_qos0(daemon, version):
    total, size, burst = 30000, 1000, 50  # More than the kernel's buffers hold.
    broker = daemon("--limits.outbox_bytes=64K")
    slow, quick = broker.connected(version), broker.connected(version)
    sender, seen = broker.connected(version), 0
    slow.subscribe("t")
    quick.subscribe("t")
    while seen < total:  # No further ahead than what the quick one has read.
        sender.send(b"".join(wire.publish("t", b"%08d" % n + b"x" * size, version=version)
                             for n in range(seen, seen + burst)))
        for _ in range(burst):
            assert int(quick.take().payload[:8]) == seen
            seen += 1
    got = []

    def is_accounted_for():
        """The thread of the slow one may lag behind, so its drops may not all be counted yet."""
        while slow.buffer or slow.has_input():
            got.append(int(slow.take().payload[:8]))
        return len(got) + dropped(broker).get("outbox_full", 0) == total

    wait_until(is_accounted_for, "each message to arrive or be counted",
               lambda: f"{len(got)} have arrived, dropped: {dropped(broker)}")
    lost = dropped(broker)
    assert set(lost) == {"outbox_full"} and lost["outbox_full"] > 0
    rows = ctl_of(broker).rows("drops", f"--client={slow.client_id}")
    assert {(row["reason"], row["topic"]) for row in rows} == {("outbox_full", "t")}
    assert got == sorted(got) and got[0] == 0
    slow.expect_silence()
    assert dropped(broker) == lost, "what was not dropped has arrived"


@rule("a client that does not read QoS 1 messages is disconnected, and gets them when it returns")
def test_slow_receiver_qos1(daemon, version):
    total, size = 3000, 10000  # More than the kernel's buffers hold.
    options = {"clean": False, **({"props": KEEP} if version == V5 else {})}
    broker = daemon("--limits.outbox_bytes=64K", "--limits.max_inflight=65535",
                    "--limits.max_queued_messages=10000")
    slow, sender = broker.connected(version, "slow", **options), broker.connected(version)
    slow.subscribe(("t", 1))
    for n in range(total):  # Large payloads are shared. Small ones are copied and fill the outbox.
        sender.publish("t", b"%08d" % n + b"x" * (size if n % 2 else 1000), 1, 1 + n)
    await_away(broker, "slow")
    broker.await_text("reads too slowly")
    slow.drop()
    with broker.connected(version, "slow", **options) as back:
        assert [int(back.take().payload[:8]) for _ in range(total)] == list(range(total))
        back.ping()  # The backlog has not overflowed its outbox again.
    assert dropped(broker) == {}


@rule("acknowledgements count while a backlog of large messages still waits to be sent")
@pytest.mark.parametrize("window", [100, 65535])
def test_large_backlog_on_a_slow_link(daemon, version, window):
    sizes = [500_000] * 60 + [3000] * 200  # 30 MB: more than the outbox and the kernel hold.
    broker = daemon(f"--limits.max_inflight={window}")
    back, sender = away(broker, version, "t", "slow"), broker.connected(version)
    for n, size in enumerate(sizes):
        sender.publish("t", bytes(size), 1, 1 + n)

    def count(*keys):
        return sum(map(broker.ask("clients show", client="slow").get, keys))

    with back() as slow:
        wait_until(lambda: count("inflight") == min(window, len(sizes)), "a full window")
        slow.take()
        wait_until(lambda: count("inflight", "queued") == len(sizes) - 1, "the PUBACK to count")


# --- a queue that is full


def away(broker, version, topic, name):
    options = {"clean": False, **({"props": KEEP} if version == V5 else {})}
    client = broker.connected(version, name, **options)
    client.subscribe((topic, 1))
    client.disconnect()
    return lambda: broker.connected(version, name, **options)


def filled(daemon, version, policy, *more):
    """A session that is away with room for three messages, and a publisher."""
    broker, topic = daemon("--limits.max_queued_messages=3", f"--queue_full={policy}",
                           *more), unique("full")
    return broker, topic, away(broker, version, topic, unique("away")), broker.connected(version)


@rule("queue_full = reject: the publisher is told, and the queue keeps what it has", NEW)
@pytest.mark.parametrize("qos", [1, 2])
def test_full_reject(daemon, version, qos):
    broker, topic, back, sender = filled(daemon, version, "reject")
    reasons = [sender.publish(topic, str(n), qos, n + 1).reason for n in range(5)]
    assert reasons == [0, 0, 0, 0x97, 0x97]
    with back() as receiver:
        for n in range(3):
            receiver.take(str(n))
        receiver.expect_silence()  # The broker has read its acknowledgements.
        assert sender.publish(topic, b"again", qos, 9).reason == 0, "there is room again"
        receiver.take("again")
        receiver.expect_silence()
    assert dropped(broker) == {"queue_full": 2}


@rule("queue_full = reject: nobody gets a message that is refused", NEW)
def test_full_reject_all_or_nothing(daemon, version):
    broker, topic, back, sender = filled(daemon, version, "reject")
    with broker.connected() as other:
        other.subscribe((topic, 1))
        for n in range(4):
            sender.publish(topic, str(n), 1, n + 1)
        for n in range(3):
            other.take(str(n))
        other.expect_silence()


def blocks(broker, version, topic, back, sender, qos):
    for n in range(3):
        sender.publish(topic, str(n), qos, n + 1)
    sender.send(wire.publish(topic, b"3", qos, 4, version=version) +
                wire.publish(topic, b"4", qos, 5, version=version))
    wait_until(lambda: broker.ask("clients show", client=sender.client_id)["blocked"],
               "the publisher to be blocked")
    with back() as receiver:
        for n in range(5):
            receiver.take(str(n))
        answers = [sender.expect(wire.PUBACK if qos == 1 else wire.PUBREC) for _ in range(2)]
        assert [(answer.packet_id, answer.reason) for answer in answers] == [(4, 0), (5, 0)]
        receiver.expect_silence()
    sender.ping()
    assert dropped(broker) == {}


@rule("queue_full = reject: a publisher that cannot be told waits", OLD)
@pytest.mark.parametrize("qos", [1, 2])
def test_full_reject_old(daemon, version, qos):
    broker, topic, back, sender = filled(daemon, version, "reject")
    blocks(broker, version, topic, back, sender, qos)


@rule("queue_full = block: the publisher waits until there is room, and nothing is lost")
@pytest.mark.parametrize("qos", [1, 2])
def test_full_block(daemon, version, qos):
    broker, topic, back, sender = filled(daemon, version, "block")
    blocks(broker, version, topic, back, sender, qos)


@rule("queue_full = block: after limits.block_timeout_ms the publisher is disconnected")
def test_full_block_bounded(daemon, version):
    broker, topic, back, sender = filled(daemon, version, "block", "--limits.block_timeout_ms=300")
    for n in range(3):
        sender.publish(topic, str(n), 1, n + 1)
    started = time.monotonic()
    sender.send(wire.publish(topic, b"3", 1, 4, version=version))
    sender.expect_closed()
    assert time.monotonic() - started > 0.2
    with back() as receiver:
        for n in range(3):
            receiver.take(str(n))
        receiver.expect_silence()


@rule("queue_full = drop_oldest: the newest messages stay")
def test_full_drop_oldest(daemon, version):
    broker, topic, back, sender = filled(daemon, version, "drop_oldest")
    assert [sender.publish(topic, str(n), 1, n + 1).reason for n in range(5)] == [0] * 5
    with back() as receiver:
        for n in range(2, 5):
            receiver.take(str(n))
        receiver.expect_silence()
    assert dropped(broker) == {"queue_full": 2}


@rule("queue_full = drop_newest: the oldest messages stay, others get all, no publisher waits")
def test_full_drop_newest(daemon, version):
    broker, topic, back, sender = filled(daemon, version, "drop_newest")
    with broker.connected(version) as other:
        other.subscribe((topic, 1))
        reasons = [sender.publish(topic, str(n), 1, n + 1).reason for n in range(5)]
        assert reasons == [0] * 5
        for n in range(5):
            other.take(str(n))
    with back() as receiver:
        for n in range(3):
            receiver.take(str(n))
        receiver.expect_silence()
    assert dropped(broker) == {"queue_full": 2}


@rule("limits.max_queued_bytes bounds a queue, too")
def test_full_bytes(daemon, version):
    broker, topic = daemon("--limits.max_queued_bytes=10K", "--queue_full=drop_oldest"), "t"
    back, sender = away(broker, version, topic, "away"), broker.connected(version)
    for n in range(20):
        sender.publish(topic, b"%04d" % n + b"x" * 996, 1, n + 1)
    lost = dropped(broker)["queue_full"]
    assert 10 <= lost <= 12
    with back() as receiver:
        for n in range(lost, 20):
            assert int(receiver.take().payload[:4]) == n


# --- dead letters and expiry


@rule("a dropped message is published again under the reason")
def test_dead_letters(daemon, version):
    broker, topic, back, sender = filled(daemon, version, "drop_oldest",
                                         "--mqtt.dead_letter_topic=dead/letters")
    with broker.connected(version) as watcher:
        watcher.subscribe(("dead/#", 1))
        for n in range(5):
            sender.publish(topic, str(n), 1, n + 1)
        for n in range(2):
            watcher.take(str(n), topic=f"dead/letters/queue_full/{topic}", qos=1, retain=False)
        watcher.expect_silence()


@rule("a dead letter that finds no room makes no dead letter")
def test_dead_letters_end(daemon, version):
    broker, topic, back, sender = filled(daemon, version, "drop_oldest",
                                         "--mqtt.dead_letter_topic=dead")
    reader = away(broker, version, "dead/#", unique("reader"))
    for n in range(20):
        sender.publish(topic, str(n), 1, n + 1)
    with reader() as watcher:
        for n in range(14, 17):
            watcher.take(str(n), topic=f"dead/queue_full/{topic}")
        watcher.expect_silence()
    assert dropped(broker) == {"queue_full": 17 + 14}


@rule("a message that expires in a queue is counted and becomes a dead letter", NEW)
def test_expired_dead_letter(daemon, version):
    broker, topic = daemon("--mqtt.dead_letter_topic=dead"), unique("expiry")
    back, sender = away(broker, version, topic, unique("away")), broker.connected()
    with broker.connected() as watcher:
        watcher.subscribe("dead/#")
        began = time.monotonic()
        sender.publish(topic, b"short", 1, 1, props={"message_expiry": 1})
        sender.publish(topic, b"long", 1, 2, props={"message_expiry": 100})
        time.sleep(1.2)
        with back() as receiver:
            expect_time_left(receiver.take("long"), 100, began, waited_s=1)
            receiver.expect_silence()
        letter = watcher.take("short", topic=f"dead/expired/{topic}")
        assert "message_expiry" not in letter.props
    assert dropped(broker) == {"expired": 1}
