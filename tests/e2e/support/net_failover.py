"""Failovers of a pair in network namespaces, as its clients see them."""

import contextlib
import os
import resource
import select
import statistics
import time

import pytest

from support.client import Client
from support.netns import MQTT_PORT, VIP, NetPair, Network, end_all
from support.pair import PATIENCE_S

IDLE_CLIENTS = int(os.environ.get("TANDEMQ_IDLE_CLIENTS", "100"))
KEEP_ALIVE_S = 3_600
RESET_WITHIN_S = 1 + IDLE_CLIENTS / 10_000


@pytest.fixture
def net_pair():
    """A function that starts a pair in namespaces; node a leads, b is in sync."""
    started = []

    def start(*options, **how):
        network = Network()
        started.append(network)
        pair = NetPair(network, *options, **how)
        started[-1] = pair
        pair.promote(pair.nodes[0])
        pair.await_sync()
        pair.until(lambda: network.holders() == ["a"], "the virtual IP on a")
        return pair

    yield start
    end_all(started)


def try_to_connect(pair, client_id):
    with pair.network.inside("client"), contextlib.suppress(OSError, AssertionError):
        client = Client(MQTT_PORT, host=VIP, timeout_s=0.2)
        client.connect(client_id)
        return client
    return None


def connect(pair, client_id):
    """Again and again, as clients do that are in a hurry."""
    deadline = time.monotonic() + PATIENCE_S
    while True:
        if client := try_to_connect(pair, client_id):
            return client
        assert time.monotonic() < deadline, pair.text()


def fail_over(pair, harm, payload):
    """The seconds until a client is served again; what it was acknowledged is there."""
    with connect(pair, "writer") as client:
        client.publish("hall/1", payload, qos=1, retain=True)
    lost, heir = pair.primary, pair.standby
    began = time.monotonic()
    harm(lost)
    pair.await_served()
    gap = time.monotonic() - began
    with connect(pair, "reader") as client:
        client.subscribe(("hall/1", 1))
        assert client.take().payload == payload
    assert heir.leads()
    pair.call_primary(heir)  # The other one may hang, and not answer.
    pair.until(lambda: pair.network.holders() == [heir.name], "the virtual IP where it belongs")
    return gap


def tell(what, gaps):
    print(f"\n{what}: median {statistics.median(gaps):.2f} s, at the most {max(gaps):.2f} s")


def idle_clients(pair, count=IDLE_CLIENTS):
    """Connected by the virtual IP, and known to the standby."""
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    clients = {}
    with pair.network.inside("client"):
        for number in range(count):
            client = Client(MQTT_PORT, host=VIP)
            client.connect(f"idle-{number}", keep_alive=KEEP_ALIVE_S)
            clients[client.socket.fileno()] = client
    known = lambda: pair.standby.status()["failover"]["wake"]["clients_known"]  # noqa: E731
    pair.until(lambda: known() == count, f"{count} clients at the standby")
    return clients


def connect_anew(pair, client):
    with contextlib.suppress(ConnectionResetError):
        assert client.socket.recv(1) == b"", "an idle client was sent something"
        pytest.fail("the connection ended in order, and was not reset")
    client.drop()
    with pair.network.inside("client"):
        again = Client(MQTT_PORT, host=VIP)
        again.connect(client.client_id, keep_alive=KEEP_ALIVE_S)
    return again


def connect_all_anew(pair, asleep):
    """They wait to be woken. Returns the new ones, and after how many seconds the last one was
    reset and was back."""
    began = time.monotonic()
    count = len(asleep)
    poller = select.epoll()
    for descriptor in asleep:
        poller.register(descriptor, select.EPOLLIN)
    woken, reset_after = [], 0
    while asleep:
        events = poller.poll(timeout=RESET_WITHIN_S + 10)
        assert events, f"{len(asleep)} of {count} clients sleep on:\n{pair.text()}"
        reset_after = time.monotonic() - began
        for descriptor, _ in events:
            poller.unregister(descriptor)
            woken.append(connect_anew(pair, asleep.pop(descriptor)))
    return woken, reset_after, time.monotonic() - began
