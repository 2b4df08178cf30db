"""The clients people really use: mosquitto_pub and mosquitto_sub, and paho-mqtt for Python."""

import subprocess
import threading

import pytest
from paho.mqtt.packettypes import PacketTypes

from support.client import TIMEOUT_S, unique
from support.real_clients import QOS, Paho, Sub, properties, pub, tool
from support.rule import ALL, BOTH, NEW, VERSION_NAMES, rule
from support.wire import V5

pytestmark = pytest.mark.also_without_net_threads


# --- mosquitto_pub and mosquitto_sub


@QOS
@rule("mosquitto_sub receives what mosquitto_pub sends", ALL)
def test_tools(broker, version, qos):
    topic = unique("tools")
    sub = Sub(broker, version, "-t", f"{topic}/#", "-q", qos, "-C", 3, "-F", "%t %q %r %p")
    for n in range(3):
        pub(broker, version, "-t", f"{topic}/{n}", "-q", qos, "-m", f"message {n}")
    # MQTT promises no order among the messages of different connections.
    assert sorted(sub.lines()) == [f"{topic}/{n} {qos} 0 message {n}" for n in range(3)]


@QOS
@rule("many lines through one mosquitto_pub arrive in order")
def test_tools_many(broker, version, qos):
    topic, lines = unique("many"), [f"line {n}" for n in range(500)]
    sub = Sub(broker, version, "-t", topic, "-q", qos, "-C", len(lines))
    command = tool("mosquitto_pub", broker, version, "-t", topic, "-q", qos, "-l")
    with subprocess.Popen(command, stdin=subprocess.PIPE, text=True) as publisher:
        try:
            print(*lines, sep="\n", file=publisher.stdin, flush=True)
            assert sub.lines() == lines
        finally:
            # Version 2.0.11 occasionally fails to exit, also with Mosquitto's own broker.
            publisher.kill()


@rule("a retained message, its removal, and -R", ALL)
def test_tools_retained(broker, version):
    topic = unique("retained")
    pub(broker, version, "-t", topic, "-m", "kept", "-r", "-q", 1)
    assert Sub(broker, version, "-t", topic, "-C", 1, "-F", "%r %p").lines() == ["1 kept"]
    pub(broker, version, "-t", topic, "-n", "-r", "-q", 1)
    sub = Sub(broker, version, "-t", topic, "-C", 1, "-F", "%r %p")
    pub(broker, version, "-t", topic, "-m", "live", "-q", 1)
    assert sub.lines() == ["0 live"]


@rule("the will of a killed mosquitto_sub is published", ALL)
def test_tools_will(broker, version):
    topic = unique("will")
    watcher = Sub(broker, version, "-t", topic, "-C", 1)
    victim = Sub(broker, version, "-t", unique("other"), "--will-topic", topic, "--will-payload",
                 "died", "--will-qos", 1)
    victim.process.kill()
    victim.process.wait()
    victim.process.stdout.close()
    assert watcher.lines() == ["died"]


@rule("a session kept by mosquitto_sub -c queues while it is away")
def test_tools_offline(broker, version):
    topic, name = unique("offline"), unique("offline")
    words = ["-t", topic, "-q", 2, "-c", "-i", name, "-C", 3,
             *(["-x", 60] if version == V5 else [])]
    away = Sub(broker, version, *words)
    away.process.terminate()
    away.process.wait(TIMEOUT_S)
    away.process.stdout.close()
    for n in range(3):
        pub(broker, version, "-t", topic, "-q", 2, "-m", n)
    back = subprocess.run(tool("mosquitto_sub", broker, version, *words), timeout=TIMEOUT_S,
                          capture_output=True, text=True)
    assert (back.returncode, back.stdout.split()) == (0, ["0", "1", "2"])


@rule("properties set by mosquitto_pub are shown by mosquitto_sub", NEW)
def test_tools_properties(broker, version):
    topic = unique("props")
    sub = Sub(broker, version, "-t", topic, "-q", 1, "-C", 1, "-F", "%C|%R|%D|%P|%p", "-D",
              "subscribe",
              "subscription-identifier", 42)
    words = []
    for name, value in [("content-type", "text/x"), ("response-topic", "r/t"),
                        ("correlation-data", "c1"),
                        ("message-expiry-interval", "100")]:
        words += ["-D", "publish", name, value]
    words += ["-D", "publish", "user-property", "k", "v", "-D", "connect", "topic-alias-maximum",
              "5"]
    pub(broker, version, "-t", topic, "-q", 1, "-m", "x", *words)
    assert sub.lines() == ["text/x|r/t|c1|k:v|x"]


@rule("the broker tells about itself below $SYS")
@pytest.mark.parametrize("name", ["version", "uptime", "clients/connected", "messages/received",
                                  "messages/sent"])
def test_sys(broker, version, name):
    command = tool("mosquitto_sub", broker, version, "-t", f"$SYS/broker/{name}", "-C", 1)
    got = subprocess.run(command, capture_output=True, text=True, timeout=60)
    assert got.returncode == 0 and got.stdout.strip(), got
    if name != "version":
        assert int(got.stdout.split()[0]) >= 0


