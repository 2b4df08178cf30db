"""The cost of durability: QoS 1 in memory and on disk, the latency of a commit, startup with many
sessions, and a long backlog with little memory. Used by `run`."""

import json
import os
import statistics
import subprocess
import sys
import tempfile

METHOD = """\
## Cost of durability

On a single node, 100 publishers each send QoS 1 messages to their own subscriber as fast as they
can. Clean sessions are the baseline, because their messages are never stored. The last column shows
how few messages reach RocksDB while the subscribers keep up
(see [Storage](../concepts/durability.md#storage)).

"""
SESSIONS_METHOD = """\
## One million sessions

Each session is offline, and has one subscription and one queued message. Each figure comes from a
single run on all cores. The promotion time runs from `tandemqctl promote` to the first CONNACK.

"""
# (label, arguments of the load, options of the broker)
KINDS = [
    ("Clean sessions", "", []),
    ("`store.sync = never`", "--persistent", ["--store.sync=never"]),
    ("`store.sync = interval:100`", "--persistent", ["--store.sync=interval:100"]),
    ("`store.sync = commit`", "--persistent", ["--store.sync=commit"]),
]
# (messages per socket write, arguments of the load)
LOADS = [("1", "pairs --qos 1"), ("10", "pairs --qos 1 --batch 10")]
SESSIONS = 1_000_000
BACKLOG = 2_000_000
BACKLOG_BUDGET_MB = 1000


def status(run, broker):
    socket = f"{broker.directory.name}/admin.sock"
    done = subprocess.run([str(run.BUILD / "tandemqctl"), f"--socket={socket}", "--json", "status"],
                          capture_output=True, text=True, check=True)
    return json.loads(done.stdout)


def section(run, options):
    stats = {}
    for _ in range(options.rounds):
        for load, arguments in LOADS:
            for kind, more, settings in KINDS:
                print(f"QoS 1, {load} per write, {kind}", file=sys.stderr, flush=True)
                with run.Broker("tandemq", options=settings) as broker:
                    outcome = run.run_load(broker, f"{arguments} {more}", options.seconds)
                    seen = status(run, broker)
                    outcome["rows"] = seen["table_rows"] / seen["received"]["qos1"]
                stats.setdefault((load, kind), []).append(outcome)
    median = lambda key, name: statistics.median(result[name] for result in stats[key])
    rows = []
    for load, _ in LOADS:
        for kind, _, _ in KINDS:
            key = (load, kind)
            cpu = median(key, "broker_cpu_us_per_message")
            first = median((load, KINDS[0][0]), "broker_cpu_us_per_message")
            rows.append([kind, load, f"{cpu:.2f}", f"{cpu / first:.2f}",
                         f"{median(key, 'delivered_per_s'):,.0f}", f"{median(key, 'rows'):.3f}"])
    head = ["Setup", "Messages per socket write", "CPU per message (µs)", "Relative to baseline",
            "Messages per second", "Table rows per message"]
    return METHOD + run.table(head, rows)


def commit(run):
    # Use all processors, because a single message spends most of its time waiting for a wake-up.
    with run.Broker("tandemq", cpus=os.sched_getaffinity(0)) as broker:
        result = run.run_load(broker, f"commit --messages 2000 --dir {broker.directory.name}", 30)
    rows = [[name, f"{result[f'fdatasync_{name}_us']:,.0f}", f"{result[f'puback_{name}_us']:,.0f}"]
            for name in ("p50", "p99")]
    rows.append(["Ratio of the medians (≤ 2)", "", f"{result['p50_ratio']:.2f}"])
    return ("\n## One message at a time, µs\n\n"
            + run.table(["", "Plain write and fdatasync", "PUBLISH to PUBACK"], rows))


def recovery(run, more_rows=()):
    command = [str(run.LOAD), "recovery", "--connections", str(SESSIONS), "--json"]
    done = subprocess.run(command, capture_output=True, text=True, check=True,
                          env={**os.environ, "TMPDIR": tempfile.gettempdir()})
    report = json.loads(done.stdout)
    rows = [["Memory", f"{report['memory_bytes'] / 1e6:,.0f} MB"],
            ["Disk space", f"{report['disk_bytes'] / 1e6:,.0f} MB"],
            ["Time to load the store at startup", f"{report['start_s']:.1f} s"], *more_rows]
    return SESSIONS_METHOD + run.table(["Measurement", "Result"], rows)


def backlog(run):
    options = ["--memory.message_cache_bytes=256M", "--limits.max_queued_messages=1000000",
               "--limits.max_queued_bytes=2G"]
    with run.Broker("tandemq", options=options) as broker:
        result = run.run_load(broker, f"backlog --connections 20 --messages {BACKLOG} --size 1024 "
                              "--qos 1", 600)
    rows = [["Messages published per second", f"{BACKLOG / result['publish_s']:,.0f}"],
            ["Messages delivered per second", f"{BACKLOG / result['fetch_s']:,.0f}"],
            [f"Resident memory while queueing, MB (< {BACKLOG_BUDGET_MB:,})",
             f"{result['rss_queued_max'] / 1e6:,.0f}"],
            [f"Resident memory while draining, MB (< {BACKLOG_BUDGET_MB:,})",
             f"{result['rss_drained_max'] / 1e6:,.0f}"],
            ["Received", f"{result['received']:,.0f}"],
            ["Lost", f"{result['lost']:,.0f}"],
            ["Duplicated or out of order", f"{result['repeated']:,.0f}"]]
    head = [f"{BACKLOG:,} messages of 1 KB for 20 offline sessions, "
            "memory.message_cache_bytes = 256 MB", ""]
    return "\n## A long backlog\n\n" + run.table(head, rows)


def text(run, options):
    return section(run, options) + commit(run) + "\n" + recovery(run) + backlog(run)
