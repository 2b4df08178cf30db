"""QoS 0 of busy publishers is forwarded without the core thread, and QoS 1 and 2 skip the matching.
Clients must not notice it: each test makes sure that the fast path is in use, on one thread and
between three."""

import random
import select
import threading

import pytest

from support import wire
from support.client import Client
from support.ctl import ctl_of, end
from support.monitoring import ANY_PORT, metrics, value
from support.ports import free_port
from support.profile import add_rules
from support.scale import scaled, seed
from support.wait import wait_until

pytestmark = pytest.mark.once

BURST = 200  # Messages; more than make a publisher busy.
VERSIONS = pytest.mark.parametrize("version", [wire.V311, wire.V5], ids=["3.1.1", "5.0"])


@pytest.fixture(params=[0, 3], ids=["core", "threads"])
def start(daemon, request):
    return lambda *options: daemon(ANY_PORT, f"--threads.net={request.param}",
                                   "--threads.net_always=true", *options)


def fast_count(broker):
    return value(metrics(broker), "tandemq_fast_path_messages_total")


def burst(publisher, topic, count=BURST):
    publisher.send(wire.publish(topic, b"x", version=publisher.version) * count)
    publisher.ping()


def warm_up(broker, publisher, topic, *receivers):
    """Publishes until the fast path is in use. A receiver is a client and the topic it sees."""
    before = fast_count(broker)

    def is_fast():
        burst(publisher, topic)
        for receiver, seen in receivers:
            for _ in range(BURST):
                receiver.expect(wire.PUBLISH, topic=seen, payload="x")
        return fast_count(broker) > before

    wait_until(is_fast, "the fast path to be in use")


def subscriber(broker, topic, version=wire.V5, qos=0, **options):
    client = broker.connected(version, **options)
    client.subscribe((topic, qos))
    return client


@pytest.mark.scaled
@VERSIONS
def test_messages_of_a_publisher_stay_in_order_whichever_path_they_take(start, version):
    broker = start("--limits.outbox_bytes=16M")
    total = scaled(10_000, 30_000)
    receivers = [subscriber(broker, "hall/#", version, 1) for _ in range(3)]
    publisher = broker.connected(version)
    warm_up(broker, publisher, "hall/0", *((receiver, "hall/0") for receiver in receivers))
    before = fast_count(broker)
    choice = random.Random(seed())

    def publish():
        for first in range(0, total, 50):
            packets = []
            for number in range(first, first + 50):
                drawn = choice.random()
                topic = f"hall/new/{number}" if drawn < 0.001 else f"hall/{number % 3}"
                packets.append(wire.publish(topic, str(number), qos=int(drawn > 0.9997),
                                            retain=0.5 < drawn < 0.5002, version=version))
            publisher.send(b"".join(packets))
            if number % 1000 > 900:  # Without a pause, a few reads would take all of them.
                publisher.send(wire.pingreq())
                while publisher.receive().type != wire.PINGRESP:
                    pass

    thread = threading.Thread(target=publish)
    thread.start()
    for receiver in receivers:
        assert [int(receiver.take().payload) for _ in range(total)] == list(range(total))
    thread.join()
    wait_until(lambda: fast_count(broker) > before, "the count of forwarded messages")


@VERSIONS
def test_a_message_after_suback_reaches_the_new_subscriber(start, version):
    broker = start()
    publisher = broker.connected(version)
    for number in range(6):  # At each of the threads.
        warm_up(broker, publisher, "hall/t")
        late = subscriber(broker, "hall/+")
        publisher.publish("hall/t", str(number))
        late.take(str(number))
        warm_up(broker, publisher, "hall/t", (late, "hall/t"))
        late.unsubscribe("hall/+")
        burst(publisher, "hall/t")
        late.expect_silence()


def test_a_subscriber_that_is_back_gets_the_next_message(start):
    broker = start()
    session = {"client_id": "display", "clean": False, "props": {"session_expiry": 100}}
    subscriber(broker, "t", **session).disconnect()
    publisher = broker.connected()
    warm_up(broker, publisher, "t")
    back = broker.connected(**session)
    publisher.publish("t", "next")
    back.take("next")


def test_new_access_rules_hold_for_the_next_message(start):
    broker = start()
    publisher, receiver = broker.connected(), subscriber(broker, "#")
    warm_up(broker, publisher, "t", (receiver, "t"))
    add_rules(broker, "topic deny t")
    burst(publisher, "t")
    publisher.publish("other", "allowed")
    receiver.take("allowed")


