"""Each limit once right and once over it, and nobody else is harmed: limits.* on connections, rates
and retained messages, those of one listener, and memory.max_bytes."""

import threading
import time

import pytest

from support import wire
from support.client import TIMEOUT_S, Client, unique
from support.ctl import ctl_of
from support.daemon import CHECK_CONFIG, frozen, hang_up, run_daemon
from support.fleet import password_file
from support.monitoring import ANY_PORT, await_no_connections, metrics
from support.ports import free_port
from support.rule import BOTH, NEW, rule
from support.wait import wait_until
from support.wire import V5

# Addresses of their own: the fixture looks at the port from 127.0.0.1.
HERE, THERE = "127.0.0.2", "127.0.0.3"


def code(version, reason):
    """Returns the code of a refusing CONNACK; MQTT 3 uses "server unavailable" for all these."""
    return reason if version == V5 else 3


def opened(broker, version, source, port=None):
    return Client(port or broker.port, version, source=source, login=broker.login)


def joined(broker, version, source, port=None, **options):
    client = opened(broker, version, source, port)
    client.connect(**options)
    return client


def refused(broker, version, source, reason, port=None, **options):
    with opened(broker, version, source, port) as client:
        client.connect(reason=code(version, reason), **options)
        client.expect_closed()


def await_connections(broker, count):
    wait_until(lambda: broker.ask("status")["connections"] == count, f"{count} connections")


def throttled(broker, client):
    return broker.ask("clients show", client=client.client_id)["throttled"]


def hits(broker, limit):
    family = metrics(broker)["tandemq_limit_hits_total"]
    return family.samples[("", (("limit", limit), ))]


# --- connections


@rule("limits.connections_per_address: more are refused, others come in, and who leaves makes room")
def test_connections_per_address(daemon, version):
    broker = daemon(ANY_PORT, "--limits.connections_per_address=3")
    mine = [joined(broker, version, HERE) for _ in range(3)]
    refused(broker, version, HERE, 0x97)
    with joined(broker, version, THERE) as other:
        other.ping()
    for client in mine:
        client.ping()
    mine[0].disconnect()
    await_connections(broker, 2)
    joined(broker, version, HERE).disconnect()
    assert hits(broker, "connections_per_address") == 1
    broker.await_text("Was refused: limits.connections_per_address is reached")
    assert f"It connects from {HERE}." in broker.text()


@rule("limits.connect_rate_per_address: a storm is closed without CONNACK, so that clients retry", BOTH)
def test_connect_rate_per_address(daemon, version):
    broker = daemon(ANY_PORT, "--limits.connect_rate_per_address=20")
    storm = []
    with frozen(broker):  # The storm's rate does not depend on how fast this test runs.
        for _ in range(200):
            storm.append(opened(broker, version, HERE))
            storm[-1].send(wire.connect(unique("storm"), version=version))
    with joined(broker, version, THERE) as other:
        other.ping()
    answers = [client.receive() for client in storm]
    accepted = [answer for answer in answers if answer is not None]
    assert 20 <= len(accepted) < 150 and all(answer.reason == 0 for answer in accepted)
    assert hits(broker, "connect_rate_per_address") == len(storm) - len(accepted)
    for client in storm:
        client.drop()

    def again():
        with opened(broker, version, HERE) as client:
            client.send(wire.connect(unique("after"), version=version))
            answer = client.receive()
            return answer is not None and answer.reason == 0

    wait_until(again, "the address to be let in again")


ANN = {"user": "ann", "password": "right"}


@rule("limits.connections_per_user: one user has so many clients, and one that returns its place")
def test_connections_per_user(daemon, tmp_path, version):
    users = password_file(tmp_path / "passwords", ["ann", "bob"], kind="scram")
    broker = daemon(ANY_PORT, "--limits.connections_per_user=2", "--auth.anonymous=true",
                    f"--auth.password_file={users}")
    first = joined(broker, version, HERE, client_id="first", **ANN)
    second = joined(broker, version, THERE, client_id="second", **ANN)
    refused(broker, version, HERE, 0x97, **ANN)
    joined(broker, version, HERE, user="bob", password="right").disconnect()
    for _ in range(3):
        joined(broker, version, HERE).disconnect()
    again = joined(broker, version, HERE, client_id="first", **ANN)
    first.expect_refusal(0x8E)
    refused(broker, version, HERE, 0x97, **ANN)
    again.ping()
    second.disconnect()
    joined(broker, version, HERE, **ANN).disconnect()
    assert hits(broker, "connections_per_user") == 2


