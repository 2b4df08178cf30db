#!/usr/bin/python3
"""Sends QoS 1 messages of 100 bytes to many offline sessions of a pair with default settings.
Prints the longest step of either core thread and, with --flashmq, the CPU time of both nodes for a
receiver beside FlashMQ's. Fails if a median exceeds its budget, or if the pair fails over."""

import argparse
import contextlib
import pathlib
import statistics
import subprocess
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

# pylint: disable=wrong-import-position
from bookkeeping import long_steps  # noqa: E402
from cpu import cpu_s  # noqa: E402
from peers import FLASHMQ_SETTINGS  # noqa: E402
from support import wire  # noqa: E402
from support.broadcasts import TOPIC, device, import_sessions  # noqa: E402
from support.client import Client  # noqa: E402
from support.pair import Pair, as_shipped  # noqa: E402
from support.ports import free_port, is_listening  # noqa: E402
from support.wait import wait_until  # noqa: E402

SPACED, SPACE_S = 2, 2  # The last messages follow each other at this distance.
RATIO_MAX = 3


def step_budget_ms(sessions):
    return 25 if sessions <= 100_000 else 100


def broadcast(port, processes, options):
    """Returns the microseconds of CPU for a receiver: of all messages, and of the spaced ones."""
    def send(count, space_s):
        for _ in range(count):
            assert sender.publish(TOPIC, bytes(100), qos=1).reason == 0
            time.sleep(space_s)
        return sum(cpu_s(process.pid) for process in processes)

    with Client(port) as sender:
        sender.connect()
        first = send(0, 0)
        send(options.messages - SPACED - 1, 0)
        middle, last = send(1, SPACE_S), send(SPACED, SPACE_S)
    return [1e6 * seconds / count / options.sessions
            for seconds, count in ((last - first, options.messages), (last - middle, SPACED))]


def measure_pair(directory, options):
    """Returns the bound of the longest step in milliseconds, and the result of broadcast()."""
    ports = {name: free_port() for name in "ab"}
    pair = Pair(directory, mode="flushed", policy="heartbeat", timing=as_shipped,
                own=lambda name: [f"--admin.http=127.0.0.1:{ports[name]}"])
    with contextlib.ExitStack() as stack:
        stack.callback(pair.remove)
        import_sessions(pair.primary, options.sessions, qos=1)
        pair.await_equal()
        time.sleep(SPACE_S)
        before = [long_steps(port) for port in ports.values()]
        cpu = broadcast(pair.port, [node.process for node in pair.nodes], options)
        assert pair.primary.leads() and pair.in_sync(), pair.text()
        bounds = []
        for node, port, earlier in zip(pair.nodes, ports.values(), before):
            counts = {bound: count - earlier[bound] for bound, count in long_steps(port).items()}
            bounds.append(min(bound for bound in counts if counts[bound] == max(counts.values())))
            if 1000 * bounds[-1] > step_budget_ms(options.sessions):
                print(node.name, node.problem("long_step"), file=sys.stderr)
    return 1000 * max(bounds), *cpu


def measure_flashmq(directory, options):
    port, settings = free_port(), directory / "flashmq.conf"
    settings.write_text(FLASHMQ_SETTINGS.format(port=port, directory=directory))
    with subprocess.Popen([options.flashmq, "-c", settings], stdout=subprocess.DEVNULL) as broker:
        try:
            wait_until(lambda: is_listening(port), "FlashMQ to start")
            for number in range(options.sessions):
                with Client(port) as client:
                    client.connect(device(number), clean=False, props={"session_expiry": 3600})
                    client.subscribe((TOPIC, 1))
                    client.send(wire.disconnect())
            return broadcast(port, [broker], options)
        finally:
            broker.kill()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--sessions", type=int, default=30_000)
    parser.add_argument("--messages", type=int, default=62)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--flashmq", metavar="PATH")
    options = parser.parse_args()
    rounds = []
    for _ in range(options.rounds):
        rounds.append([])
        for measure in (measure_pair, measure_flashmq)[:2 if options.flashmq else 1]:
            with tempfile.TemporaryDirectory(prefix="bench-") as directory:
                rounds[-1] += measure(pathlib.Path(directory), options)
        print(*(f"{figure:.2f}" for figure in rounds[-1]), flush=True)
    step_ms, mean, spaced, *theirs = map(statistics.median, zip(*rounds))
    print(f"longest step: at most {step_ms:g} ms")
    print(f"CPU for a receiver: {mean:.2f} µs; of the last {SPACED} messages {spaced:.2f} µs")
    ratios = [ours / other for ours, other in zip((mean, spaced), theirs)]
    if ratios:
        print(f"FlashMQ: {theirs[0]:.2f} and {theirs[1]:.2f} µs, ratios {ratios[0]:.2f} and "
              f"{ratios[1]:.2f}")
    return int(step_ms > step_budget_ms(options.sessions) or
               any(ratio > RATIO_MAX for ratio in ratios))


if __name__ == "__main__":
    sys.exit(main())
