"""Connects many clients with sessions and wills to a pair, and sends one QoS 1 message to them all.

Prints memory and counts as JSON, and fails if a client does not get the message. It needs an open
file for each client, so tests/e2e/long/test_connections.py runs it in a QEMU guest.
"""

import argparse
import json
import pathlib
import re
import resource
import socket
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

# pylint: disable=wrong-import-position
from support import profile, wire  # noqa: E402
from support.pair import Pair  # noqa: E402

BATCH = 1_000  # The clients that connect at once. Each batch has an address of its own.
TOPIC, PAYLOAD = "fleet/all", b"x" * 100
SUBSCRIBE = wire.subscribe([(TOPIC, 1)], version=wire.V311)
CONNACK_AND_SUBACK = b"\x20\x02\x00\x00\x90\x03\x00\x01\x01"
NUMBER = b"NUMBER"  # Stands for a client's six digits.
CONNECT = wire.connect(b"device" + NUMBER, wire.V311, clean=False,
                       will=wire.Will(b"status/" + NUMBER, qos=1))


def connect_batch(port, first):
    clients = [socket.socket() for _ in range(BATCH)]
    for number, client in enumerate(clients, first):
        client.bind((f"127.1.{first // BATCH}.1", 10_000 + number % BATCH))
        client.connect(("127.0.0.1", port))
        client.sendall(CONNECT.replace(NUMBER, b"%06d" % number) + SUBSCRIBE)
    for client in clients:
        assert client.recv(len(CONNACK_AND_SUBACK), socket.MSG_WAITALL) == CONNACK_AND_SUBACK
    print(f"{first + BATCH} connected", end="\r", file=sys.stderr)
    return clients


def broadcast(pair, clients):
    """Returns the number of clients that received and acknowledged the message."""
    expected = wire.publish(TOPIC, PAYLOAD, qos=1, packet_id=1, version=wire.V311)
    puback = wire.ack(wire.PUBACK, 1)
    with pair.connected() as sender:
        sender.socket.settimeout(None)
        sender.publish(TOPIC, PAYLOAD, qos=1)
    received = 0
    for client in clients:
        received += client.recv(len(expected), socket.MSG_WAITALL) == expected
        client.sendall(puback)
    return received


def megabytes(path, field):
    return round(int(re.search(rf"{field}:\s+(\d+)", pathlib.Path(path).read_text())[1]) / 1024)


def memory_mb(pair, field="VmRSS"):
    """The kernel's figure includes both ends of each connection."""
    return {"primary": megabytes(f"/proc/{pair.primary.process.pid}/status", field),
            "standby": megabytes(f"/proc/{pair.standby.process.pid}/status", field),
            "kernel": megabytes("/proc/meminfo", "SUnreclaim")}


def measure(pair, count):
    pair.await_sync()
    report = {"empty_mb": memory_mb(pair)}
    clients = [client for first in range(0, count, BATCH)
               for client in connect_batch(pair.port, first)]
    pair.await_equal()
    report["connected_mb"] = memory_mb(pair)
    report["received"] = broadcast(pair, clients)
    assert report["received"] == len(clients), report
    pair.until(lambda: pair.primary.status()["queued"] == 0, "all acknowledgements",
               timeout_s=600)
    pair.await_equal()
    report["peak_mb"] = memory_mb(pair, "VmHWM")
    status = pair.primary.status()
    return report | {name: status[name] for name in ("connections", "sessions", "wills")}


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--clients", type=int, default=100_000, help=f"a multiple of {BATCH}")
    options = parser.parse_args()
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    profile.threads = "shipped"
    with tempfile.TemporaryDirectory() as directory:
        pair = Pair(pathlib.Path(directory))
        try:
            print(json.dumps(measure(pair, options.clients)))
        finally:
            pair.remove()


if __name__ == "__main__":
    main()
