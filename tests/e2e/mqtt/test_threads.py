"""Many clients at once, spread over the network threads."""

import contextlib
import functools
import random
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest

from support import wire
from support.client import Client, unique
from support.monitoring import ANY_PORT, metrics, value
from support.rule import ALL, rule
from support.scale import scaled, seed
from support.sessions import keep
from support.tls_client import TlsListener
from support.wait import wait_until

CLIENTS = 200
QOS = pytest.mark.parametrize("qos", [0, 1, 2], ids=["QoS0", "QoS1", "QoS2"])


def in_parallel(jobs):
    """Runs each job on a thread, and raises the first failure."""
    with ThreadPoolExecutor(len(jobs)) as pool:
        for running in [pool.submit(job) for job in jobs]:
            running.result()


@pytest.mark.scaled
@QOS
@rule("what 200 clients publish reaches one, each client's in order")
def test_fan_in(broker, version, qos):
    topic, each = unique("in"), scaled(4, 20)
    with broker.connected(version) as receiver:
        receiver.subscribe((f"{topic}/+", qos))
        senders = [broker.connected(version) for _ in range(CLIENTS)]
        for round_number in range(each):
            for n, sender in enumerate(senders):
                sender.send(wire.publish(f"{topic}/{n}", str(round_number), qos, round_number + 1,
                                         version=version))
        got = {}
        for _ in range(CLIENTS * each):
            message = receiver.take(qos=qos)
            got.setdefault(message.topic, []).append(int(message.payload))
        receiver.expect_silence()
    assert len(got) == CLIENTS
    assert all(numbers == list(range(each)) for numbers in got.values())
    answer = {1: wire.PUBACK, 2: wire.PUBREC}.get(qos)
    for sender in senders:
        for number in range(each if answer else 0):
            sender.expect(answer, packet_id=number + 1)
        sender.drop()


@pytest.mark.scaled
@QOS
@rule("what one publishes reaches 200 clients, in order")
@pytest.mark.parametrize("size", [10, 20000])  # Copied into each outbox, and shared.
def test_fan_out(broker, version, qos, size):
    topic, total = unique("out"), scaled(4, 20)
    receivers = [broker.connected(version) for _ in range(CLIENTS)]
    for receiver in receivers:
        receiver.subscribe((topic, qos))
    with broker.connected(version) as sender:
        for n in range(total):
            sender.publish(topic, b"%04d" % n + b"x" * size, qos, n + 1)
        for receiver in receivers:
            for n in range(total):
                message = receiver.take(qos=qos)
                assert (int(message.payload[:4]), len(message.payload)) == (n, size + 4)
            receiver.drop()


@rule("a session that wanders between the threads loses no QoS 1 message")
def test_wandering_session(broker, version):
    """Each take-over lands on the other thread; what was not acknowledged comes again."""
    topic, name, total = unique("wander"), unique("wander"), 400
    receiver = broker.connected(version, name, **keep(version))
    receiver.subscribe((topic, 1))

    def publish():
        with broker.connected(version) as sender:
            for n in range(total):
                sender.publish(topic, str(n), 1, n + 1)

    publisher = threading.Thread(target=publish)
    publisher.start()
    seen = []
    while not seen or seen[-1] < total - 1:
        for _ in range(10):
            seen.append(int(receiver.take().payload))
            if seen[-1] == total - 1:
                break
        else:
            old, receiver = receiver, broker.connected(version, name, **keep(version))
            old.drop()
    publisher.join()
    receiver.drop()
    assert set(seen) == set(range(total)), "a message is missing"
    first = [n for at, n in enumerate(seen) if n not in seen[:at]]
    assert first == list(range(total)), "the order of the first deliveries"


@rule("many take-overs of one client id at once leave one connection")
def test_take_over_storm(broker, version):
    name, rounds, workers = unique("storm"), 50, 6

    def connect_again():
        for _ in range(rounds):
            with broker.client(version) as client:
                client.send(wire.connect(name, version))
                client.expect(wire.CONNACK, reason=0)

    in_parallel([connect_again] * workers)
    with broker.connected(version, name) as last:
        last.ping()
        listed = [row["client"] for row in broker.ask_rows("clients list")]
        assert listed.count(name) == 1


