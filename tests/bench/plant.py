"""Typical loads of a plant: quiet devices, cold starts, retained topics and long queues. Used by
`run`. With --plant it prints each result with its target; the page shows some without targets."""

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
## Results and targets

Each figure is the median of {rounds} rounds. The result is tandemq's figure, divided by the other
figure if there is one. Lower is better.

"""
PLANT_METHOD = """\
## A typical plant

In the *plant load*, 5,000 devices publish 200-byte QoS 1 messages at random times, 1,000 messages
per second in total. Each device has its own connection and topic, and two persistent sessions
subscribe to all topics. In the bridge test, a single node forwards the messages of 2,000 such
devices to a remote Mosquitto, whose CPU time is not counted. The *secured load* has 1,000 devices
with TLS 1.3, a user each, and access rules with patterns.

The CPU time of a pair is the **sum of both nodes**. Most of the latency comes from the commit
window, which collects messages in order to save disk flushes
(see [Durability](../concepts/durability.md)).

"""
DISK_METHOD = """
## Disk writes

The table shows the bytes that reach the block device of each node, extrapolated from a few seconds
to a day. They depend on the file system: without a journal, ext4 also writes the inode with each
flush, which adds about 60% once the log recycles its segments. In the *home load*, 20 clients
update 200 retained topics at QoS 0, 20 times per second in total.
[Tuning](../guides/tuning.md#small-devices) explains how to estimate and reduce flash wear.

"""
SATURATION_METHOD = """\
## Saturation

In these tests the clients send as fast as the broker allows. The CPU time of a pair is the sum of
both nodes.

- **Unbatched:** 100 publishers each send to their own subscriber, one message at a time.
- **Batched:** the same clients send 10 messages per socket write and keep 20 in flight. At QoS 0
  they send 20 per write and keep 200 in flight.
- **Retained updates:** 50 publishers update 20,000 retained topics at QoS 0, for one subscriber.
- **64 KB payloads:** 4 publishers send QoS 1 messages to 4 persistent sessions.
- **One publisher:** a single client sends QoS 1 messages to a persistent session, one at a time.

"""
MEMORY_METHOD = """\
## Memory, startup and logins

All of these tests use a single node. Memory is the growth of the resident set, which excludes the
kernel's socket buffers.

- **Queued messages** accumulate for one offline client, with `memory.message_cache_bytes = 1M`.
  Memory is read after the allocator has returned its free pages.
- **Startup** is the time from process start to the first CONNACK, after a clean shutdown and with
  the store in the page cache.
- **Logins:** 50 users log in again after the broker has been killed and restarted. Mosquitto checks
  PBKDF2 hashes with 1,000 iterations, the default of version 2.1. A reboot clears tandemq's login
  cache. Each user's first login then costs far more than in Mosquitto, unless the password was
  created by `tandemqctl passwd generate`.

"""
HEAD = ["Measurement", "tandemq", "Compared with", "Result", "Target", "Verdict",
        "Relative to --before", "Row"]
PAGE_HEAD = ["Measurement", "tandemq", "Other broker", "Ratio"]
DISK_HEAD = ["Load", "Flushes per second", "Payload (GB per day)", "Written (GB per day)"]
GB_A_DAY = 86_400 / 1e9  # For one byte a second.
ROUNDS = 5  # The targets are for medians of five.
TOLERANCE = 1.05  # Beside the earlier programs.
CPU, P50 = "broker_cpu_us_per_sent", "puback_p50_us"

NODE, PAIR = Subject("tandemq"), Subject("pair")
FLUSHED = Subject("pair", ("--replication.mode=flushed",))
MOSQUITTO, FLASHMQ = Subject("mosquitto"), Subject("flashmq")
PEER_NAMES = {MOSQUITTO: "Mosquitto", FLASHMQ: "FlashMQ"}
ROOM = tuple(peers.ROOM)

# The warm-up outlasts the second in which the timeline stores the connects of all devices.
DEVICES = "plant --qos 1 --size 200 --persistent --warmup-ms 1500"
PLANT = f"{DEVICES} --connections 5000 --subscribers 2"
HOME = "plant --connections 20 --retained 10 --rate 20 --size 100 --warmup-ms 1000"
SLOW_DISK = "latency --connections 10 --qos 1 --persistent --sleep"
ONE_BY_ONE = "pairs --connections 1 --qos 1 --persistent --warmup-ms 200"
RETAINED = "fan-in --connections 50 --retained 400 --batch 10 --window 20"
LARGE = "pairs --connections 4 --qos 1 --persistent --size 65536 --window 2"
UNBATCHED = "pairs --qos 1 --persistent --warmup-ms 300"
IDLE_CONNECTIONS = 19_000
SATURATED = f"pairs {peers.AT_ONCE} --warmup-ms 300"

# A measurement is a method of Loads, its subject, and its further arguments. Rows that name the
# same measurement share it.
PLANT_NODE = (Loads.counted_traffic, NODE, PLANT)
PLANT_PAIR = (Loads.counted_traffic, PAIR, PLANT)
PLANT_FLUSHED = (Loads.counted_traffic, FLUSHED, PLANT)
# With small segments, the log wraps during the warm-up. The default size would take ten minutes.
PLANT_WRAPPED = (Loads.counted_traffic, Subject("tandemq", ("--store.log_keep_bytes=1M",)),
                 f"{PLANT} --warmup-ms 18000", 6)
PLANT_MOSQUITTO = (Loads.traffic, MOSQUITTO, PLANT)
HOME_NODE = (Loads.counted_traffic, NODE, HOME, 4)


def quiet_pair(rate):
    seconds = {1: 20, 10: 8, 100: 4}[rate]
    return (Loads.counted_traffic, FLUSHED,
            f"{DEVICES} --connections 1000 --subscribers 2 --rate {rate}", seconds)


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
    has_earlier: bool = True  # Whether --before applies to the measurement.
    scale: float = 1  # From the metric to the unit.
    peer_metric: str = None

    def earlier(self):
        method, subject, *arguments = self.ours
        return (method, dataclasses.replace(subject, earlier=True), *arguments)

    def measurements(self, has_before):
        earlier = [self.earlier()] if self.has_earlier and has_before else []
        return [self.ours, *earlier, *([self.peer] if self.peer else [])]

    def cells(self, median, has_before):
        ours = median(self.ours, self.metric) * self.scale
        theirs, compared = 1, ""
        if self.peer:
            theirs = median(self.peer, self.peer_metric or self.metric) * self.scale
            compared = f"{PEER_NAMES.get(self.peer[1], 'COPY')} {number(theirs)} {self.unit}"
        target = "–" if self.target is None else f"≤ {self.target:g}"
        verdict = ("–" if self.target is None else "met" if ours / theirs <= self.target
                   else "**missed**")
        change = "–"
        if self.has_earlier and has_before:
            factor = ours / (median(self.earlier(), self.metric) * self.scale)
            change = number(factor) if factor <= TOLERANCE else f"**{number(factor)}**"
        return [self.what, f"{number(ours)} {self.unit}".strip(), compared, number(ours / theirs),
                target, verdict, change]

    def page_cells(self, median):
        what, ours, compared, result, *_ = self.cells(median, False)
        return [what, ours, compared, result] if self.peer else [what, ours, "–", "–"]


def plant_cpu(what, subject, target=None):
    return Line(f"Plant load, {what}: CPU per message", (Loads.counted_traffic, subject, PLANT),
                CPU, "µs", target, PLANT_MOSQUITTO)


def plant_latency(what, ours, **more):
    return Line(f"Plant load, {what}: median time to PUBACK", ours, P50, "ms", scale=1e-3, **more)


def beside(peer, what, method, subject, arguments, metric, unit, target, **more):
    return Line(what, (method, subject, *arguments), metric, unit, target,
                (method, peer, *arguments), **more)


def saturated(what, kind, arguments, target=None):
    return [beside(FLASHMQ, f"Batched {what}: CPU per message", Loads.traffic, Subject(kind, ROOM),
                   [f"{SATURATED} {arguments}"], CPU, "µs", target)]


ROWS = {
    "logins": [beside(MOSQUITTO, "CPU per login after a restart", Loads.logins, NODE, [],
                      "login_us", "µs", 0.5)],
    "syncs": [Line("Plant load, single node: flushes per message", PLANT_NODE, "syncs_per_sent", "",
                   0.12)],
    "wear": [Line("Plant load, single node: bytes at the disk", PLANT_WRAPPED,
                  "disk_bytes_per_sent", "× the payload", 3, scale=1 / 200)],
    "quiet-wear": [Line("10 messages per second, pair with `flushed`: bytes at both disks",
                        quiet_pair(10), "disk_bytes_per_sent", "B per message")],
    "home": [Line("Home load: flushes per message", HOME_NODE, "syncs_per_sent", "", 0.08)],
    "plant-node": [plant_cpu("single node", NODE),
                   plant_latency("single node", PLANT_NODE, peer=PLANT_MOSQUITTO)],
    "plant-flushed": [plant_cpu("pair with `flushed`", FLUSHED, 1.2),
                      plant_latency("pair with `flushed`", PLANT_FLUSHED, peer=PLANT_MOSQUITTO)],
    "plant-pair": [plant_cpu("pair with `written`", PAIR, 2.0),
                   plant_latency("pair with `written`", PLANT_PAIR, peer=PLANT_MOSQUITTO)],
    "plant-secured": [beside(MOSQUITTO, "Secured load, pair with `written`: CPU per message",
                             Loads.secured_traffic, PAIR,
                             [f"{DEVICES} --subscribers 2"], CPU, "µs", 1.4)],
    "idle-pair": [Line("Idle pair: CPU of each node", (Loads.idle, FLUSHED), "idle_percent",
                       "% of a core")],
    "plant-latency": [plant_latency("pair", PLANT_PAIR, target=2)],
    "plant-window": [plant_cpu("pair with a 10 ms commit window",
                               Subject("pair", ("--store.commit_window_ms=10",)), 1.3)],
    "plant-threads": [plant_cpu("pair with 6 network threads",
                                Subject("pair", ("--threads.net=6",)), 2.3)],
    "slow-disk": [Line(f"Pair with {SLOW_SYNC_MS} ms flushes: p90 of the time to PUBACK",
                       (Loads.slow_traffic, PAIR, SLOW_DISK), "puback_p90_us", "of a flush", 0.1,
                       scale=1e-3 / SLOW_SYNC_MS)],
    "one-by-one": [beside(MOSQUITTO, "One publisher, pair: median time to PUBACK", Loads.traffic,
                          PAIR, [ONE_BY_ONE, 1], P50, "µs", 5.5)],
    "retained": [beside(FLASHMQ, "Retained updates, single node: CPU per message", Loads.traffic,
                        NODE, [RETAINED], CPU, "µs", 1.4)],
    "idle": [beside(MOSQUITTO, f"Memory per idle connection, with {IDLE_CONNECTIONS:,} connections",
                    Loads.traffic, NODE, [f"idle --connections {IDLE_CONNECTIONS}"],
                    "rss_bytes_per_connection", "B", 0.18)],
    "backlog": [beside(MOSQUITTO, "Memory per additional queued message", Loads.backlog, NODE, [],
                       "bytes_per_message", "B", 0.05)],
    "start": [Line(f"Startup with {LONG_QUEUE:,} queued messages", (Loads.start, NODE), "start_s",
                   "s", 1)],
    "large": [beside(MOSQUITTO, "64 KB payloads, pair: CPU per message", Loads.traffic, PAIR,
                     [LARGE], CPU, "µs", 5.5)],
    "bridge": [beside(MOSQUITTO, "Bridge, single node: CPU per message", Loads.bridge, NODE,
                      [f"{DEVICES} --connections 2000"], CPU, "µs", 1.5)],
    "sink": [Line("PostgreSQL sink at 500 messages per second: CPU per row", (Loads.sink, NODE),
                  "row_us", "µs", 10, (Loads.sink, NODE), peer_metric="copy_us", has_earlier=False)],
    "unbatched": [beside(MOSQUITTO, "Unbatched QoS 1, persistent, single node: CPU per message",
                         Loads.traffic, NODE, [UNBATCHED], CPU, "µs", None)],
    "qos0": saturated("QoS 0, single node", "tandemq", "--batch 20 --window 200"),
    "qos1": saturated("QoS 1, single node", "tandemq", "--qos 1"),
    "qos2": saturated("QoS 2, single node", "tandemq", "--qos 2"),
    "durable": saturated("QoS 1, persistent, single node", "tandemq", "--qos 1 --persistent"),
    "pair": saturated("QoS 1, persistent, pair", "pair", "--qos 1 --persistent", 1.0),
    "disk": [],  # The table of WRITES.
}
# (label, measurement, messages per second, bytes of payload)
WRITES = [
    ("Plant load, single node", PLANT_NODE, 1000, 200),
    ("The same once the log recycles its segments", PLANT_WRAPPED, 1000, 200),
    ("Plant load, pair with `written`", PLANT_PAIR, 1000, 200),
    ("Plant load, pair with `flushed`", PLANT_FLUSHED, 1000, 200),
    *((f"The same at {rate} per second", quiet_pair(rate), rate, 200) for rate in (100, 10, 1)),
    ("One fifth of the plant load, single node",
     (Loads.counted_traffic, NODE, f"{DEVICES} --connections 1000 --subscribers 2 --rate 200"), 200,
     200),
    ("Home load, single node", HOME_NODE, 20, 100),
]
# The metrics that are printed after each measurement.
PROGRESS = {"disk_bytes_per_sent", "sent_per_s", "copy_us",
            *(line.metric for lines in ROWS.values() for line in lines)}


def add_options(parser):
    parser.add_argument("--plant", action="store_true",
                        help="only the loads of a plant, against --mosquitto and --flashmq")
    parser.add_argument("--rows", nargs="+", metavar="ROW", choices=list(ROWS),
                        help="with --plant, only these rows: %(choices)s")
    parser.add_argument("--before", metavar="DIR", type=pathlib.Path,
                        help="with --plant or --all, earlier programs to compare these rows with")


def measure(run, options, measurements):
    """Returns the results of all rounds by measurement, and the measurements that have failed."""
    found, failed = {measurement: [] for measurement in measurements}, set()
    with contextlib.ExitStack() as stack:
        loads = Loads(run, options, stack)
        for turn in range(options.plant_rounds):
            for planned in measurements[::-1 if turn % 2 else 1]:  # No broker is always the first.
                if planned in failed:
                    continue
                method, *arguments = planned
                began = time.monotonic()
                try:
                    found[planned].append(method(loads, *arguments))
                    result = {name: value for name, value in found[planned][-1].items()
                              if name in PROGRESS}
                except (RuntimeError, AssertionError, OSError, subprocess.SubprocessError) as error:
                    failed.add(planned)
                    result = f"FAILED: {error}"
                peers.note(f"round {turn + 1}, {time.monotonic() - began:.1f} s, {method.__name__}, "
                           f"{', '.join(map(str, arguments))}: {result}")
    return found, failed


def disk_cells(median, what, measurement, rate, size):
    nodes = 2 if measurement[1].kind == "pair" else 1
    syncs, written = (median(measurement, metric) * rate / nodes
                      for metric in ("syncs_per_sent", "disk_bytes_per_sent"))
    return [what, number(syncs), number(rate * size * GB_A_DAY), number(written * GB_A_DAY)]


def measurements_of(lines, writes, has_before=False):
    return list(dict.fromkeys([measurement for line in lines
                               for measurement in line.measurements(has_before)]
                              + [written for _, written, _, _ in writes]))


def medians_of(found):
    return lambda measurement, metric: statistics.median(figures[metric]
                                                         for figures in found[measurement])


def targets_table(run, names, median, failed, has_before):
    return run.table(HEAD, [
        [line.what, "", "", "", "", "**failed**", "", name]
        if failed.intersection(line.measurements(has_before))
        else [*line.cells(median, has_before), name] for name in names for line in ROWS[name]])


def page_tables(run, options, names, writes=()):
    """Returns the tables of the page for these rows, and prints the rows with their targets.
    Raises RuntimeError if a figure of the page cannot be measured."""
    lines, has_before = [line for name in names for line in ROWS[name]], bool(options.before)
    found, failed = measure(run, options, measurements_of(lines, writes, has_before))
    median = medians_of(found)
    peers.note(targets_table(run, names, median, failed, has_before))
    if failed.intersection(measurements_of(lines, writes)):
        raise RuntimeError(f"{len(failed)} measurements have failed; see FAILED above")
    result = run.table(PAGE_HEAD, [line.page_cells(median) for line in lines])
    if writes:
        result += DISK_METHOD + run.table(DISK_HEAD,
                                          [disk_cells(median, *write) for write in writes])
    return result


def plant_section(run, options):
    names = ["plant-node", "plant-flushed", "plant-pair", "plant-window", "plant-secured", "bridge",
             "idle-pair"]
    return PLANT_METHOD + page_tables(run, options, names, WRITES)


def saturation_section(run, options):
    names = ["unbatched", "qos0", "qos1", "qos2", "durable", "pair", "retained", "large",
             "one-by-one"]
    return SATURATION_METHOD + page_tables(run, options, names)


def memory_section(run, options):
    return MEMORY_METHOD + page_tables(run, options, ["idle", "backlog", "start", "logins"])


def text(run, options):
    """Returns the tables. If a measurement has failed, prints them and exits with 1."""
    names, has_before = options.rows or list(ROWS), bool(options.before)
    lines = [line for name in names for line in ROWS[name]]
    writes = WRITES if "disk" in names else []
    measurements = measurements_of(lines, writes, has_before)
    if not run.FLASHMQ and any(measurement[1] == FLASHMQ for measurement in measurements):
        sys.exit("These rows need --flashmq=PATH. Give it, or choose other rows with --rows.")
    found, failed = measure(run, options, measurements)
    median = medians_of(found)
    result = METHOD.format(rounds=options.plant_rounds)
    if lines:
        result += targets_table(run, names, median, failed, has_before)
    if writes:
        result += DISK_METHOD + run.table(DISK_HEAD, [
            [write[0], "", "", "**failed**"] if write[1] in failed else disk_cells(median, *write)
            for write in writes])
    if failed:
        print(result)
        sys.exit(1)
    return result
