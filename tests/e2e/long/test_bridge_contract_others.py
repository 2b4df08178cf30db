"""The contract of support/bridge_contract.py against the large brokers, and on a mobile line.
RabbitMQ 4 needs micromamba, and ActiveMQ needs Java."""

import contextlib
import sys
import time

import pytest

from support.bridge_contract import Line, check_contract
from support.bridges import await_connected, bridge_of
from support.netns import Network
from support.other_brokers import ActiveMq, Ejabberd, OpenMosquitto, RabbitMq3, RabbitMq4
from support.paths import ROOT
from support.wait import wait_until

sys.path.append(str(ROOT / "tests/bench"))
import far  # noqa: E402 pylint: disable=wrong-import-position


@pytest.mark.parametrize("broker", [RabbitMq3, RabbitMq4, ActiveMq, Ejabberd])
def test_a_large_broker(pair, tmp_path, broker):
    check_contract(pair(), broker(tmp_path), Line(), tmp_path)


def test_an_idle_bridge_reports_a_line_that_swallows_everything(pair, tmp_path):
    with contextlib.closing(Network()) as network, network.inside("a"):
        line = far.SlowLine(network)
        with line.far_side():
            broker = OpenMosquitto(tmp_path, f"listener {line.PORT} {far.ADDRESSES[1]}")
        with contextlib.closing(broker), contextlib.closing(line):
            line.up()
            file = tmp_path / "b.conf"
            file.write_text(f"[west]\naddress = mqtt://{line.address()}\ntopic = t in 1\n")
            nodes = pair(f"--bridge.file={file}")
            node = nodes.primary
            await_connected(node)
            network.ip("b", f"route replace blackhole {far.ADDRESSES[0]} metric 0")
            began = time.monotonic()
            wait_until(lambda: "gone silent" in str(node.ask_rows("problems")), "the problem")
            print(f"reported after {time.monotonic() - began:.1f} s")
            assert bridge_of(node)["state"] == "stalled"
            nodes.stop()  # The end of the network would kill them.


def test_mosquitto_on_a_slow_line(pair, tmp_path):
    """The line is cut every 30 s, in addition to the faults of the contract."""
    with contextlib.closing(Network()) as network, network.inside("a"):
        line = far.SlowLine(network)
        with line.far_side():
            broker = OpenMosquitto(tmp_path, f"listener {line.PORT} {far.ADDRESSES[1]}")
        nodes = pair()
        assert check_contract(nodes, broker, line, tmp_path, timeout_s=180) == []
        assert line.cuts > 0
        nodes.stop()  # The end of the network would kill them.