@rule("limits.max_connections: more are refused and counted, but a client that is connected gets "
      "in")
def test_max_connections(daemon, version):
    broker = daemon(ANY_PORT, "--limits.max_connections=2")
    await_no_connections(broker)
    two = [joined(broker, version, HERE, client_id=name) for name in ("frozen", "other")]
    refused(broker, version, THERE, 0x97)
    assert hits(broker, "max_connections") == 1
    assert broker.ask("status")["connections_max"] == 2
    broker.await_text("Was refused: limits.max_connections is reached")
    with joined(broker, version, THERE, client_id="frozen") as back:
        two[0].expect_refusal(0x8E)
        back.ping()
        refused(broker, version, THERE, 0x97)
    two[1].disconnect()


# --- rates


@rule("limits.message_rate: who is too fast is slowed down, loses nothing, and others are not")
@pytest.mark.also_without_net_threads
def test_message_rate(daemon, version):
    """The publisher is slowed down for longer than its keep alive allows it to be silent."""
    broker = daemon(ANY_PORT, "--limits.message_rate=100")
    reader, other = broker.connected(version), broker.connected(version)
    reader.subscribe("t")
    began, total = time.monotonic(), 800
    fast = broker.connected(version, keep_alive=4)
    fast.send(b"".join(wire.publish("t", str(n), version=version) for n in range(total)))
    other.publish("t", b"quick", 1)
    got = [reader.take().payload for _ in range(total + 1)]
    assert time.monotonic() - began > 6.8, "100 at once, 700 in seven seconds"
    fast.ping()
    shown = throttled(broker, fast)
    assert shown["count"] > 0 and 1500 < shown["ms"] < 1000 * (time.monotonic() - began)
    assert got[-1] != b"quick" and throttled(broker, other)["count"] == 0
    got.remove(b"quick")
    assert got == [b"%d" % n for n in range(total)]
    assert hits(broker, "message_rate") == shown["count"]
    broker.await_text("is held back by limits.message_rate")


@rule("limits.byte_rate: QoS 1 messages are all acknowledged, if later")
def test_byte_rate(daemon, version):
    broker, size, total = daemon(ANY_PORT, "--limits.byte_rate=100K"), 10_000, 30
    fast, began = broker.connected(version), time.monotonic()
    fast.send(b"".join(wire.publish("t", b"x" * size, 1, n + 1, version=version)
                       for n in range(total)))
    answers = [fast.expect(wire.PUBACK).packet_id for _ in range(total)]
    assert answers == list(range(1, total + 1))
    assert time.monotonic() - began > 1.7, "100 KB at once, 200 KB in two seconds"
    assert hits(broker, "byte_rate") > 0 and hits(broker, "message_rate") == 0


# --- what a client leaves with the broker


@rule("limits.max_retained_bytes: one message too many is refused, one in the place of another not")
def test_retained_bytes(daemon, version):
    broker = daemon(ANY_PORT, "--limits.max_retained_bytes=10K")
    client = broker.connected(version)

    def retain(topic, size):
        return client.publish(topic, b"x" * size, 1, retain=True)

    retain("a", 4000)
    retain("b", 4000)
    if version == V5:
        assert retain("c", 4000).reason == 0x97
        assert retain("b", 2000).reason < 0x80
        assert retain("c", 4000).reason < 0x80
        client.ping()
    else:
        client.send(wire.publish("c", b"x" * 4000, 1, 9, retain=True, version=version))
        client.expect_closed()
    assert hits(broker, "max_retained_bytes") == 1
    rows = ctl_of(broker).rows("retained", "list", "#")
    sizes = {row["topic"]: row["payload_bytes"] for row in rows}
    assert sizes == ({"a": 4000, "b": 2000, "c": 4000} if version == V5 else {"a": 4000, "b": 4000})