# --- paho-mqtt


@QOS
@rule("paho: a message arrives once with its QoS", ALL)
def test_paho(broker, version, qos):
    topic = unique("paho")
    with Paho(broker, version) as receiver, Paho(broker, version) as sender:
        receiver.subscribe(topic, qos)
        for n in range(20):
            sender.publish(topic, str(n), qos)
        got = [receiver.take() for _ in range(20)]
        assert [int(m.payload) for m in got] == list(range(20)) and {m.qos for m in got} == {qos}


@pytest.mark.parametrize("versions", [(a, b) for a in ALL for b in ALL],
                         ids=lambda pair: "-".join(VERSION_NAMES[v] for v in pair))
def test_versions_meet(broker, versions):
    """Clients of all versions understand each other."""
    topic = unique("meet")
    with Paho(broker, versions[0]) as receiver, Paho(broker, versions[1]) as sender:
        receiver.subscribe(topic, 2)
        sender.publish(topic, "hello", 2)
        assert receiver.take().payload == b"hello"


@rule("paho: retained, offline queue, will")
def test_paho_session(broker, version):
    topic, name = unique("life"), unique("life")
    with Paho(broker, version, name, keep_s=60) as client:
        assert not client.session_present
        client.subscribe(topic + "/#", 1)
    with Paho(broker, version) as sender:
        sender.publish(topic + "/retained", "r", 1, retain=True)
        for n in range(10):
            sender.publish(topic + "/queued", str(n), 2)
    dying = Paho(broker, version, will=(topic + "/will", "w", 1))
    dying.kill()
    with Paho(broker, version, name, keep_s=60) as client:
        assert client.session_present
        got = [(m.topic.split("/")[1], m.payload) for m in (client.take() for _ in range(12))]
        assert got == [("retained", b"r"), *(("queued", b"%d" % n) for n in range(10)),
                       ("will", b"w")]


@rule("paho: a shared subscription splits the messages", BOTH)
def test_paho_shared(broker, version):
    topic, total = unique("shared"), 40
    members = [Paho(broker, version) for _ in range(4)]
    for member in members:
        member.subscribe(f"$share/team/{topic}", 1)
    with Paho(broker, version) as sender:
        for n in range(total):
            sender.publish(topic, str(n), 1)
    seen = [sorted(int(m.take().payload) for _ in range(total // 4)) for m in members]
    assert sorted(sum(seen, [])) == list(range(total))
    for member in members:
        member.__exit__()


@rule("paho: properties, topic alias and subscription identifiers travel", NEW)
def test_paho_properties(broker, version):
    topic = unique("props")
    with Paho(broker, version) as receiver, Paho(broker, version) as sender:
        made = properties(PacketTypes.SUBSCRIBE, SubscriptionIdentifier=99)
        receiver.client.subscribe(topic, 1, properties=made)
        receiver.subacks.get(timeout=TIMEOUT_S)
        out = properties(PacketTypes.PUBLISH, ContentType="t", ResponseTopic="r",
                         CorrelationData=b"c", TopicAlias=1,
                         MessageExpiryInterval=50)
        out.UserProperty = [("b", "1"), ("a", "2")]
        sender.publish(topic, "first", 1, properties=out)
        sender.publish(topic, "second", 1, properties=out)
        for _ in range(2):
            got = receiver.take()
            assert got.topic == topic and got.properties.SubscriptionIdentifier == [99]
            assert got.properties.UserProperty == [("b", "1"), ("a", "2")]
            assert (got.properties.ContentType, got.properties.ResponseTopic) == ("t", "r")
            assert got.properties.MessageExpiryInterval <= 50


@rule("paho: No Local, Retain As Published and Retain Handling", NEW)
def test_paho_options(broker, version):
    topic = unique("options")
    with Paho(broker, version) as first, Paho(broker, version) as second:
        first.publish(topic, "kept", 1, retain=True)
        first.subscribe(topic, 1, noLocal=True, retainHandling=2)
        second.subscribe(topic, 1, retainAsPublished=True, retainHandling=0)
        assert second.take().payload == b"kept"
        first.publish(topic, "new", 1, retain=True)
        assert second.take().retain
        second.publish(topic, "back", 1)
        assert first.take().payload == b"back"


@rule("200 clients at once each receive from their neighbour")
def test_two_hundred(broker, version):
    count, root = 200, unique("ring")
    clients = [Paho(broker, version) for _ in range(count)]
    for n, client in enumerate(clients):
        client.client.subscribe(f"{root}/{n}", 1)
    for client in clients:
        client.subacks.get(timeout=TIMEOUT_S)
    senders = [threading.Thread(target=client.publish,
                                args=(f"{root}/{(n + 1) % count}", str(n), n % 3))
               for n, client in enumerate(clients)]
    for thread in senders:
        thread.start()
    for thread in senders:
        thread.join(TIMEOUT_S)
    for n, client in enumerate(clients):
        assert int(client.take().payload) == (n - 1) % count
    for client in clients:
        client.__exit__()
