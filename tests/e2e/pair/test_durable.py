"""The state that survives a kill -9 and a restart or a failover; test_crash.py does it in full
traffic."""

import time

import pytest

from support import wire
from support.client import Client
from support.daemon import stop_and_remove
from support.pair import Pair
from support.rule import ALL, BOTH, NEW, rule
from support.sessions import await_away, expect_time_left, keep, leave_subscribed, resume, settle
from support.wire import V5

pytestmark = pytest.mark.also_without_net_threads


class FailingOver(Pair):
    """A pair in place of one daemon: each crash hits the primary, and the standby takes over."""

    def ask(self, command, **arguments):
        return self.primary.ask(command, **arguments)

    def kill(self):
        self.await_sync()
        super().kill()

    def start(self):
        self.launch()
        self.primary.await_port()

    def restart(self):
        self.kill()
        self.start()


@pytest.fixture(params=["restart", "failover"])
def crashing(request, daemon, tmp_path):
    """As `daemon`; in a second run of the test it starts a pair that fails over."""
    pairs = []

    def start_pair(*options):
        pairs.append(FailingOver(tmp_path, *options))
        return pairs[-1]

    yield start_pair if request.param == "failover" else daemon
    stop_and_remove(pairs)


def crash_later(broker, seconds):
    """Time passes while the broker is down: there is nothing to wait for but the clock."""
    broker.kill()
    time.sleep(seconds)
    broker.start()


@rule("a session that lasts is there after a crash, one that ends with its connection is not", ALL)
def test_session(crashing, version):
    broker = crashing()
    with (resume(broker, version, "away", present=False) as away,
          resume(broker, version, "there", present=False),
          broker.connected(version, "short") as short):
        away.disconnect()
        short.subscribe("t")
        broker.restart()
    resume(broker, version, "away").drop()
    resume(broker, version, "there").drop()
    resume(broker, version, "short", present=False).drop()


@rule("queued messages are there after a crash and after a stop, in order", ALL)
@pytest.mark.parametrize("end", ["kill", "stop"])
def test_queue(daemon, version, end):
    broker = daemon()
    leave_subscribed(broker, version, "away", "t")
    with broker.connected(version) as sender:
        for n in range(1, 20):
            sender.publish("t", str(n) + "x" * 1000 * n, 1 + n % 2, n)
    getattr(broker, end)()
    broker.start()
    with resume(broker, version, "away") as client:
        for n in range(1, 20):
            client.take(str(n) + "x" * 1000 * n, qos=1 + n % 2, dup=False)
        client.expect_silence()
        client.disconnect()
    settle(broker)
    broker.restart()
    with resume(broker, version, "away") as client:
        client.expect_silence()


@rule("a queued message keeps its properties in a crash", NEW)
def test_properties(crashing, version):
    broker = crashing()
    leave_subscribed(broker, version, "away", "t")
    said = {"content_type": "text/plain", "response_topic": "answers", "payload_format": 1,
            "correlation_data": b"\x00\xff", "user_property": [("b", "1"), ("a", "2"), ("b", "")]}
    with broker.connected() as sender:
        sender.publish("t", b"x", 1, props=said)
    broker.restart()
    with resume(broker, version, "away") as client:
        client.take("x", props=said)


@rule("[MQTT-4.4.0-1, MQTT311-4.4.0-1] what was in flight comes again after a crash, with DUP and "
      "its packet id", ALL)
def test_in_flight(crashing, version):
    broker = crashing()
    with (resume(broker, version, "client", present=False) as client,
          broker.connected(version) as sender):
        client.subscribe(("t", 2))
        for n, qos in ((1, 1), (2, 1), (3, 2), (4, 1)):
            sender.publish("t", str(n), qos, n)
        ids = {n: client.expect(wire.PUBLISH, payload=str(n), dup=False).packet_id
               for n in (1, 2, 3, 4)}
        client.send(wire.ack(wire.PUBACK, ids[2]))
        client.ping()
        sender.publish("t", b"5", 1, 5)  # Its record is behind the one of the PUBACK.
        broker.restart()
    with resume(broker, version, "client") as client:
        for n in (1, 3, 4):
            client.expect(wire.PUBLISH, payload=str(n), dup=True, packet_id=ids[n])
        last = client.expect(wire.PUBLISH, payload="5").packet_id
        assert last not in (ids[1], ids[3], ids[4])


@rule("[MQTT-4.3.3-2, MQTT311-4.3.3-1] a QoS 2 delivery goes on after a crash where it stopped",
      ALL)