@rule("limits on subscriptions, levels and packets have their counters", NEW)
def test_counters(daemon, version):
    broker = daemon(ANY_PORT, "--limits.max_subscriptions=2", "--limits.max_topic_levels=3",
                    "--limits.max_packet_size=1K")
    client = broker.connected(version)
    assert client.subscribe("a", "b", "c").codes == [0, 0, 0x97]
    broker.await_text("Has reached limits.max_subscriptions = 2")
    client = broker.connected(version)
    assert client.subscribe("a/b/c/d").codes == [0x8F]
    assert client.publish("a/b/c", b"", 1).reason < 0x80
    assert client.publish("a/b/c/d", b"", 1).reason == 0x90
    assert (hits(broker, "max_subscriptions"), hits(broker, "max_topic_levels")) == (1, 2)
    broker.await_text("Has reached limits.max_topic_levels = 3")
    client = broker.connected(version)
    client.send(wire.publish("a", b"x" * 2000, version=version))
    client.expect_refusal(0x95)
    assert hits(broker, "max_packet_size") == 1
    broker.await_text("Has reached limits.max_packet_size")


# --- one listener


@rule("a listener may have limits of its own, and the others keep those of the node", NEW)
def test_listener_limits(daemon, version):
    port = free_port()
    limits = "&".join(("max_connections=2", "max_packet_size=2K", "receive_maximum=5",
                       "message_rate=50", "max_subscriptions=1", "connections_per_address=1"))
    broker = daemon(ANY_PORT, f"--listener=mqtt://127.0.0.1:{port}?{limits}")
    there = [joined(broker, version, source, port) for source in (HERE, THERE)]
    refused(broker, version, "127.0.0.4", 0x97, port)
    there[1].drop()
    await_connections(broker, 1)
    refused(broker, version, HERE, 0x97, port)
    with opened(broker, version, THERE, port) as client:
        props = client.connect().props
        assert (props["receive_max"], props["max_packet_size"]) == (5, 2048)
    here = [broker.connected(version) for _ in range(4)]
    assert here[0].subscribe("a", "b").codes == [0, 0]
    assert there[0].subscribe("a", "b").codes == [0, 0x97]
    here[0].publish("c", b"x" * 3000, 1)
    there[0].send(wire.publish("c", b"x" * 3000, version=version))
    there[0].expect_refusal(0x95)


@pytest.mark.parametrize("query, complaint", [
    ("max_connections=x", "limits.max_connections = 'x': expected"),
    ("message_rate=x", "limits.message_rate = 'x': expected"),
])
@pytest.mark.once
def test_listener_limits_are_checked(query, complaint):
    done = run_daemon(*CHECK_CONFIG, f"--listener=mqtt://127.0.0.1:1883?{query}")
    assert done.returncode != 0 and complaint in done.stderr


@rule("SIGHUP takes new limits, for who comes and for who is here")
def test_reload(daemon, version, tmp_path):
    path = tmp_path / "tandemq.conf"
    path.write_text("limits.max_packet_size = 5000\n")
    broker = daemon(f"--config={path}")
    mine = joined(broker, version, HERE)
    path.write_text("limits.connections_per_address = 1\nlimits.message_rate = 20\n")
    hang_up(broker, "users and rights were read again")
    refused(broker, version, HERE, 0x97)
    joined(broker, version, THERE).disconnect()
    mine.send(b"".join(wire.publish("t", b"", version=version) for _ in range(40)))
    mine.ping()
    assert throttled(broker, mine)["count"] > 0


# --- memory


