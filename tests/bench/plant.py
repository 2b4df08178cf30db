"""The loads that plants have: quiet devices, cold starts, retained topics and long queues, each
beside its target. Used by `run`, with --plant."""

import contextlib
import dataclasses
import pathlib
import statistics
import subprocess
import sys
import time

import peers
from plant_loads import LONG_QUEUE, SLOW_SYNC_MS, Loads, Subject

METHOD = """\
## The loads of a plant: results

Medians of {rounds} rounds, written by `tests/bench/run --plant`. The result is tandemq's value,
divided by the other value if there is one. Lower is better.

"""
DISK_METHOD = """
Bytes that reach the block device, for each node, extrapolated to a day.

"""
HEAD = ["load", "tandemq", "compared with", "result", "target", "verdict", "row"]
DISK_HEAD = ["load", "syncs a second", "payload, GB a day", "written, GB a day"]
GB_A_DAY = 86_400 / 1e9  # For one byte a second.
TOLERANCE = 1.05  # Beside the earlier programs.
CPU, P50 = "broker_cpu_us_per_sent", "puback_p50_us"

NODE, PAIR = Subject("tandemq"), Subject("pair")
MOSQUITTO, FLASHMQ = Subject("mosquitto"), Subject("flashmq")
PEER_NAMES = {MOSQUITTO: "Mosquitto", FLASHMQ: "FlashMQ"}
ROOM = tuple(peers.ROOM)

DEVICES = "plant --qos 1 --size 200 --persistent"
PLANT = f"{DEVICES} --connections 5000 --subscribers 2"
HOME = "plant --connections 20 --retained 10 --rate 20 --size 100 --warmup-ms 1000"
SLOW_DISK = "latency --connections 10 --qos 1 --persistent --sleep"
ONE_BY_ONE = "pairs --connections 1 --qos 1 --persistent --warmup-ms 200"
RETAINED = "fan-in --connections 50 --retained 400 --batch 10 --window 20"
LARGE = "pairs --connections 4 --qos 1 --persistent --size 65536 --window 2"
SATURATED = f"pairs {peers.AT_ONCE} --warmup-ms 300"

# A measurement is a method of Loads, its subject, and its further arguments. Rows that name the
# same measurement share it.
PLANT_NODE = (Loads.counted_traffic, NODE, PLANT)
PLANT_PAIR = (Loads.counted_traffic, PAIR, PLANT)
PLANT_MOSQUITTO = (Loads.traffic, MOSQUITTO, PLANT)
HOME_NODE = (Loads.counted_traffic, NODE, HOME, 4)


def number(value):
    decimals = sum(abs(value) < limit for limit in (100, 10, 0.1))
    return f"{value:,.{decimals}f}"


@dataclasses.dataclass
class Line:
    """A line of the table. Its result is our value, divided by that of `peer` if there is one."""

    what: str
    ours: tuple
    metric: str
    unit: str
    target: float = None  # The highest result that meets it.
    peer: tuple = None
    not_worse: bool = False  # With --before, the target is the result of the earlier programs.
    scale: float = 1  # From the metric to the unit.
    peer_metric: str = None

    def earlier(self):
        method, subject, *arguments = self.ours
        return (method, dataclasses.replace(subject, earlier=True), *arguments)

    def measurements(self, has_before):
        earlier = [self.earlier()] if self.not_worse and has_before else []
        return [self.ours, *earlier, *([self.peer] if self.peer else [])]

    def cells(self, median, has_before):
        ours = median(self.ours, self.metric) * self.scale
        theirs, compared = 1, ""
        if self.peer:
            theirs = median(self.peer, self.peer_metric or self.metric) * self.scale
            compared = f"{PEER_NAMES.get(self.peer[1], 'COPY')} {number(theirs)} {self.unit}"
        limit, target = self.target, "–" if self.target is None else f"≤ {self.target:g}"
        if self.not_worse and has_before:
            before = median(self.earlier(), self.metric) * self.scale / theirs
            limit, target = before * TOLERANCE, f"≤ {number(before)} (before) + 5 %"
        verdict = "–" if limit is None else "met" if ours / theirs <= limit else "**missed**"
        return [self.what, f"{number(ours)} {self.unit}".strip(), compared, number(ours / theirs),
                target, verdict]


