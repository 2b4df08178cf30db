"""The CPU time of a start with many queued messages, until the first CONNACK, relative to the CPU
time that accepted them. The broker is stopped cleanly in between.

Fails if a message is missing after the start, or if the median ratio exceeds its budget.
"""

import argparse
import contextlib
import pathlib
import random
import statistics
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

# pylint: disable=wrong-import-position
from cpu import cpu_s  # noqa: E402
from support import wire  # noqa: E402
from support.daemon import Daemon  # noqa: E402
from support.ports import is_listening  # noqa: E402
from support.wait import wait_until  # noqa: E402

PAYLOAD_SIZE, BURST = 100, 1_000
RATIO_MAX = 0.1


def fill(daemon, messages, sessions):
    """Queues the messages for offline sessions, and returns the CPU time of accepting them. Each
    session has a publisher, and together they keep BURST messages in flight."""
    packet_ids = range(1, BURST // sessions + 1)
    acks = b"".join(wire.ack(wire.PUBACK, packet_id) for packet_id in packet_ids)
    with contextlib.ExitStack() as stack:
        bursts = {}
        for i in range(sessions):
            with daemon.connected(wire.V311, f"away-{i}", clean=False) as client:
                client.subscribe((f"plant/{i}", 1))
                client.disconnect()
            publisher = stack.enter_context(daemon.connected(wire.V311))
            bursts[publisher, stack.enter_context(publisher.socket.makefile("rb"))] = b"".join(
                wire.publish(f"plant/{i}", random.randbytes(PAYLOAD_SIZE // 2).hex(), 1, packet_id,
                             version=wire.V311) for packet_id in packet_ids)
        began_s = cpu_s(daemon.process.pid)
        for _ in range(messages // BURST):
            for (publisher, _), burst in bursts.items():
                publisher.send(burst)
            for _, responses in bursts:
                assert responses.read(len(acks)) == acks
        return cpu_s(daemon.process.pid) - began_s


def measure(messages, sessions):
    daemon = Daemon(["--threads.net=0", f"--limits.max_queued_messages={messages}",
                     "--limits.max_queued_bytes=4G"])
    try:
        accept_s = fill(daemon, messages, sessions)
        daemon.stop()
        began = time.monotonic()
        daemon.launch()
        wait_until(lambda: is_listening(daemon.port), "the daemon to listen", daemon.text)
        with daemon.connected():
            start_s, elapsed_s = cpu_s(daemon.process.pid), time.monotonic() - began
        assert f"recovered {sessions} sessions, {messages} messages" in daemon.text(), daemon.text()
    finally:
        daemon.remove()
    print(f"CPU: {accept_s:.2f} s to accept, {start_s:.3f} s to start, "
          f"ratio {start_s / accept_s:.3f}; first CONNACK after {elapsed_s:.2f} s", flush=True)
    return start_s / accept_s, elapsed_s


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--messages", type=int, default=2_000_000, help=f"a multiple of {BURST}")
    parser.add_argument("--sessions", type=int, default=20, help=f"a divisor of {BURST}")
    parser.add_argument("--rounds", type=int, default=5)
    options = parser.parse_args()
    rounds = [measure(options.messages, options.sessions) for _ in range(options.rounds)]
    ratio, elapsed_s = map(statistics.median, zip(*rounds))
    print(f"medians: ratio {ratio:.3f}, first CONNACK after {elapsed_s:.2f} s")
    return int(ratio > RATIO_MAX)


if __name__ == "__main__":
    sys.exit(main())