class Publisher(threading.Thread):
    """Publishes numbers with QoS 1, each when the one before is acknowledged, until its end."""

    def __init__(self, client, topic):
        super().__init__(daemon=True)
        self.client, self.topic = client, topic
        client.socket.settimeout(None)  # The broker may hold it for any time.
        self.acknowledged, self.ends, self.failure = 0, threading.Event(), None

    def run(self):
        try:
            while not self.ends.is_set():
                payload = b"%08d" % self.acknowledged + b"x" * 1000
                self.client.publish(self.topic, payload, 1)
                self.acknowledged += 1
        except (AssertionError, OSError) as failure:
            self.failure = failure

    def end(self):
        self.ends.set()
        self.join(TIMEOUT_S)
        assert not self.is_alive(), "the last message is not acknowledged"
        assert self.failure is None, self.failure


def pressure(broker):
    return broker.ask("status")["memory"]["pressure"]


@rule("memory.max_bytes: the heaviest publisher waits, then nobody is let in; nothing is lost")
def test_memory(daemon, version, tmp_path):
    path = tmp_path / "tandemq.conf"
    queues = "limits.max_queued_bytes = 10G\nlimits.max_queued_messages = 10000000\n"
    path.write_text(queues)
    broker = daemon(f"--config={path}", ANY_PORT)
    topic, name = unique("heavy"), unique("away")
    keep = {"clean": False, **({"props": {"session_expiry": 1000}} if version == V5 else {})}
    away = broker.connected(version, name, **keep)
    away.subscribe((topic, 1), ("ballast", 1))
    away.disconnect()
    light = broker.connected(version)
    for n in range(100):  # Enough to separate the steps, whatever else the process does.
        light.publish("ballast", b"x" * 500_000, 1, n + 1)
    heavy = Publisher(broker.connected(version), topic)
    heavy.start()
    wait_until(lambda: heavy.acknowledged > 50, "the heavy publisher to begin")

    def limit_to(percent):
        """Returns when the broker has compared its memory with the new limit."""
        limit = broker.ask("status")["memory_bytes"] * 100 // percent
        path.write_text(f"{queues}memory.max_bytes = {limit}\n")
        hang_up(broker, "users and rights were read again")
        wait_until(lambda: broker.ask("status")["memory"]["max_bytes"] == limit, "the new limit")

    def is_held():
        return broker.ask("clients show", client=heavy.client.client_id)["paused"]

    def is_let_in():
        with broker.client(version) as client:
            client.send(wire.connect(unique("new"), version, login=broker.login))
            connack = client.receive()
        assert connack is None or connack.reason == 0
        return connack is not None

    def only_the_heavy_one_waits():
        """This stage is narrow. The memory grows until the publisher is held, and shrinks when the
        allocator gives back what is free, so the limit has to follow it."""
        if pressure(broker) != "publishers":
            limit_to(83)
        holds = hits(broker, "memory_publishers")
        if not holds or not is_held():
            return False
        light.publish("light", b"x", 1)
        light.ping()
        # Still held, and not anew: the pressure has lasted all the while.
        return is_let_in() and is_held() and hits(broker, "memory_publishers") == holds

    wait_until(only_the_heavy_one_waits, "only the heavy publisher to wait", broker.text)
    broker.await_text("the broker does not read from the clients that publish most")

    limit_to(300)  # This limit and the next ones are beyond any movement of the memory.
    assert pressure(broker) == "connections"
    wait_until(is_held, "the heavy publisher to be held")
    refusals = hits(broker, "memory_connections")
    with broker.client(version) as client:
        client.send(wire.connect(unique("new"), version, login=broker.login))
        client.expect_closed()
    light.publish("light", b"x", 1)
    held_at = heavy.acknowledged
    assert hits(broker, "memory_connections") == refusals + 1
    assert metrics(broker)["tandemq_memory_pressure"].samples[("", ())] == 2
    broker.await_text("new clients are refused")
    limit_to(400)  # The publisher stays held beyond the broker's next look.
    assert heavy.acknowledged <= held_at + 1

    limit_to(5)
    assert pressure(broker) == "none"
    wait_until(lambda: heavy.acknowledged > held_at + 50, "the heavy publisher to go on")
    heavy.end()
    broker.await_text("the broker reads from all publishers again")
    with broker.connected(version, name, **keep) as back:
        for _ in range(100):
            back.take(topic="ballast")
        for n in range(heavy.acknowledged):
            assert int(back.take().payload[:8]) == n