def plant_pair(what, target, *options):
    ours = (Loads.counted_traffic, Subject("pair", options), PLANT)
    return Line(f"{what}, CPU a message", ours, CPU, "µs", target, PLANT_MOSQUITTO)


def beside(peer, what, method, subject, arguments, metric, unit, target, **more):
    return Line(what, (method, subject, *arguments), metric, unit, target,
                (method, peer, *arguments), **more)


def saturated(what, kind, arguments):
    """FlashMQ cancels out of the verdict, so one second is enough for it."""
    return [Line(f"saturated, {what}, CPU a message", (Loads.traffic, Subject(kind, ROOM), arguments),
                 CPU, "µs", peer=(Loads.traffic, FLASHMQ, arguments, 1), not_worse=True)]


ROWS = {
    "logins": [beside(MOSQUITTO, "logins after a restart, CPU a login", Loads.logins, NODE, [],
                      "login_us", "µs", 0.5)],
    "syncs": [Line("the plant on one node, syncs a message", PLANT_NODE, "syncs_per_sent", "", 0.12),
              Line("the same, CPU a message", PLANT_NODE, CPU, "µs", peer=PLANT_MOSQUITTO),
              Line("the same, p50 to PUBACK", PLANT_NODE, P50, "ms", peer=PLANT_MOSQUITTO,
                   scale=1e-3)],
    "home": [Line("20 retained QoS 0 messages a second, syncs a message", HOME_NODE,
                  "syncs_per_sent", "", 0.08)],
    "plant-pair": [plant_pair("the plant on a pair", 2.0),
                   Line("the same, p50 to PUBACK", PLANT_PAIR, P50, "ms", 2, scale=1e-3)],
    "plant-window": [plant_pair("the plant on a pair, window of 10 ms", 1.3,
                                "--store.commit_window_ms=10")],
    "plant-threads": [plant_pair("the plant on a pair, `threads.net=6`", 2.3,
                                 "--threads.net=6")],
    "slow-disk": [Line(f"a pair whose syncs take {SLOW_SYNC_MS} ms, p90 to PUBACK",
                       (Loads.slow_traffic, PAIR, SLOW_DISK), "puback_p90_us", "of a sync", 0.1,
                       scale=1e-3 / SLOW_SYNC_MS)],
    "one-by-one": [beside(MOSQUITTO, "a pair, one publisher that waits for each PUBACK, p50",
                          Loads.traffic, PAIR, [ONE_BY_ONE, 1], P50, "µs", 5.5, not_worse=True)],
    "retained": [beside(FLASHMQ, "retained updates, CPU a message", Loads.traffic, NODE, [RETAINED],
                        CPU, "µs", 1.4)],
    "backlog": [beside(MOSQUITTO, "memory for each further queued message", Loads.backlog, NODE, [],
                       "bytes_per_message", "B", 0.05)],
    "start": [Line(f"start with {LONG_QUEUE:,} queued messages", (Loads.start, NODE), "start_s", "s",
                   1)],
    "large": [beside(MOSQUITTO, "64 KB on a pair, CPU a message", Loads.traffic, PAIR, [LARGE], CPU,
                     "µs", 6.5)],
    "bridge": [beside(MOSQUITTO, "a bridge, CPU a message", Loads.bridge, NODE,
                      [f"{DEVICES} --connections 2000"], CPU, "µs", 1.5)],
    "sink": [Line("the sink at 500 a second, CPU a row", (Loads.sink, NODE), "row_us", "µs", 10,
                  (Loads.sink, NODE), peer_metric="copy_us")],
    "qos0": saturated("QoS 0", "tandemq", f"{SATURATED} --batch 20 --window 200"),
    "qos1": saturated("QoS 1", "tandemq", f"{SATURATED} --qos 1"),
    "qos2": saturated("QoS 2", "tandemq", f"{SATURATED} --qos 2"),
    "durable": saturated("durable QoS 1", "tandemq", f"{SATURATED} --qos 1 --persistent"),
    "pair": saturated("durable QoS 1 on a pair", "pair", f"{SATURATED} --qos 1 --persistent"),
    "disk": [],  # The table of WRITES.
}
# (what, measurement, messages a second, bytes of payload)
WRITES = [
    ("the plant on one node", PLANT_NODE, 1000, 200),
    ("the plant on a pair", PLANT_PAIR, 1000, 200),
    ("the plant at 200 messages a second, one node",
     (Loads.counted_traffic, NODE, f"{DEVICES} --connections 1000 --subscribers 2 --rate 200"), 200,
     200),
    ("home, one node", HOME_NODE, 20, 100),
]
# The metrics that are printed after each measurement.
PROGRESS = {"disk_bytes_per_sent", "sent_per_s", "copy_us",
            *(line.metric for lines in ROWS.values() for line in lines)}


