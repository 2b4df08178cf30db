"""The contract of support/bridge_contract.py against the brokers that are small enough for CI.
With -s, each test prints its row for the table in docs/reference/bridges.md."""

import contextlib

import pytest

from support.bridge_contract import Line, check_contract
from support.bridges import write_bridge
from support.ctl import ctl_of
from support.other_brokers import Aedes, Nats, OpenMosquitto

pytestmark = pytest.mark.scaled


def test_mosquitto_keeps_every_promise(pair, tmp_path):
    assert check_contract(pair(), OpenMosquitto(tmp_path), Line(), tmp_path) == []


def test_mosquitto_with_mqtt_311(pair, tmp_path):
    check_contract(pair(), OpenMosquitto(tmp_path), Line(), tmp_path, settings=["protocol = 3.1.1"])


def test_nats(pair, tmp_path):
    """Version 2.9 refuses QoS 2, which the bridge must find out. Version 2.10.27 accepts QoS 2 but
    loses messages with it, so the bridge follows the advice of `bridge test`."""
    cluster, nats = pair(), Nats(tmp_path)
    settings = [] if nats.version.startswith("2.9.") else ["max_qos = 1"]
    caveats = check_contract(cluster, nats, Line(), tmp_path, settings=settings)
    assert "'trial/a b' does not arrive" in "".join(caveats)


def test_bridge_test_names_the_settings_that_aedes_needs(daemon, tmp_path):
    with contextlib.closing(Aedes(tmp_path)) as aedes:
        file = write_bridge(tmp_path / "b.conf", aedes.port, "t/# both 2")
        ctl = ctl_of(daemon(f"--bridge.file={file}"))
        # The fault depends on the timing of aedes: on a busy machine one trial in eight misses it.
        for _ in range(5):
            report = ctl.text("--json", "bridge", "test", "west", "--publish=trial", timeout_s=300)
            if "Set max_qos = 1." in report:
                break
    assert "Set max_qos = 1." in report and "try_private = false" in report


def test_aedes(pair, tmp_path):
    check_contract(pair(), Aedes(tmp_path), Line(), tmp_path,
                   settings=["max_qos = 1", "try_private = false"])
