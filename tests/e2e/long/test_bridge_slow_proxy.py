"""A large message leaves once through a proxy that takes it at once and passes it on slowly."""

import pytest

from support.bridges import await_connected, bridge_of, show, write_bridge
from support.gateway import Gateway
from support.wait import wait_until
from support.wire import V5


@pytest.mark.parametrize("qos, keep_alive_s", [(1, 60), (2, 10)])
def test_a_large_message_passes_a_slow_proxy(daemon, edge, tmp_path, qos, keep_alive_s):
    payload = bytes(1_200_000)
    with Gateway(edge.port, bytes_per_s=16_000) as gateway:
        file = write_bridge(tmp_path / "b.conf", gateway.port, f"t out {qos}",
                            more=[f"keep_alive_s = {keep_alive_s}"])
        broker = daemon(f"--bridge.file={file}")
        await_connected(broker)
        with broker.connected(V5) as here, edge.connected(V5) as there:
            there.subscribe(("t", 1))
            there.socket.settimeout(120)
            here.publish("t", payload, qos)
            there.take(payload)
        wait_until(lambda: bridge_of(broker)["queued"] == 0, "the acknowledgement", broker.text)
        assert "last_error" not in show(broker)