def add_options(parser):
    parser.add_argument("--plant", action="store_true",
                        help="only the loads of a plant, beside --mosquitto and --flashmq")
    parser.add_argument("--rows", nargs="+", metavar="ROW", choices=list(ROWS),
                        help="with --plant, only these rows: %(choices)s")
    parser.add_argument("--before", metavar="DIR", type=pathlib.Path,
                        help="with --plant, earlier programs for the rows that must not get worse")


def measure(run, options, measurements):
    """Returns the results of all rounds by measurement, and the measurements that have failed."""
    found, failed = {one: [] for one in measurements}, set()
    with contextlib.ExitStack() as stack:
        loads = Loads(run, options, stack)
        for turn in range(options.rounds):
            for one in measurements[::-1 if turn % 2 else 1]:  # No broker is always the first.
                if one in failed:
                    continue
                method, *arguments = one
                began = time.monotonic()
                try:
                    found[one].append(method(loads, *arguments))
                    result = {name: value for name, value in found[one][-1].items()
                              if name in PROGRESS}
                except (RuntimeError, AssertionError, OSError, subprocess.SubprocessError) as error:
                    failed.add(one)
                    result = f"FAILED: {error}"
                peers.note(f"round {turn + 1}, {time.monotonic() - began:.1f} s, {method.__name__}, "
                           f"{', '.join(map(str, arguments))}: {result}")
    return found, failed


def disk_cells(median, what, measurement, rate, size):
    nodes = 2 if measurement[1].kind == "pair" else 1
    syncs, written = (median(measurement, metric) * rate / nodes
                      for metric in ("syncs_per_sent", "disk_bytes_per_sent"))
    return [what, number(syncs), number(rate * size * GB_A_DAY), number(written * GB_A_DAY)]


def text(run, options):
    """Returns the tables. If a measurement has failed, prints them and exits with 1."""
    names, has_before = options.rows or list(ROWS), bool(options.before)
    lines = [(name, line) for name in names for line in ROWS[name]]
    writes = WRITES if "disk" in names else []
    measurements = list(dict.fromkeys(
        [one for _, line in lines for one in line.measurements(has_before)]
        + [one for _, one, _, _ in writes]))
    if not run.FLASHMQ and any(one[1] == FLASHMQ for one in measurements):
        sys.exit("These rows need --flashmq=PATH. Give it, or choose other rows with --rows.")
    found, failed = measure(run, options, measurements)

    def median(measurement, metric):
        return statistics.median(one[metric] for one in found[measurement])

    result = METHOD.format(rounds=options.rounds)
    if lines:
        result += run.table(HEAD, [
            [line.what, "", "", "", "", "**failed**", name]
            if failed.intersection(line.measurements(has_before))
            else [*line.cells(median, has_before), name] for name, line in lines])
    if writes:
        result += DISK_METHOD + run.table(DISK_HEAD, [
            [write[0], "", "", "**failed**"] if write[1] in failed else disk_cells(median, *write)
            for write in writes])
    if failed:
        print(result)
        sys.exit(1)
    return result
