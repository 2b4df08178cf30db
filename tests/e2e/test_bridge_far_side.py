"""A bridge copes with a far side that hangs, has its own limits, or takes a backlog slowly."""

import signal
import time

from support import wire
from support.bridged import Edge
from support.bridges import await_connected, bridge_of, show, write_bridge
from support.ctl import ctl_of
from support.peer_proxy import PeerProxy
from support.wait import wait_until
from support.wire import V5


def test_a_site_that_hangs_is_reported_and_keeps_its_connection(daemon, edge, tmp_path):
    one = daemon(f"--bridge.file={write_bridge(tmp_path / 'b.conf', edge.port, 't out 1')}")
    await_connected(one)
    with one.connected(V5) as here, edge.connected(V5) as there:
        there.subscribe(("t", 1))
        edge.process.send_signal(signal.SIGSTOP)
        try:
            here.publish("t", "waits", 1)
            began = time.monotonic()
            wait_until(lambda: "stopped responding" in str(one.ask_rows("problems")), "the problem")
            print(f"reported after {time.monotonic() - began:.1f} s")
            assert bridge_of(one)["state"] == "stalled"
        finally:
            edge.process.send_signal(signal.SIGCONT)
        there.take("waits")
    await_connected(one)
    assert "last_error" not in show(one)


def test_qos_2_from_before_the_first_connection_reaches_a_site_with_qos_1(daemon, tmp_path):
    edge, proxy = Edge(tmp_path, None, "max_qos 1"), PeerProxy()
    try:
        proxy.refuse()
        port = proxy.between([edge.port, edge.port])[0]
        one = daemon(f"--bridge.file={write_bridge(tmp_path / 'b.conf', port, 't out 2')}")
        wait_until(lambda: bridge_of(one).get("why"), "the first attempt")
        with one.connected(V5) as here, edge.connected(V5) as there:
            there.subscribe(("t", 1))
            here.publish("t", "early", 2)
            proxy.allow()
            there.take("early")
        await_connected(one)
        assert show(one)["protocol"] == "MQTT 5", "a close before CONNACK has lowered the version"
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
        ctl_of(nodes.primary).text("bridge", "apply", file)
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
