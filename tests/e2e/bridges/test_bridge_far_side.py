"""A bridge copes with a far side that hangs, has its own limits, or takes a backlog slowly."""

import contextlib
import signal
import socket
import time

from support import wire
from support.bridged import Edge
from support.bridges import act, await_connected, bridge_of, pause, show, write_bridge
from support.ctl import ctl_of
from support.peer_proxy import PeerProxy
from support.wait import wait_until
from support.wire import V5


@contextlib.contextmanager
def frozen(edge):
    edge.process.send_signal(signal.SIGSTOP)
    try:
        yield
    finally:
        edge.process.send_signal(signal.SIGCONT)


def await_problem(broker, text):
    began = time.monotonic()
    wait_until(lambda: text in str(broker.ask_rows("problems")), "the problem", broker.text)
    print(f"reported after {time.monotonic() - began:.1f} s")


def test_a_site_that_hangs_is_reported_and_keeps_its_connection(daemon, edge, tmp_path):
    broker = daemon(f"--bridge.file={write_bridge(tmp_path / 'b.conf', edge.port, 't out 1')}")
    await_connected(broker)
    with broker.connected(V5) as here, edge.connected(V5) as there:
        there.subscribe(("t", 1))
        with frozen(edge):
            here.publish("t", "waits", 1)
            await_problem(broker, "stopped responding")
            assert bridge_of(broker)["state"] == "stalled"
        there.take("waits")
    await_connected(broker)
    assert "last_error" not in show(broker)


def test_a_site_that_hangs_in_a_flow_of_incoming_messages_is_reported(daemon, edge, tmp_path):
    file = write_bridge(tmp_path / "b.conf", edge.port, "t in 1", more=["keep_alive_s = 3600"])
    broker = daemon(f"--bridge.file={file}")
    await_connected(broker)
    with broker.connected(V5) as here, edge.connected(V5) as there:
        here.subscribe(("t", 1))
        there.send(b"".join(wire.publish("t", str(n)) for n in range(5)))
        for n in range(5):
            here.take(str(n))
        with frozen(edge):
            await_problem(broker, "stopped responding")


def test_a_site_that_hangs_while_only_qos_0_goes_out_is_reported(daemon, edge, tmp_path):
    file = write_bridge(tmp_path / "b.conf", edge.port, "t out 0", more=["keep_alive_s = 3600"])
    broker = daemon(f"--bridge.file={file}")
    await_connected(broker)
    with broker.connected(V5) as here, frozen(edge):
        here.publish("t", "unacknowledged")
        await_problem(broker, "stopped responding")


def test_a_first_connection_that_gets_no_response_is_reported(daemon, tmp_path):
    with socket.create_server(("127.0.0.1", 0)) as silent:
        file = write_bridge(tmp_path / "b.conf", silent.getsockname()[1], "t in 1", scheme="mqtts")
        await_problem(daemon(f"--bridge.file={file}"), "does not respond in time")


def test_a_message_at_which_the_site_closes_does_not_hold_up_the_others(daemon, tmp_path):
    """MQTT 3.1.1 cannot announce the size limit."""
    edge = Edge(tmp_path, None, "max_packet_size 16384")
    try:
        file = write_bridge(tmp_path / "b.conf", edge.port, "t out 1", more=["protocol = 3.1.1"])
        broker = daemon(f"--bridge.file={file}")
        await_connected(broker)
        with broker.connected(V5) as here, edge.connected(V5) as there:
            there.subscribe(("t", 1))
            here.publish("t", bytes(20_000), 1)
            here.publish("t", "next", 1)
            await_problem(broker, "not_bridged")
            there.take("next")
    finally:
        edge.stop()


def test_a_lost_session_is_reported(daemon, edge, tmp_path):
    broker = daemon(f"--bridge.file={write_bridge(tmp_path / 'b.conf', edge.port, 't in 1')}")
    await_connected(broker)
    pause(broker)
    edge.kill()
    edge.start()
    act(broker, "resume")
    await_problem(broker, "bridge_session_lost")


def test_qos_2_stays_in_order_when_the_hub_has_a_full_queue(daemon, tmp_path):
    """The reader frees room after the first refusal, while the rest of the window is on the line."""
    count, hub = 30, daemon("--queue_full=reject", "--limits.max_queued_messages=5")
    with contextlib.closing(PeerProxy()) as proxy:
        port, to_hub = proxy.between([hub.port, hub.port])[0], proxy.to["b"]
        broker = daemon(f"--bridge.file={write_bridge(tmp_path / 'b.conf', port, 't out 2')}")
        await_connected(broker)
        with broker.connected(V5) as here, hub.connected(V5, props={"receive_max": 1}) as reader:
            reader.subscribe(("t", 1))
            proxy.to["a"].stall()
            to_hub.bytes_per_s = 50_000  # The proxy then passes 1,000 bytes at a time.
            to_hub.stall(after_bytes=10_000)
            for n in range(count):
                here.publish("t", str(n).ljust(1000), 2)
            wait_until(lambda: to_hub.is_stalled() and "queue_full" in str(hub.ask_rows("problems")),
                       "the first refusal", hub.text)
            numbers = [int(reader.take().payload) for _ in range(5)]
            to_hub.stall(after_bytes=5_000)
            wait_until(to_hub.is_stalled, "more of the window")
            for direction in proxy.to.values():
                direction.resume()
            numbers += [int(reader.take().payload) for _ in range(count - 5)]
    assert numbers == list(range(count))


def test_qos_2_from_before_the_first_connection_reaches_a_site_with_qos_1(daemon, tmp_path):
    edge, proxy = Edge(tmp_path, None, "max_qos 1"), PeerProxy()
    try:
        proxy.refuse()
        port = proxy.between([edge.port, edge.port])[0]
        broker = daemon(f"--bridge.file={write_bridge(tmp_path / 'b.conf', port, 't out 2')}")
        wait_until(lambda: bridge_of(broker).get("reason"), "the first attempt")
        with broker.connected(V5) as here, edge.connected(V5) as there:
            there.subscribe(("t", 1))
            here.publish("t", "early", 2)
            proxy.allow()
            there.take("early")
        await_connected(broker)
        assert show(broker)["protocol"] == "MQTT 5", \
            "a close before CONNACK has lowered the version"
    finally:
        proxy.close()
        edge.stop()


def test_a_new_line_carries_all_retained_messages_across_a_switchover(pair, daemon, tmp_path):
    def arrived():
        return ctl_of(hub).record("status")["retained"]["count"]

    count, nodes, hub, proxy = 20_000, pair(), daemon(), PeerProxy()
    with nodes.connected() as device:
        device.send(b"".join(wire.publish(f"state/{n}", "on", retain=True) for n in range(count)))
        device.publish("fence", "", 1)
    try:
        port = proxy.between([hub.port, hub.port])[0]
        for direction in proxy.to.values():
            direction.stall(after_bytes=20_000)
        file = write_bridge(tmp_path / "b.conf", port, "state/# out 1")
        ctl_of(nodes.primary).text("config", "apply", "--bridges", file)
        wait_until(arrived, "the first retained messages", nodes.text)
        nodes.await_sync()
        nodes.switch_over(nodes.primary)
        assert arrived() < count
        proxy.cut()
        for direction in proxy.to.values():
            direction.resume()
        wait_until(lambda: arrived() == count, "all retained messages",
                   lambda: f"{arrived()} have arrived")
    finally:
        proxy.close()
