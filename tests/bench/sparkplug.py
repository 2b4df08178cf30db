#!/usr/bin/python3
"""Counts the daemon's user instructions for each NDATA of many edge nodes, with callgrind, and for
the same load on topics of the same length outside Sparkplug. Only the data messages are counted,
because the cost of the births and wills varies by more than the budget. The exit code is 1 if a
ratio exceeds its budget.

The nodes wait for the host after each 10 ms of messages, so no message is dropped. Under callgrind
the daemon may therefore stay below --rate; the rate that it reached is printed. The daemon is stopped
while those messages are sent. Otherwise chance decides the size of its batches, and with it a third
of the cost."""

import argparse
import contextlib
import os
import pathlib
import resource
import signal
import statistics
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

# pylint: disable=wrong-import-position
from support import daemon, profile, wire  # noqa: E402
from support.paths import DAEMON  # noqa: E402
from support.sparkplug import (BD_SEQ, HOST, NAMESPACE, REBIRTH, VALUE, encode,  # noqa: E402
                               now_ms, state, topic)
from support.wait import wait_until  # noqa: E402

OTHER = "plant10"  # As long as NAMESPACE.
SPARKPLUG_RATIO_MAX = 1.05
BASELINE_RATIO_MAX = 1.01  # Allows for the noise between runs.
BURSTS_PER_S = 100


def connect_all(stack, broker, namespace, names):
    """Returns the host and the nodes, after the host has received all births."""
    host_topic, timestamp = f"{namespace}/STATE/{HOST}", now_ms()
    host = stack.enter_context(broker.connected(
        wire.V311, HOST, will=wire.Will(host_topic, state(False, timestamp), 1, True)))
    host.subscribe(f"{namespace}/#")
    host.send(wire.publish(host_topic, state(True, timestamp), 0, retain=True, version=wire.V311))
    host.take(topic=host_topic)
    nodes = []
    for name in names:
        will = wire.Will(topic("NDEATH", name, namespace), encode({BD_SEQ: 0}), 1)
        node = stack.enter_context(broker.connected(wire.V311, name, will=will))
        node.subscribe(topic("NCMD", name, namespace))
        node.publish(topic("NBIRTH", name, namespace),
                     encode({BD_SEQ: 0, REBIRTH: False, VALUE: 0}, 0))
        host.take(topic=topic("NBIRTH", name, namespace))
        nodes.append(node)
    return host, nodes


def await_deferred_writes(broker, last_name):
    """The daemon writes its timeline and its tables some seconds after the logins. Chance would
    otherwise decide how much of that work is counted."""
    def is_done():
        store = broker.ask("store info")
        return (store["tables_at"] == store["last_lsn"] and
                any(row.get("kind") == "connected"
                    for row in broker.ask_rows("events", client=last_name)))

    wait_until(is_done, "the logins to reach the timeline and the tables", broker.text)


def send_data(broker, host, nodes, topics, rate, messages):
    """Sends the messages from each node in turn. Returns the rate that was reached."""
    payloads = [encode({VALUE: 1000 + seq}, seq) for seq in range(256)]
    burst = max(1, rate // BURSTS_PER_S)
    began = time.monotonic()
    for first in range(0, messages, burst):
        time.sleep(max(0, began + first / rate - time.monotonic()))
        pending = 0
        broker.process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, broker.process.pid, os.WSTOPPED)
        for number in range(first, min(first + burst, messages)):
            turn, index = divmod(number, len(nodes))
            packet = wire.publish(topics[index], payloads[(turn + 1) % 256], version=wire.V311)
            nodes[index].send(packet)
            pending += len(packet)
        broker.process.send_signal(signal.SIGCONT)
        while pending:
            data = host.socket.recv(pending)
            assert data, "the daemon has closed the connection of the host"
            pending -= len(data)
    return messages / (time.monotonic() - began)


def set_counting(broker, switch):
    subprocess.run(["vgdb", f"--pid={broker.process.pid}", "instrumentation", switch], check=True,
                   capture_output=True, timeout=60)


def count(program, namespace, options):
    """Returns the instructions per message, and the rate."""
    daemon.DAEMON = program
    messages = int(options.rate * options.seconds)
    broker = daemon.Daemon([],
                           lambda directory: ["valgrind", "--tool=callgrind", "--instr-atstart=no",
                                              f"--callgrind-out-file={directory / 'callgrind'}"])
    try:
        with contextlib.ExitStack() as stack:
            names = [f"node-{number:05}" for number in range(options.nodes)]
            host, nodes = connect_all(stack, broker, namespace, names)
            await_deferred_writes(broker, names[-1])
            set_counting(broker, "on")
            rate = send_data(broker, host, nodes,
                             [topic("NDATA", name, namespace) for name in names],
                             options.rate, messages)
            set_counting(broker, "off")
            broker.stop()
        lines = (broker.directory / "callgrind").read_text().splitlines()
        total = next(int(line.split()[1]) for line in lines if line.startswith("totals:"))
        return total / messages, rate
    finally:
        broker.remove()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--nodes", type=int, default=2000)
    parser.add_argument("--rate", type=int, default=20_000, help="messages a second, in total")
    parser.add_argument("--seconds", type=float, default=5, help="of the measured load")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--baseline", metavar="TANDEMQD",
                        help="an earlier daemon to compare with, on the other topics")
    options = parser.parse_args()
    profile.switch_off()
    files_max = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(files_max, options.nodes + 4096), files_max))

    loads = {"Sparkplug": (DAEMON, NAMESPACE), "other topics": (DAEMON, OTHER)}
    ratios = [("Sparkplug", "other topics", SPARKPLUG_RATIO_MAX)]
    if options.baseline:
        loads["baseline"] = (options.baseline, OTHER)
        ratios.append(("other topics", "baseline", BASELINE_RATIO_MAX))
    costs = {name: [] for name in loads}
    for _ in range(options.rounds):
        for name, load in loads.items():
            cost, rate = count(*load, options)
            costs[name].append(cost)
            print(f"{name:12} {cost:8,.0f} instructions a message, "
                  f"at {rate:,.0f} messages a second", flush=True)
    is_over = False
    for name, base, budget in ratios:
        cost, base_cost = statistics.median(costs[name]), statistics.median(costs[base])
        print(f"{name} / {base}: {cost:,.0f} / {base_cost:,.0f} = {cost / base_cost:.3f} "
              f"(medians; budget {budget})")
        is_over |= cost / base_cost > budget
    return is_over


if __name__ == "__main__":
    sys.exit(main())
