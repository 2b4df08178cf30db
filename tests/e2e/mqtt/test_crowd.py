"""Many clients at once: the broker keeps the files that it needs, lets in the clients it knows,
does not serve those that have hung up, and after a takeover publishes the wills of those that are
gone. tests/bench/crowd.py measures how long the clients wait."""

import os

import pytest

from support import wire
from support.client import Client, unique
from support.daemon import Daemon, frozen, stop_and_remove
from support.monitoring import ANY_PORT, await_no_connections
from support.rule import BOTH, NEW, rule

FILES = 256  # The node reserves 164 of these.
CLIENTS = FILES - 164
TABLES_AND_LOGINS = 64  # Their part of the reserved files.


@pytest.fixture
def short_of_files():
    broker = Daemon([ANY_PORT, "--limits.max_connections=100000"],
                    wrapper=lambda directory: ["prlimit", f"--nofile={FILES}:{FILES}"])
    yield broker
    stop_and_remove([broker])


@rule("the open files of the process bound its clients, and the store never lacks one", NEW)
def test_out_of_files(short_of_files, version):
    broker = short_of_files
    assert broker.ask("status")["connections_max"] == CLIENTS
    assert broker.text().count("may open only 256 files") == 1
    with broker.connected(version, "away", clean=False, props={"session_expiry": 1000}) as away:
        away.subscribe(("t", 1))
    await_no_connections(broker)
    clients, refused = [], 0
    for number in range(FILES):
        client = Client(broker.port, version)
        client.send(wire.connect(f"device-{number}", version=version))
        refused += client.receive().reason == 0x97
        clients.append(client)
        if refused:
            client.drop()
    assert refused == FILES - CLIENTS
    for number in range(200):
        clients[0].publish("t", b"x" * 1000, 1, number + 1)
    assert broker.ask("status")["limits"]["max_connections"] == refused
    for client in clients:
        client.drop()


@pytest.mark.once
@pytest.mark.parametrize("threads", [0, 6, 16])
def test_the_files_of_network_threads_are_not_promised_to_clients(daemon, threads):
    broker = daemon(f"--threads.net={threads}", wrapper=lambda _: ["prlimit", f"--nofile={FILES}"])
    clients = broker.ask("status")["connections_max"]
    in_use = len(os.listdir(f"/proc/{broker.process.pid}/fd"))
    assert in_use + TABLES_AND_LOGINS + clients <= FILES


@rule("at a full broker, clients whose connections are dead are back at once from other addresses",
      BOTH)
def test_full_broker(daemon, version):
    """The dead connections have no keep alive, so no timeout makes room."""
    broker = daemon(ANY_PORT, "--limits.max_connections=400")
    await_no_connections(broker)
    dead = [broker.connected(version, f"device-{number}") for number in range(400)]
    back = []
    for number in range(400):
        client = Client(broker.port, version, source="127.0.0.2")
        client.send(wire.connect(f"device-{number}", version=version))
        back.append(client)
    for client in back:
        assert client.receive().reason == 0
    for client in back:
        client.ping()
        client.drop()
    for client in dead:
        client.drop()


def send_and_close(broker, *packets):
    client = Client(broker.port)
    client.send(b"".join(packets))
    client.drop()


@rule("a client that has hung up is not served: its CONNECT ends no connection and leaves no will",
      NEW)
@pytest.mark.also_without_net_threads
def test_hung_up(daemon, version):
    broker = daemon()
    topic = unique("will")
    with broker.connected(version) as watcher, broker.connected(version, "device") as alive:
        watcher.subscribe(topic, "visit")
        with frozen(broker):
            for _ in range(3):
                send_and_close(broker, wire.connect("device", will=wire.Will(topic)))
            send_and_close(broker, wire.connect("visitor"), wire.publish("visit", b"in full"),
                           wire.disconnect())
        assert watcher.take().payload == b"in full"
        alive.ping()
        watcher.expect_silence()


@rule("after a takeover only the wills of clients that do not come back are published, and once",
      NEW)
def test_wills_after_a_takeover(pair, version):
    nodes = pair("--mqtt.will_grace_s=8")
    nodes.await_sync()
    dashboard = nodes.connected(version, client_id="dashboard", props={"session_expiry": 1000})
    dashboard.subscribe(("off/#", 1))
    lights = [nodes.connected(version, f"light-{number}", will=wire.Will(f"off/{number}", b"", 1))
              for number in range(20)]
    nodes.await_equal()
    nodes.kill()
    nodes.promote(nodes.standby)
    back = [nodes.connected(version, f"light-{number}", will=wire.Will(f"off/{number}", b"", 1))
            for number in range(15)]
    with nodes.connected(version, "dashboard", clean=False,
                         props={"session_expiry": 1000}) as again:
        assert {again.take(qos=1).topic for _ in range(5)} == {f"off/{n}" for n in range(15, 20)}
        again.expect_silence()
    for client in (dashboard, *lights, *back):
        client.drop()
