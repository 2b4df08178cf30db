"""The contract of support/bridge_contract.py against the large brokers, and on a mobile line.
RabbitMQ 4 needs micromamba, and ActiveMQ needs Java."""

import contextlib
import sys

import pytest

from support.bridge_contract import Line, check_contract
from support.netns import Network
from support.other_brokers import ActiveMq, Ejabberd, OpenMosquitto, RabbitMq3, RabbitMq4
from support.paths import ROOT

sys.path.append(str(ROOT / "tests/bench"))
import far  # noqa: E402 pylint: disable=wrong-import-position


@pytest.mark.parametrize("broker", [RabbitMq3, RabbitMq4, ActiveMq, Ejabberd])
def test_a_large_broker(pair, tmp_path, broker):
    check_contract(pair(), broker(tmp_path), Line(), tmp_path)


def test_mosquitto_on_a_slow_line(pair, tmp_path):
    """The line is cut every 30 s, in addition to the faults of the contract."""
    with contextlib.closing(Network()) as network, network.inside("a"):
        line = far.SlowLine(network)
        with line.far_side():
            broker = OpenMosquitto(tmp_path, f"listener {line.PORT} {far.ADDRESSES[1]}")
        nodes = pair()
        line.start_cuts()
        assert check_contract(nodes, broker, line, tmp_path, timeout_s=180) == []
        assert line.cuts > 0
        nodes.stop()  # The end of the network would kill them.
