"""How fast a backlog gets into PostgreSQL, and what a steady flow costs. Used by `run`."""

import contextlib
import pathlib
import random
import statistics
import subprocess
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

# pylint: disable=wrong-import-position
from cpu import cpu_us  # noqa: E402
from support import wire  # noqa: E402
from support.client import Client  # noqa: E402
from support.daemon import Daemon  # noqa: E402
from support.postgres import Postgres, Sink  # noqa: E402
from support.wait import wait_until  # noqa: E402

MESSAGES = 200_000
TOPICS = 100
WINDOW = 1_000
PAYLOADS = {
    "A number": b"21.5",
    "100 bytes of JSON":
        b'{"temperature": 21.5, "humidity": 0.43, "unit": "C", "note": "%s"}' % (b"x" * 33),
}
INVALID_PAYLOADS = {"JSON that ends in a zero byte": b'{"temperature": 21.5}\0'}
METHOD = f"""\
## PostgreSQL

The sink writes a backlog of {MESSAGES:,} QoS 1 messages to a table. The broker, the sink and
PostgreSQL, with its default settings, share all cores. Each figure comes from a single run.

"""
STEADY_RATE, STEADY_S = 500, 6
STEADY_METHOD = f"""
In the next test, {STEADY_RATE} messages of 200 bytes arrive per second, at random times. The CPU
time of the sink and PostgreSQL is compared with that of one `COPY` of {MESSAGES:,} such rows.

"""


def fill(port, payload):
    with Client(port) as client:
        client.connect()
        for start in range(0, MESSAGES, WINDOW):
            client.send(b"".join(wire.publish(f"hall/{n % TOPICS}/sensor", payload, 1, n % WINDOW + 1)
                                 for n in range(start, start + WINDOW)))
            for _ in range(WINDOW):
                client.expect(wire.PUBACK, reason=0)


@contextlib.contextmanager
def running_sink(postgres):
    """Yields a broker and its sink, which has a new table."""
    postgres.sql("DROP TABLE IF EXISTS mqtt")
    broker = Daemon(["--limits.max_queued_messages=1000000", "--auth.trust=sink address 127.0.0.1"])
    try:
        with tempfile.TemporaryDirectory(prefix="bench-") as directory:
            sink = Sink(pathlib.Path(directory), broker.port, postgres)
            try:
                sink.await_text("Connected to the broker")
                yield broker, sink
            finally:
                sink.stop()
        broker.stop()
    finally:
        broker.remove()


def measure(postgres, payload):
    """Rows a second; CPU of broker and sink, µs a row; bytes of table and indexes, a row."""
    with running_sink(postgres) as (broker, sink):
        sink.stop()
        fill(broker.port, payload)
        broker_us, began = cpu_us(broker.process.pid), time.monotonic()
        sink.start()
        wait_until(lambda: postgres.count() == MESSAGES, "the rows", sink.text)
        took_s = time.monotonic() - began
        stats = (MESSAGES / took_s, (cpu_us(broker.process.pid) - broker_us) / MESSAGES,
                   cpu_us(sink.process.pid) / MESSAGES)
    return (*stats, int(postgres.sql("SELECT pg_total_relation_size('mqtt')")[0][0]) / MESSAGES)


def cpu_during(pids, work):
    before = [cpu_us(pid) for pid in pids]
    work()
    return sum(cpu_us(pid) - us for pid, us in zip(pids, before))


def copy_us(postgres):
    """Returns the CPU of PostgreSQL for a row of one COPY."""
    with subprocess.Popen(postgres.psql(), stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          text=True) as psql:
        def ask(statement):
            print(f"{statement}; SELECT 1;", file=psql.stdin, flush=True)
            assert psql.stdout.readline() == "1\n"

        ask("COPY (SELECT time + n * interval '1 minute', topic, value, json, payload, cluster, id"
            f" FROM mqtt, generate_series(1, 200) n ORDER BY 1 LIMIT {MESSAGES})"
            " TO PROGRAM 'cat > rows'")
        return cpu_during(postgres.pids(), lambda: ask(
            "COPY mqtt (time, topic, value, json, payload, cluster, id) FROM 'rows'")) / MESSAGES


def measure_steady(postgres, seconds=STEADY_S):
    """Returns the rows in a transaction, the CPU for a row in µs, and the same for COPY."""
    count = STEADY_RATE * seconds
    with running_sink(postgres) as (broker, sink), Client(broker.port) as client:
        def publish():
            began = time.monotonic()
            for number, at in enumerate(sorted(random.uniform(0, seconds) for _ in range(count))):
                time.sleep(max(0, began + at - time.monotonic()))
                client.publish(f"hall/{number % TOPICS}/sensor", b"x" * 200, 1)
            wait_until(lambda: not broker.ask("clients show",
                                              client="$sink/postgresql")["inflight"],
                       "the last rows", sink.text)

        client.connect()
        sink.await_text("The database accepts rows")
        sink_us = cpu_during([sink.process.pid, *postgres.pids()], publish) / count
    assert postgres.count() == count
    [[transactions]] = postgres.sql("SELECT count(DISTINCT xmin::text) FROM mqtt")
    return count / int(transactions), sink_us, copy_us(postgres)


def steady_table(run, postgres, rounds):
    found = [measure_steady(postgres) for _ in range(rounds)]
    rows, sink, copy = (statistics.median(column) for column in zip(*found))
    ratio = statistics.median(figures[1] / figures[2] for figures in found)
    head = ["Rows per transaction", "CPU per row (µs)", "COPY per row (µs)", "Ratio", "Target"]
    return run.table(head, [[f"{rows:.1f}", f"{sink:.0f}", f"{copy:.1f}", f"{ratio:.1f}", "10"]])


def backlog_table(run, postgres, payloads):
    rows = []
    for name, payload in payloads.items():
        print(f"PostgreSQL: {name}", file=sys.stderr, flush=True)
        rate, broker, sink, size = measure(postgres, payload)
        rows.append([name, f"{rate:,.0f}", f"{broker:.1f}", f"{sink:.1f}", f"{size:.0f}"])
    head = ["Payload", "Rows per second", "Broker's CPU per row (µs)", "Sink's CPU per row (µs)",
            "Bytes per row, with indexes"]
    return METHOD + run.table(head, rows)


@contextlib.contextmanager
def database():
    postgres = Postgres()
    try:
        yield postgres
    finally:
        postgres.remove()


def section(run, _):
    with database() as postgres:
        return backlog_table(run, postgres, PAYLOADS)


def text(run, options):
    with database() as postgres:
        return (backlog_table(run, postgres, PAYLOADS | INVALID_PAYLOADS)
                + STEADY_METHOD + steady_table(run, postgres, options.rounds))
