"""The section of the benchmarks page about a whole fleet at once. Each figure comes from a script
of its own, which also runs in `make long`. Used by `page`."""

import pathlib
import re
import subprocess
import sys

from peers import note

METHOD = """\
## A whole fleet at once

These tests run on all cores. For the broadcasts, the pair has `replication.mode = flushed` and two
network threads.

- **Slow devices** need 2.5 s for their part of a TLS handshake. After the failover, tandemq's time
  is compared with that of a Mosquitto that has just started.
- A **broadcast** is one of 62 QoS 1 messages for offline sessions. A step holds up the heartbeats.
- The **workers** have a Receive Maximum of 10. One needs 1 ms for a job, and the other 1 s.

"""
MEDIANS = r"medians: (\S+ s) and (\S+ s), ratio (\S+)"
LONGEST_STEP = r"longest step: (at most \S+ ms)"


def figures(run):
    """Returns the rows of each command. A row is a label, a pattern and three cells."""
    slow = ("slow_devices", f"--mosquitto={run.MOSQUITTO}")
    beside_mosquitto = (MEDIANS, "{0}", "Mosquitto {1}", "{2}")
    return {
        slow: [("2,000 slow devices connect", *beside_mosquitto)],
        (*slow, "--failover"): [("5,000 slow devices return after a failover", *beside_mosquitto)],
        ("broadcasts", f"--flashmq={run.FLASHMQ}"): [
            ("Broadcast to 30,000 sessions, pair: CPU per receiver",
             r"(?s)receiver: (\S+ µs).*FlashMQ: (\S+) .*ratios (\S+)",
             "{0}", "FlashMQ {1} µs", "{2}"),
            ("The same: longest step of either node", LONGEST_STEP, "{0}", "–", "–")],
        ("broadcasts", "--sessions=100000"): [
            ("The same with 100,000 sessions", LONGEST_STEP, "{0}", "–", "–")],
        ("broadcasts", "--sessions=1000000"): [
            ("The same with 1,000,000 sessions", LONGEST_STEP, "{0}", "–", "–")],
        ("start",): [
            ("Startup with 2,000,000 queued messages",
             r"medians: ratio (\S+), first CONNACK after (\S+ s)", "{1}",
             "CPU time to accept them", "{0}")],
        ("new_user",): [
            ("Adding a user to 100,000, pair: CPU",
             r"default settings, add one user: (\S+ ms) and (\S+ ms), ratio (\S+)", "{1}",
             "Adding one to 1,000: {0}", "{2}")],
        ("work_queue",): [("Two workers share 2,000 jobs", r"median: (\S+ s)", "{0}", "–", "–")],
    }


def rows_of(command, rows, rounds):
    script = pathlib.Path(__file__).with_name(f"{command[0]}.py")
    # The exit code says only whether the budget was kept.
    output = subprocess.run([sys.executable, script, *command[1:], f"--rounds={rounds}"],
                            stdout=subprocess.PIPE, text=True, check=False).stdout
    note(output)
    if not all(re.search(pattern, output) for _, pattern, *_ in rows):
        raise RuntimeError(f"`{' '.join(command)}` ended without a result; see its output above")
    return [[label, *(cell.format(*re.search(pattern, output).groups()) for cell in cells)]
            for label, pattern, *cells in rows]


def section(run, options):
    rows = [row for command, wanted in figures(run).items()
            for row in rows_of(command, wanted, options.rounds)]
    return METHOD + run.table(["Measurement", "tandemq", "Compared with", "Ratio"], rows)