def test_outbound_qos2(crashing, version):
    broker = crashing()
    with (resume(broker, version, "client", present=False) as client,
          broker.connected(version) as sender):
        client.subscribe(("t", 2))
        sender.publish("t", b"x", 2)
        number = client.expect(wire.PUBLISH, payload="x", qos=2, dup=False).packet_id
        broker.restart()
    with resume(broker, version, "client") as client:
        client.expect(wire.PUBLISH, payload="x", qos=2, dup=True, packet_id=number)
        client.send(wire.ack(wire.PUBREC, number))
        client.expect(wire.PUBREL, packet_id=number)
        broker.restart()
    with resume(broker, version, "client") as client:
        client.expect(wire.PUBREL, packet_id=number)
        client.send(wire.ack(wire.PUBCOMP, number))
        client.ping()
        settle(broker)
        broker.restart()
    with resume(broker, version, "client") as client:
        client.expect_silence()


@rule("[MQTT-4.3.3-10, MQTT311-4.3.3-2] a QoS 2 publication that a crash interrupts is delivered "
      "once", ALL)
def test_inbound_qos2(crashing, version):
    broker = crashing()
    leave_subscribed(broker, version, "receiver", "t")

    def publish(sender, payload, dup):
        sender.send(wire.publish("t", payload, 2, 5, dup=dup, version=version))
        sender.expect(wire.PUBREC, packet_id=5, reason=0)

    with resume(broker, version, "sender", present=False) as sender:
        publish(sender, b"x", dup=False)
        broker.restart()
    with resume(broker, version, "sender") as sender:
        publish(sender, b"x", dup=True)
        broker.restart()
    with resume(broker, version, "sender") as sender:
        sender.send(wire.ack(wire.PUBREL, 5))
        sender.expect(wire.PUBCOMP, packet_id=5, reason=0)
        broker.restart()
    with resume(broker, version, "sender") as sender:
        publish(sender, b"y", dup=False)  # The packet id is free: this is another message.
    with resume(broker, version, "receiver") as receiver:
        receiver.take("x", qos=2)
        receiver.take("y", qos=2)
        receiver.expect_silence()


@rule("retained messages are there after a crash, and deleted ones are not", ALL)
def test_retained(crashing, version):
    broker = crashing()
    with broker.connected(version) as sender:
        for n, payload in enumerate((b"first", b"second"), 1):
            sender.publish("r/replaced", payload, 1, n, retain=True)
        sender.publish("r/deleted", b"x", 2, 3, retain=True)
        sender.publish("r/qos0", b"zero", 0, retain=True)
        sender.publish("r/deleted", b"", 1, 4, retain=True)
    broker.restart()
    with broker.connected(version) as client:
        client.subscribe(("r/+", 2))
        got = {(message.topic, message.payload, message.qos)
               for message in (client.take(retain=True), client.take(retain=True))}
        assert got == {("r/replaced", b"second", 1), ("r/qos0", b"zero", 0)}
        client.expect_silence()


def leave_a_will(broker, version, delay_s, connected):
    """A client whose will is due `delay_s` after the end of its connection, before the crash or
    by it."""
    props = {"will_delay": delay_s} if version == V5 else None
    client = Client(broker.port, version)
    client.connect("mortal", will=wire.Will("will", b"gone", 1, props=props), **keep(version))
    if connected:
        return client
    client.drop()
    await_away(broker, "mortal")
    settle(broker)
    return client


@rule("[MQTT-3.1.2-8, MQTT311-3.1.2-8] the will of a client that was connected is published after "
      "a crash", ALL)
def test_will(crashing, version):
    broker = crashing("--mqtt.will_grace_s=1")
    leave_subscribed(broker, version, "watcher", "will")
    with leave_a_will(broker, version, 0, connected=True):
        broker.restart()
    with resume(broker, version, "watcher") as watcher:
        watcher.take("gone", qos=1)
        watcher.ping()
        settle(broker)
        broker.restart()
        watcher.drop()
    with resume(broker, version, "watcher") as watcher:
        watcher.expect_silence()


@rule("[MQTT-3.1.3-9] a will with a delay is published after a crash when it is due, not before",
      NEW)
@pytest.mark.parametrize("connected", [True, False], ids=["connected", "away"])
def test_delayed_will(crashing, version, connected):
    broker = crashing("--mqtt.will_grace_s=1")
    leave_subscribed(broker, version, "watcher", "will")
    started = time.monotonic()
    with leave_a_will(broker, version, 2, connected):
        broker.restart()
    with resume(broker, version, "watcher") as watcher:
        watcher.take("gone", qos=1)
        assert time.monotonic() - started >= 1.9


@rule("[MQTT-3.1.3-9] a client that returns after a crash within the delay has no will published",
      NEW)
def test_delayed_will_of_one_who_returns(crashing, version):
    broker = crashing("--mqtt.will_grace_s=1")
    leave_subscribed(broker, version, "watcher", "will")
    with leave_a_will(broker, version, 10, connected=False):
        due_at = time.monotonic() + 10
        broker.restart()
    with resume(broker, version, "mortal"), resume(broker, version, "watcher") as watcher:
        time.sleep(max(due_at - time.monotonic(), 1) + 1)  # Until the delay and the grace are over.
        watcher.expect_silence()