def churn(broker, number, count):
    """Clients that come and go in each way there is."""
    rng = random.Random(number)
    for _ in range(count):
        version, name = rng.choice(ALL), unique(f"churn{number}")
        client = broker.client(version)
        way = rng.randrange(6)
        if way == 0:  # Says nothing.
            client.drop()
        elif way == 1:  # Half a packet.
            client.send(wire.connect(name, version)[:rng.randrange(1, 12)])
            client.drop()
        elif way == 2:  # Gone before the answer.
            client.send(wire.connect(name, version, will=wire.Will("churn/will")))
            client.drop()
        else:
            client.connect(name, will=wire.Will("churn/will") if way == 3 else None)
            client.subscribe((f"churn/{number}", 1), "churn/will")
            client.send(wire.publish(f"churn/{number}", b"x", 1, version=version))
            if way == 5:
                client.send(wire.disconnect())
                while client.receive() is not None:
                    pass
            client.drop()


@pytest.mark.scaled
def test_many_clients_come_and_go(daemon):
    """They leave nothing behind, and nobody else notices."""
    broker, first, each = daemon(), seed(), scaled(50, 250)
    with broker.connected() as witness:
        witness.subscribe(("witness", 1))
        in_parallel([functools.partial(churn, broker, first + n, each) for n in range(8)])
        for n in range(10):
            witness.send(wire.publish("witness", str(n), 1, n + 1))
            got = {witness.receive().type, witness.receive().type}
            assert got == {wire.PUBACK, wire.PUBLISH}

    def is_empty():
        status = broker.ask("status")
        return not any(map(status.get, ("connections", "sessions", "publishers_blocked", "queued")))

    wait_until(is_empty, "the end of all connections and sessions", lambda: broker.ask("status"))


def test_a_stop_in_full_traffic_is_clean(daemon):
    """SIGTERM while all threads are busy: exit code 0, and everybody's connection ends."""
    broker = daemon()
    clients = [broker.connected() for _ in range(40)]
    for client in clients:
        client.subscribe(("busy", 1))

    def publish(client):
        with contextlib.suppress(OSError):  # The node has stopped.
            for n in range(100000):
                client.send(wire.publish("busy", b"x" * 100, n % 2, n % 60000 + 1))

    def stop():
        assert clients[5].take().topic == "busy"
        broker.stop()

    in_parallel([*(functools.partial(publish, client) for client in clients[:4]), stop])
    for client in clients:
        client.drop()
    broker.start()  # The fixture stops a running daemon.


@pytest.mark.once
def test_connections_move_to_the_network_threads_and_back(daemon, tmp_path):
    """A TLS handshake moves a hub. Its other clients go on, and their messages stay in order."""
    listener = TlsListener(tmp_path)
    broker = daemon(ANY_PORT, listener.option(), "--threads.net=2", "--threads.net_always=false")

    def await_threads(count):
        wait_until(lambda: value(metrics(broker), "tandemq_net_threads_in_use") == count,
                   f"{count} network threads in use")

    with broker.connected() as sender, listener.connected() as receiver:
        receiver.subscribe(("moving", 1))

        def exchange(qos):
            sender.send(b"".join(wire.publish("moving", str(n), qos, n + 1) for n in range(300)))
            assert [int(receiver.take(qos=qos).payload) for _ in range(300)] == list(range(300))
            for n in range(300 * qos):
                sender.expect(wire.PUBACK, packet_id=n + 1)

        for qos in (0, 1):
            await_threads(0)
            exchange(qos)
            # One unfinished handshake for each hub.
            silent = [Client(listener.port) for _ in range(2)]
            exchange(qos)
            await_threads(2)
            exchange(qos)
            for client in silent:
                client.drop()
            exchange(qos)
