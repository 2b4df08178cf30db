"""A bridge loses nothing when its line to Mosquitto is cut, and obeys the limits of Mosquitto."""

import threading

import pytest

from support import wire
from support.bridged import retained_of
from support.bridges import await_connected, bridge_of, show, write_bridge
from support.client import TIMEOUT_S
from support.ctl import ctl_of
from support.gateway import Gateway
from support.wait import wait_until
from support.wire import V5


@pytest.mark.parametrize("setting", ["resume = false", "resume = true", "protocol = 3.1.1",
                                     "protocol = 3.1.1\ntry_private = false"],
                         ids=["default", "resume", "mqtt3", "mqtt3-no-flag"])
def test_a_cut_while_retained_messages_are_fetched_loses_nothing(daemon, edge, tmp_path, setting):
    was_cut, published = threading.Event(), threading.Event()

    def cuts_at(packet, _to_broker):
        if was_cut.is_set():
            return packet[0] >> 4 == wire.CONNECT and not published.wait(TIMEOUT_S)
        if packet[0] >> 4 == wire.PINGRESP:
            was_cut.set()
        return was_cut.is_set()

    broker = daemon()
    with Gateway(edge.port, cuts_at) as gateway, broker.connected(V5) as here, \
            edge.connected(V5) as there:
        for client, name in ((here, "here"), (there, "there")):
            client.publish(f"state/{name}", name, 1, retain=True)
            client.publish("state/both", name, 1, retain=True)
        here.subscribe(("state/news", 1), ("orders", 1))
        file = write_bridge(tmp_path / "b.conf", gateway.port, "state/# both 1", "orders in 1",
                            more=[setting])
        ctl_of(broker).text("config", "apply", "--bridges", file)
        wait_until(lambda: was_cut.is_set() and bridge_of(broker).get("reason"), "the cut",
                   broker.text)
        for n in range(10):
            there.publish("orders" if n % 2 else "state/news", str(n), 1)
        published.set()
        for n in range(10):
            here.take(str(n))
        wait_until(lambda: len(retained_of(broker.port)) == len(retained_of(edge.port)) == 3,
                   "the retained messages")
        assert retained_of(edge.port)["state/both"] == b"there"
        if "3.1.1" not in setting:
            assert retained_of(broker.port)["state/both"] == b"here"


def test_a_broker_that_closes_at_every_message_gets_them_all_later(daemon, edge, tmp_path):
    closes = []

    def cuts_at(packet, _to_broker):
        if packet[0] >> 4 != wire.PUBLISH or len(closes) == 12:  # More than one whole search.
            return False
        closes.append(packet)
        return True

    with Gateway(edge.port, cuts_at) as gateway:
        broker = daemon(
            f"--bridge.file={write_bridge(tmp_path / 'b.conf', gateway.port, 't/# out 1')}")
        await_connected(broker)
        with broker.connected(V5) as here, edge.connected(V5) as there:
            there.subscribe(("t/a", 1))
            for n in range(10):
                here.publish("t/a", str(n), 1)
            for n in range(10):
                there.take(str(n))
        assert show(broker)["refused_kept"] == 0
        wait_until(lambda: "takes no probe message either" in broker.text(), "the reason",
                   broker.text)


def test_the_announced_limits_apply_to_the_will_and_to_subscriptions(daemon, mosquitto, tmp_path):
    hub = mosquitto("allow_anonymous true", "retain_available false", "max_qos 1", "max_packet_size 200")
    topics = [f"{'x' * 60}/{n}" for n in range(4)]
    file = write_bridge(tmp_path / "b.conf", hub.port, *(f"{topic} in 2" for topic in topics),
                        more=["state_topic = up"])
    with hub.connected(V5) as there:
        there.subscribe("up")
        broker = daemon(f"--bridge.file={file}")
        there.take("1")
        await_connected(broker)
        assert show(broker)["protocol"] == "MQTT 5"
        assert all(f"{topic} (QoS 1)" in hub.text() for topic in topics)
        broker.restart()
        there.take("0")
