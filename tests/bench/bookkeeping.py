#!/usr/bin/python3
"""Feeds a pair the worst known input for each kind of bookkeeping (docs/reference/limits.md), while an
operator asks for problems, topics, lists and metrics. Each input gets a new pair; then one pair
gets all inputs together. Prints the longest step of the core thread (wanted: 10 ms), the longest
wait for a PUBACK and the metrics, and the primary's growth. Fails if the standby takes over."""

import argparse
import itertools
import multiprocessing
import os
import pathlib
import subprocess
import sys
import tempfile
import time
import urllib.request

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

# pylint: disable=wrong-import-position
from support import exposition, wire  # noqa: E402
from support.client import Client  # noqa: E402
from support.pair import Pair, as_shipped  # noqa: E402
from support.paths import CTL  # noqa: E402
from support.ports import free_port  # noqa: E402

LONG = "x" * 65_000
YEAR_S = 31_536_000
PERSISTENT = {"session_expiry": YEAR_S}
OPTIONS = ("--limits.max_queued_messages=2", "--queue_full=reject", "--audit.destination=/dev/null")
QUESTIONS = [("problems", {"all": True}), ("drops", {}), ("find", {"text": "xxxxxxxy"}),
             ("clients list", {"topic": "a/b"}), ("sessions list", {}), ("queue list", {}),
             ("subscriptions list", {"limit": 2000}), ("explain", {"client": "device"}),
             ("explain", {"topic": "full/a"}), ("status", {}), ("sparkplug", {"limit": 2000})]
MEASUREMENTS = [("topics list", {"limit": 1000}), ("clients top", {"topics": True}),
                ("clients top", {})]  # Each takes a second.

# ---- The inputs.


def joined(port, client_id, **options):
    client = Client(port)
    client.connect(client_id, **options)
    return client


def subscribe(client, filters):
    for first in range(0, len(filters), 1000):
        client.subscribe(*filters[first:first + 1000])


def long_topics(port):
    """near misses: 620 filters, topics of 65,000 bytes"""
    client = joined(port, "device")
    subscribe(client, [f"a/+/{n}/#" for n in range(620)])
    for n in itertools.count():
        client.publish(f"a/{n}{LONG}", qos=1)


def many_filters(port):
    """near misses: 10,000 filters, 900 of them with 120 levels"""
    client = joined(port, "many")
    subscribe(client, [f"b/{'+/' * (118 if n < 900 else 2)}{n}/#" for n in range(10_000)])
    for n in itertools.count():
        client.publish(f"b/{'x/' * 118}y{n}", qos=1)
        time.sleep(0.001)


def counted_topics(port):
    """topic counts: 10,000 topics with a common prefix"""
    client = joined(port, "counted")
    for n in itertools.count():
        client.publish(f"{LONG[:500]}{n % 20_000}{LONG if n % 10 == 0 else ''}", qos=1)


def dropped_messages(port):
    """drops, audit trail, trace, history: long ids and topics"""
    client = joined(port, "dropped" + LONG)
    for n in itertools.count():
        client.publish(f"restricted/{n}{LONG}", qos=1)
        client.subscribe(*(f"restricted/{n}/{i}" for i in range(100)))


def refused_clients(port):
    """problems, visits, log: many refused clients"""
    for n in itertools.count():
        with Client(port, source=f"127.1.{n // 250 % 250}.{1 + n % 250}") as client:
            client.send(wire.connect(f"{n}{LONG if n % 10 == 0 else LONG[:300]}", login=None))
            client.receive()


def long_client_ids(port):
    """lists: 300 clients with ids of 65,000 bytes"""
    clients = [joined(port, f"{LONG}{n}") for n in range(300)]
    subscribe(clients[0], [f"c/{n}" for n in range(2000)])
    for client in itertools.cycle(clients):
        client.publish("d", qos=1)
        time.sleep(0.001)


def full_queues(port):
    """full queues: 1,000 sessions, refused publishers"""
    for n in range(1000):
        with joined(port, f"{n}{LONG if n < 100 else ''}", props=PERSISTENT) as client:
            client.subscribe(("full/#", 1))
    for client in itertools.cycle([joined(port, f"publisher-{n}{LONG}") for n in range(50)]):
        client.publish(f"full/{LONG}", b"x", qos=1)
        time.sleep(0.001)


def deleted_messages(port):
    """timers, branches: retained topics of 65,000 bytes"""
    client = joined(port, "retained")
    for n in itertools.count():
        client.publish(f"{n}{LONG}", b"x", qos=1, retain=True, props={"message_expiry": YEAR_S})
        if n >= 200:
            client.publish(f"{n}{LONG}", qos=1, retain=True)
        time.sleep(0.002)


def ended_groups(port):
    """shared groups that end"""
    client, publisher = joined(port, "member"), joined(port, "shared")
    for n in itertools.count():
        client.subscribe(f"$share/{n}/e")
        publisher.publish("e")
        client.take()
        client.unsubscribe(f"$share/{n}/e")


def sparkplug_entries(port):
    """wills, Sparkplug: nodes and devices with long names, whose wills are published"""
    for n in itertools.count():
        name = f"{n:0100}"
        with joined(port, name, will=wire.Will(f"spBv1.0/g/NDEATH/{name}", b"x")) as client:
            for device in range(100):
                client.publish(f"spBv1.0/g/DDATA/{name}/{device:0100}")
            client.publish(f"spBv1.0/g/NBIRTH/{name}", b"x", qos=1)