def test_mount_points_versions_and_identifiers_are_those_of_each_client(start):
    port = free_port()
    broker = start(f"--listener=mqtt://127.0.0.1:{port}?mount_point=hall/")
    publisher, mounted = Client(port, wire.V311), Client(port)
    publisher.connect()
    mounted.connect()
    mounted.subscribe("t", props={"subscription_id": 7})
    old = subscriber(broker, "hall/t", wire.V311)
    warm_up(broker, publisher, "t", (mounted, "t"), (old, "hall/t"))
    publisher.publish("hall/t", "deeper")  # The full topic is hall/hall/t.
    warm_up(broker, publisher, "t", (mounted, "t"), (old, "hall/t"))
    publisher.publish("t", "last")
    assert mounted.take("last").props["subscription_id"] == [7]
    old.take("last")


def test_counters_and_explain_have_each_message(start):
    broker = start()
    publisher = broker.connected(client_id="plc")
    receiver = subscriber(broker, "t", client_id="display")
    warm_up(broker, publisher, "t", (receiver, "t"))
    burst(publisher, "t", 1000)
    clients = {row["client"]: row for row in broker.ask_rows("clients list")}
    received = value(metrics(broker), "tandemq_messages_received_total", qos="0")
    assert received % BURST == 0 and received > 1000
    assert clients["plc"]["received"] == clients["display"]["sent"] == received
    assert " more" in ctl_of(broker).text("explain", "display")


def test_a_trace_shows_the_messages_of_a_busy_publisher(start):
    broker = start()
    publisher = broker.connected(client_id="plc")
    warm_up(broker, publisher, "t")
    stream = ctl_of(broker).stream("trace", "client", "plc")
    try:
        def is_traced():
            publisher.publish("t", "x")
            return select.select([stream.stdout], [], [], 0)[0]

        wait_until(is_traced, "the trace to begin")
        before = fast_count(broker)
        burst(publisher, "t")
        burst(publisher, "t")
        assert fast_count(broker) - before < BURST
        assert b"PUBLISH in" in stream.stdout.readline()
    finally:
        end(stream)


def test_forwarded_messages_count_for_the_keep_alive(start):
    broker = start()
    publisher = broker.connected(keep_alive=4)
    warm_up(broker, publisher, "t")
    # Its time is up after that of the publisher's last ping.
    silent = broker.connected(keep_alive=4)
    wait_until(lambda: publisher.send(wire.publish("t", b"x") * 50) or silent.has_input(),
               "the end of the silent client")
    silent.expect_closed()
    publisher.ping()


def acknowledged_burst(publisher, topic, qos, first=0):
    """Numbered messages in one write, with their handshakes."""
    ids = range(1, BURST + 1)
    publisher.send(b"".join(wire.publish(topic, str(first + packet_id - 1), qos=qos,
                                         packet_id=packet_id, version=publisher.version)
                            for packet_id in ids))
    for packet_id in ids:
        publisher.expect(wire.PUBACK if qos == 1 else wire.PUBREC, packet_id=packet_id)
    if qos == 2:
        for packet_id in ids:
            publisher.send(wire.ack(wire.PUBREL, packet_id))
            publisher.expect(wire.PUBCOMP, packet_id=packet_id)


@VERSIONS
@pytest.mark.parametrize("qos", [1, 2])
def test_acknowledged_messages_on_a_route_survive_a_crash_in_order(start, version, qos):
    broker = start()
    session = {"client_id": "historian", "clean": False, "props": {"session_expiry": 100}}
    subscriber(broker, "hall/#", qos=qos, **session).disconnect()
    publisher = broker.connected(version)
    sent = 0

    def is_on_a_route():
        nonlocal sent
        acknowledged_burst(publisher, "hall/t", qos, sent)
        sent += BURST
        return sent >= 4 * BURST and fast_count(broker) >= BURST

    wait_until(is_on_a_route, "messages on a route")
    broker.kill()
    broker.start()
    back = broker.connected(**session)
    for number in range(sent):
        message = back.receive()
        while message.type == wire.PUBREL:
            back.send(wire.ack(wire.PUBCOMP, message.packet_id))
            message = back.receive()
        assert (int(message.payload), message.qos) == (number, qos)
        back.send(wire.ack(wire.PUBACK if qos == 1 else wire.PUBREC, message.packet_id))


def test_new_access_rules_hold_for_the_next_message_of_qos_1(start):
    broker = start()
    publisher = broker.connected()
    wait_until(lambda: acknowledged_burst(publisher, "t", 1) or fast_count(broker) > 0,
               "messages on a route")
    add_rules(broker, "topic deny t")
    publisher.send(wire.publish("t", "x", qos=1, packet_id=1, version=publisher.version))
    publisher.expect(wire.PUBACK, reason=0x87)