@rule("[MQTT-3.3.2-5] a message goes on expiring while the broker is down", NEW)
def test_message_expiry(crashing, version):
    broker = crashing()
    leave_subscribed(broker, version, "away", "t")
    began = time.monotonic()
    with broker.connected() as sender:
        sender.publish("t", b"short", 1, 1, props={"message_expiry": 1})
        sender.publish("t", b"long", 1, 2, props={"message_expiry": 1000})
        sender.publish("kept", b"short", 1, 3, retain=True, props={"message_expiry": 1})
    crash_later(broker, 2.1)
    with resume(broker, version, "away") as client:
        expect_time_left(client.take("long"), 1000, began, waited_s=2)
        client.subscribe("kept")
        client.expect_silence()


@rule("[MQTT-3.1.2-23] a session goes on expiring while the broker is down", NEW)
def test_session_expiry(crashing, version):
    broker = crashing()
    with broker.connected(client_id="short", clean=False, props={"session_expiry": 1}) as client:
        client.disconnect()
    leave_subscribed(broker, version, "long", "t")
    crash_later(broker, 2)
    resume(broker, version, "short", present=False).drop()
    resume(broker, version, "long").drop()


@rule("a session whose client was connected at a crash expires after it, and not at once", NEW)
def test_session_expiry_of_the_connected(daemon, version):
    broker = daemon()
    with (broker.connected(client_id="short", clean=False, props={"session_expiry": 8}),
          broker.connected(client_id="other", clean=False, props={"session_expiry": 8})):
        broker.restart()
    resume(broker, version, "other").drop()
    with broker.connected(keep_alive=7) as clock:
        clock.expect_closed()  # After 10.5 s.
    resume(broker, version, "short", present=False).drop()


@rule("a subscription keeps its QoS, its options and its identifier in a crash", NEW)
def test_subscription_options(crashing, version):
    broker = crashing()
    no_local, retain_as_published = 4, 8
    with resume(broker, version, "client", present=False) as client:
        client.subscribe(("t/+", 1 | no_local | retain_as_published), props={"subscription_id": 7})
        client.subscribe(("plain/#", 2), packet_id=1001)
        broker.restart()
    with resume(broker, version, "client") as client, broker.connected() as sender:
        client.publish("t/own", b"own", 1)
        sender.publish("t/a", b"x", 2, 1, retain=True)
        client.take("x", qos=1, retain=True, props={"subscription_id": [7]})
        sender.publish("plain/a", b"y", 2, 2, retain=True)
        client.take("y", qos=2, retain=False, props={})
        client.expect_silence()


@rule("an UNSUBSCRIBE that was acknowledged holds after a crash; shared subscriptions stay")
def test_unsubscribed(daemon, version):
    broker = daemon()
    with resume(broker, version, "client", present=False) as client:
        client.subscribe(("off", 1), ("on", 1), ("$share/group/shared", 1))
        client.unsubscribe("off")
        broker.restart()
    with resume(broker, version, "client") as client, broker.connected(version) as sender:
        for n, topic in enumerate(("off", "on", "shared"), 1):
            sender.publish(topic, topic, 1, n)
        client.take("on")
        client.take("shared")
        client.expect_silence()


@rule("a clean start that was acknowledged holds after a crash", BOTH)
def test_clean_start(daemon, version):
    broker = daemon()
    leave_subscribed(broker, version, "client", "t")
    with broker.connected(version) as sender:
        sender.publish("t", b"old", 1)
    with broker.connected(version, "client"):
        broker.restart()
    with resume(broker, version, "client", present=False) as client:
        client.expect_silence()


@rule("QoS 0 messages that wait for a session are there after a crash, if the setting says so")
@pytest.mark.parametrize("setting", ["true", "false"])
def test_queued_qos0(daemon, version, setting):
    broker = daemon(f"--mqtt.queue_qos0={setting}")
    leave_subscribed(broker, version, "away", "t")
    with broker.connected(version) as sender:
        sender.publish("t", b"x", 0)
        sender.publish("t", b"y", 1)
    broker.restart()
    with resume(broker, version, "away") as client:
        if setting == "true":
            client.take("x", qos=0)
        client.take("y", qos=1)
        client.expect_silence()


@pytest.mark.parametrize("window", [1, 20, 200])
def test_messages_that_pass_through_leave_no_rows(daemon, window):
    """They are in the log. Rows are for messages that stay: a row costs more CPU than a message.
    The receiver keeps in step with the sender, so no backlog grows however they are scheduled."""
    broker, count = daemon(), 4_000
    with resume(broker, V5, "receiver", present=False) as receiver, broker.connected() as sender:
        receiver.subscribe(("t", 1))
        for _ in range(count // window):
            sender.send(b"".join(wire.publish("t", b"x", 1, 1 + n) for n in range(window)))
            for _ in range(window):
                sender.expect(wire.PUBACK, reason=0)
                receiver.take("x")
    assert broker.ask("status")["table_rows"] / count < 0.05