def ignored_pubrels(port):
    """PUBRELs without a response: a window more at each reconnect"""
    while True:
        with (joined(port, "forgetful", clean=False, props=PERSISTENT) as client,
              joined(port, "exact") as publisher):
            packets = (packet for packet in iter(client.receive, None)
                       if packet.type != wire.PUBREL)
            client.send(wire.subscribe([("f", 2)], 1))
            next(packets)
            for _ in range(100):
                publisher.publish("f", qos=2)
                client.send(wire.ack(wire.PUBREC, next(packets).packet_id))
            client.send(wire.pingreq())
            next(packets)


INPUTS = [long_topics, many_filters, counted_topics, dropped_messages, refused_clients,
          long_client_ids, full_queues, deleted_messages, ended_groups, sparkplug_entries,
          ignored_pubrels]

# ---- The measurement.


def run_nicely(job, *arguments):
    """The loads share the machine with the pair, and must not take its processors."""
    os.nice(10)
    job(*arguments)


def ask(node, questions):
    for command, arguments in itertools.cycle(questions):
        assert node.ask_rows(command, **arguments) is not None, f"no response to '{command}'"
        time.sleep(0.02)


def long_steps(http_port):
    """Returns the number of steps up to each bound in seconds."""
    with urllib.request.urlopen(f"http://127.0.0.1:{http_port}/metrics", timeout=30) as response:
        family = exposition.parse(response.read().decode()).get("tandemq_core_long_step_seconds")
    return {float(dict(labels)["le"]): count
            for (part, labels), count in (family.samples.items() if family else ())
            if part == "_bucket"}


def longest_step(before, after):
    if not after:
        return "not measured"  # A version without the metric.
    counts = {bound: after[bound] - before[bound] for bound in after}
    total = max(counts.values())
    bound = min(bound for bound, count in counts.items() if count == total)
    over = total - counts[0.01]
    return f"≤ {1000 * bound:g}" + (f" ({over:.0f} over 10)" if over else "")


def measure(pair, http_port, inputs, seconds):
    """Returns the cells of a row."""
    leader = pair.primary
    probe = joined(leader.port, "probe")
    before = after = long_steps(http_port)
    start_mb = most_mb = leader.rss_mb()
    jobs = [(workload, leader.port) for workload in inputs]
    jobs += [(ask, leader, QUESTIONS), (ask, leader, MEASUREMENTS)]
    workers = [multiprocessing.Process(target=run_nicely, args=job, daemon=True) for job in jobs]
    for worker in workers:
        worker.start()
    trace = subprocess.Popen([CTL, f"--socket={leader.directory / 'admin.sock'}", "trace",
                              "topic", "#"], stdout=subprocess.DEVNULL)
    wait_s, end = 0, time.monotonic() + seconds
    try:
        while (begin := time.monotonic()) < end:
            probe.publish("probe", qos=1)
            after, most_mb = long_steps(http_port), max(most_mb, leader.rss_mb())
            wait_s = max(wait_s, time.monotonic() - begin)
            time.sleep(0.05)
        assert trace.poll() is None and all(runner.is_alive() for runner in workers), \
            "a load has failed"
    except (AssertionError, OSError):
        if not pair.standby.leads():
            raise
        wait_s = max(wait_s, time.monotonic() - begin)
    finally:
        for process in (trace, *workers):
            process.kill()
        trace.wait()
    takeover = "YES" if pair.standby.leads() else "no"
    return [longest_step(before, after), f"{1000 * wait_s:.0f}", str(most_mb - start_mb), takeover]


def run(title, inputs, seconds):
    """Prints a row. Returns whether the primary has stayed."""
    ports = {name: free_port() for name in "ab"}
    with tempfile.TemporaryDirectory() as directory:
        pair = Pair(pathlib.Path(directory), *OPTIONS, policy="heartbeat", timing=as_shipped,
                    own=lambda name: [f"--admin.http=127.0.0.1:{ports[name]}"])
        try:
            pair.await_sync()
            cells = measure(pair, ports[pair.primary.name], inputs, seconds)
            if cells[-1] != "no":
                print(pair.text(), file=sys.stderr)
        finally:
            pair.remove()
    print("|", " | ".join([title, *cells]), "|", flush=True)
    return cells[-1] == "no"


def main():
    options = argparse.ArgumentParser(description=__doc__)
    options.add_argument("--each", type=float, default=5, help="seconds of each input; 0: none")
    options.add_argument("--together", type=float, default=60, help="seconds of all; 0: none")
    options.add_argument("--only", choices=[workload.__name__ for workload in INPUTS])
    options = options.parse_args()
    inputs = [workload for workload in INPUTS if options.only in (None, workload.__name__)]
    print("| input | longest step, ms of CPU | longest wait, ms | memory, MB more | takeover |")
    print("| --- | --- | --- | --- | --- |", flush=True)
    runs = [(workload.__doc__, [workload], options.each) for workload in inputs]
    runs.append(("all together", inputs, options.together))
    stayed = [run(*plan) for plan in runs if plan[2] > 0]
    return 0 if all(stayed) else 1


if __name__ == "__main__":
    sys.exit(main())
