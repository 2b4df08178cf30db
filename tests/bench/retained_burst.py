#!/usr/bin/python3
"""A client with a persistent session subscribes to # over many retained topics, closes the connection,
and comes back, again and again. Prints how long others wait for a message meanwhile, and whether
the standby has taken over. Needs about 1 GB of memory for a million topics."""

import argparse
import pathlib
import socket
import sys
import tempfile
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

# pylint: disable=wrong-import-position
from support import profile, wire  # noqa: E402
from support.client import Client  # noqa: E402
from support.pair import Pair, as_shipped  # noqa: E402

PERSISTENT = {"session_expiry": 3600}
BLOCK = 1000  # Publications of one write.


def retained(number):
    """A PUBLISH of QoS 1. Packing it here takes a tenth of the time of wire.publish()."""
    topic = b"site/%d/%d" % (number % 1000, number)
    body = len(topic).to_bytes(2, "big") + topic + (1 + number % 60_000).to_bytes(2, "big") + b"x"
    return b"\x33" + bytes([len(body)]) + body


def fill(port, topics):
    with Client(port, wire.V311) as client:
        client.connect("filler")
        client.socket.settimeout(None)
        for first in range(0, topics, BLOCK):
            block = range(first, min(first + BLOCK, topics))
            client.send(b"".join(map(retained, block)))
            client.socket.recv(4 * len(block), socket.MSG_WAITALL)  # A PUBACK has 4 bytes.


class Probe:
    """A QoS 1 message every 10 ms, from one client to another."""

    def __init__(self, port):
        self.publisher, self.subscriber = (Client(port, timeout_s=60) for _ in range(2))
        self.publisher.connect("publisher")
        self.subscriber.connect("subscriber")
        self.subscriber.subscribe(("probe", 1))

    def measure(self, until):
        waits = []
        while not until():
            begin = time.monotonic()
            self.publisher.publish("probe", b"x", 1)
            self.subscriber.take("x")
            waits.append(1000 * (time.monotonic() - begin))
            time.sleep(0.01)
        waits.sort()
        return (f"{len(waits)} messages, p50 {waits[len(waits) // 2]:.1f} ms, "
                f"p99 {waits[len(waits) * 99 // 100]:.1f} ms, longest {waits[-1]:.1f} ms")


def visit(port, seconds):
    with Client(port, timeout_s=60) as client:
        client.connect("visitor", clean=False, props=PERSISTENT)
        client.send(wire.subscribe((("#", 1),), 1))
        time.sleep(seconds)


def main():
    options = argparse.ArgumentParser(description=__doc__)
    options.add_argument("--topics", type=int, default=3_000_000)
    options.add_argument("--visits", type=int, default=20)
    options = options.parse_args()
    profile.switch_off()
    with tempfile.TemporaryDirectory() as directory:
        pair = Pair(pathlib.Path(directory), policy="heartbeat", timing=as_shipped)
        try:
            pair.await_sync()
            leader = pair.primary
            fill(leader.port, options.topics)
            probe = Probe(leader.port)
            end = time.monotonic() + options.visits
            print("without the visitor:", probe.measure(lambda: time.monotonic() > end), flush=True)

            def come_and_go():
                for _ in range(options.visits):
                    visit(leader.port, 1)

            visitor = threading.Thread(target=come_and_go)
            visitor.start()
            print("with the visitor:   ", probe.measure(lambda: not visitor.is_alive()), flush=True)
            queued = leader.ask("clients show", client="visitor") or {}
            print("queued for it:", queued.get("queued"))
            print("takeover:", "no" if leader.leads() and not pair.standby.leads() else "YES")
        finally:
            pair.stop()
            pair.remove()


if __name__ == "__main__":
    main()
