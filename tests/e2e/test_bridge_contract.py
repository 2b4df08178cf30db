"""The contract of support/bridge_contract.py against the brokers that are small enough for CI.
With -s, each test prints its row for the table in docs/BRIDGES.md."""

import pytest

from support.bridge_contract import Line, check_contract
from support.other_brokers import Aedes, Nats, OpenMosquitto

pytestmark = pytest.mark.scaled


def test_mosquitto_keeps_every_promise(pair, tmp_path):
    assert check_contract(pair(), OpenMosquitto(tmp_path), Line(), tmp_path) == []


def test_mosquitto_with_mqtt_311(pair, tmp_path):
    check_contract(pair(), OpenMosquitto(tmp_path), Line(), tmp_path, settings=["protocol = 3.1.1"])


def test_nats(pair, tmp_path):
    check_contract(pair(), Nats(tmp_path), Line(), tmp_path)


def test_aedes(pair, tmp_path):
    """aedes loses messages with QoS 2, and with the bridge flag on a `both` line, although it
    accepts both. Only publishing shows that, so the operator has to switch them off."""
    check_contract(pair(), Aedes(tmp_path), Line(), tmp_path,
                   settings=["max_qos = 1", "try_private = false"])
