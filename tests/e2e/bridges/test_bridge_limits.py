"""Neither the other site nor one device here can stop a bridge or exhaust its memory."""

import socket

import pytest

from support import wire
from support.bridges import act, await_connected, pause, show, write_bridge
from support.client import TIMEOUT_S, Client
from support.ctl import ctl_of
from support.wait import wait_until
from support.wire import V5

DEEP = "t" + "/x" * 150  # With PREFIX it has more levels than tandemq and Mosquitto take.
PREFIX = "p/" * 60


@pytest.mark.parametrize("make", ["tandemq refuses", "Mosquitto disconnects"])
def test_an_alarm_passes_a_thousand_messages_that_the_hub_does_not_take(daemon, edge, tmp_path,
                                                                        make):
    hub = daemon() if make == "tandemq refuses" else edge
    file = write_bridge(tmp_path / "b.conf", hub.port, f't/# out 1 "" {PREFIX}')
    broker = daemon(f"--bridge.file={file}")
    await_connected(broker)
    pause(broker)
    with broker.connected(V5) as device, hub.connected(V5) as there:
        there.subscribe((f"{PREFIX}t/alarm", 1))
        device.send(b"".join(wire.publish(f"{DEEP}/{n}", "", 1, n) for n in range(1, 1001)))
        for n in range(1, 1001):
            device.expect(wire.PUBACK, packet_id=n)
        device.publish("t/alarm", "fire", 1)
        act(broker, "resume")
        there.take("fire")
    wait_until(lambda: show(broker)["refused_kept"] == 1000, "the refusals", broker.text)
    assert broker.text().count("bridge 'west': connected to") <= 1 + (11 if hub is edge else 1)
    wait_until(lambda: "not_bridged" in str(broker.ask_rows("problems")), "the problem")


@pytest.fixture(name="site")
def fixture_site(daemon, tmp_path):
    """A daemon with a bridge, and a function that accepts its next connection as the other site."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        listener.settimeout(TIMEOUT_S)
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        file = write_bridge(tmp_path / "b.conf", listener.getsockname()[1], "t/# in 1")

        def accept(has_session=False):
            there = listener.accept()[0]
            there.settimeout(TIMEOUT_S)
            assert there.recv(1000)[0] >> 4 == wire.CONNECT
            there.sendall(wire.frame(wire.CONNACK << 4, bytes([has_session, 0, 0])))
            if has_session:
                return there, None
            return there, wire.frame(wire.SUBACK << 4, there.recv(1000)[2:4] + b"\0\1")

        yield daemon(f"--bridge.file={file}"), accept


def test_an_oversized_message_of_the_other_site_is_skipped_and_reported(site):
    broker, accept = site
    there, suback = accept()
    with there, broker.connected(V5) as here:
        here.subscribe(("t/#", 1))
        there.sendall(suback + wire.publish("t/large", bytes(3_000_000), 1, 1) +
                      wire.publish("t/small", "next", 1, 2))
        here.take("next")
        wait_until(lambda: "limits.max_packet_size" in ctl_of(broker).text("problems"),
                   "the problem")
    assert show(broker)["dropped"] == 1


def test_a_backlog_in_front_of_suback_is_not_buffered(site):
    broker, accept = site
    there, suback = accept()
    with there, broker.connected(V5) as here:
        here.subscribe(("t/#", 1))
        for n in range(1, 6):
            there.sendall(wire.publish(f"t/{n}", bytes(1_000_000), 1, n))
        for n in range(1, 6):
            assert here.take().topic == f"t/{n}"
        there.sendall(suback)
        await_connected(broker)


def test_a_message_with_an_invalid_topic_is_acknowledged_dropped_and_reported(site):
    broker, accept = site
    there, suback = accept()
    with there, broker.connected(V5) as here:
        here.subscribe(("t/#", 1))
        there.sendall(suback + wire.publish("t/+", "bad", 1, 1) + wire.publish("t/a", "next", 1, 2))
        here.take("next")
        assert there.recv(4, socket.MSG_WAITALL) == wire.ack(wire.PUBACK, 1)
        wait_until(lambda: "are invalid" in ctl_of(broker).text("problems"), "the problem")


def test_a_filter_at_which_the_other_site_closes_is_not_asked_for_again(site):
    broker, accept = site
    there, suback = accept()
    with there:
        there.sendall(suback[:-1] + b"\x87")  # Not authorized.
    with accept(has_session=True)[0]:
        await_connected(broker)
        assert show(broker)["denied"] == "t/#"
        wait_until(lambda: "denies this subscription" in ctl_of(broker).text("problems"),
                   "the problem")


def test_a_bridge_follows_a_reload_of_the_packet_limit(daemon, edge, tmp_path):
    conf = tmp_path / "tandemq.conf"
    conf.write_text("limits.max_packet_size = 1000\n")
    file = write_bridge(tmp_path / "b.conf", edge.port, "t in 1")
    broker = daemon(f"--config={conf}", f"--bridge.file={file}")
    await_connected(broker)
    conf.write_text("limits.max_packet_size = 10000\n")
    ctl_of(broker).text("config", "reload")
    wait_until(lambda: broker.text().count("bridge 'west': connected to") == 2, "the reconnect")
    with broker.connected(V5) as here, Client(edge.port, V5) as there:
        here.subscribe(("t", 1))
        there.connect()
        there.publish("t", "x" * 5000, 1)
        here.take("x" * 5000)
