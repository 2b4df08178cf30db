"""How fast a bridge sends its backlog after an outage, and whether an outage affects local clients.
Used by `run`. The delayed link needs root."""

import pathlib
import statistics
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

# pylint: disable=wrong-import-position
import far  # noqa: E402
from cpu import cpu_us  # noqa: E402
from support import wire  # noqa: E402
from support.client import Client  # noqa: E402
from support.daemon import Daemon  # noqa: E402
from support.netns import Network  # noqa: E402
from support.pair import Node  # noqa: E402
from support.ports import free_port  # noqa: E402
from support.ctl import ctl_of  # noqa: E402

MESSAGES = 900_000
WINDOW = 1_000
ROUND_TRIP_MS = 50
PORT = 1883
AT_ONCE = 1_000  # Messages of the publisher that fills the queue.
PUBACK_BYTES = 4
TIMEOUT_S = 300
LATENCY = "latency --connections 10 --qos 1 --persistent"
METHOD = f"""\
## Bridges

A paused bridge queues {MESSAGES:,} QoS 1 messages, and then sends them to another tandemq node with
`max_inflight = {WINDOW}`. Over a long distance, the rate is limited to `max_inflight` divided by
the round-trip time. Each figure comes from a single run on all cores.

"""


class Host(Node):
    """A broker alone, on a host of a network."""

    def __init__(self, network, host, *options):
        self.name, self.is_away = host, False
        Daemon.__init__(self, (f"--listener=mqtt://0.0.0.0:{PORT}", "--auth.anonymous=true",
                               "--auth.trust=bridge address 0.0.0.0/0", *options),
                        wrapper=lambda _: network.words(host))


def write(directory, address):
    file = pathlib.Path(directory) / "bridges.conf"
    file.write_text(f"[west]\naddress = mqtt://{address}\nmax_inflight = {WINDOW}\ntopic = # out 1\n")
    return f"--bridge.file={file}"


def await_bridge(broker, look=lambda: None, **wanted):
    deadline = time.monotonic() + TIMEOUT_S
    while True:
        look()
        bridge = ctl_of(broker).rows("bridge", "list")[0]
        if all(bridge.get(name) == value for name, value in wanted.items()):
            return
        if time.monotonic() > deadline:
            raise RuntimeError(f"no bridge with {wanted}: {bridge}\n{broker.text()}")
        time.sleep(0.02)


def fill(client):
    """The broker acknowledges in order, and each PUBACK has the same length."""
    client.connect()
    messages = b"".join(wire.publish(f"hall/{n % 100}/sensor", b"x" * 100, 1, n + 1, version=wire.V311)
                        for n in range(AT_ONCE))
    for _ in range(MESSAGES // AT_ONCE):
        client.send(messages)
        left = AT_ONCE * PUBACK_BYTES
        while left > 0:
            left -= len(client.socket.recv(left))


def drain(here, there, connect, connect_there):
    """Messages a second; the round trip in the meantime, ms; CPU of both brokers, µs a message."""
    round_trips = []

    def look():
        began = time.monotonic()
        connect_there().drop()
        round_trips.append((time.monotonic() - began) * 1_000)

    await_bridge(here, state="connected")
    ctl_of(here).record("bridge", "pause", "west")
    await_bridge(here, state="paused")
    with connect() as client:
        fill(client)
    await_bridge(here, queued=MESSAGES)
    used, began = [cpu_us(broker.process.pid) for broker in (here, there)], time.monotonic()
    ctl_of(here).record("bridge", "resume", "west")
    await_bridge(here, look, queued=0)
    took_s = time.monotonic() - began
    return (MESSAGES / took_s, statistics.median(round_trips),
            *((cpu_us(broker.process.pid) - before) / MESSAGES
              for broker, before in zip((here, there), used)))


def far_site(directory):
    network = Network()
    started = []
    try:
        far.connect(network, "ab", ROUND_TRIP_MS)
        started.append(Host(network, "b"))
        started.append(Host(network, "a", write(directory, f"{far.ADDRESSES[1]}:{PORT}")))

        def connect(host="127.0.0.1"):
            with network.inside("a"):
                return Client(PORT, wire.V311, host)

        there, here = started
        return drain(here, there, connect, lambda: connect(far.ADDRESSES[1]))
    finally:
        for broker in started:
            broker.remove()
        network.close()


def near_site(directory):
    started = []
    try:
        started.append(Daemon([]))
        started.append(Daemon([write(directory, f"127.0.0.1:{started[0].port}")]))
        there, here = started
        return drain(here, there, lambda: here.client(wire.V311), lambda: there.client(wire.V311))
    finally:
        for broker in started:
            broker.remove()


def section(run, _):
    rows = []
    for what, measure in (("Loopback", near_site),
                          (f"Link with a {ROUND_TRIP_MS} ms round trip", far_site)):
        print(f"bridges: {what}", file=sys.stderr, flush=True)
        with tempfile.TemporaryDirectory(prefix="bench-") as directory:
            rate, *others = measure(directory)
        rows.append([what, f"{rate:,.0f}", *(f"{value:.1f}" for value in others)])
    head = ["Connection", "Messages per second", "Measured round trip (ms)",
            "Sender's CPU per message (µs)", "Receiver's CPU per message (µs)"]
    return METHOD + run.table(head, rows)


def latencies(run, seconds, rounds):
    """The cases take turns, so that other activity on the machine affects both."""
    found = {"No bridge": [], "Remote broker unreachable": []}
    with tempfile.TemporaryDirectory(prefix="bench-") as directory:
        away = write(directory, f"127.0.0.1:{free_port()}")
        for _ in range(rounds):
            for (what, stats), options in zip(found.items(), ([], [away])):
                print(f"bridges, {what}", file=sys.stderr, flush=True)
                with run.Broker("tandemq", options=options) as broker:
                    stats.append(run.run_load(broker, LATENCY, seconds))
    rows = [[what, *(f"{statistics.median(result[f'latency_{name}_us'] for result in stats):,.0f}"
                     for name in ("p50", "p99", "p999"))] for what, stats in found.items()]
    return run.table(["Local latency at 1,000 messages/s (µs)", "p50", "p99", "p99.9"], rows)


def text(run, options):
    return section(run, options) + "\n" + latencies(run, options.seconds, options.rounds)
