"""How fast messages get into PostgreSQL: those that have waited in the broker, while the sink was
away. Used by `run`."""

import pathlib
import statistics
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

# pylint: disable=wrong-import-position
from support import wire  # noqa: E402
from support.client import Client  # noqa: E402
from support.daemon import Daemon  # noqa: E402
from support.postgres import Postgres, Sink  # noqa: E402
from support.wait import wait_until  # noqa: E402
from tls import cpu_us  # noqa: E402

MESSAGES = 200_000
TOPICS = 100
WINDOW = 1_000
PAYLOADS = {"a number": b"21.5",
            "JSON of 100 bytes": b'{"temperature": 21.5, "humidity": 0.43, "unit": "C", "note": "%s"}' % (
                b"x" * 33),
            "JSON that ends in a zero byte": b'{"temperature": 21.5}\0'}
METHOD = """\
## Messages to PostgreSQL

Messages of QoS 1 that have waited in the broker, until all are in the table. Broker, sink and Debian's
PostgreSQL with its default settings share the machine, so the database gets what the others leave. CPU is that of all
threads and processes.

"""


def fill(port, payload):
    with Client(port) as client:
        client.connect()
        for start in range(0, MESSAGES, WINDOW):
            client.send(b"".join(wire.publish(f"hall/{n % TOPICS}/sensor", payload, 1, n % WINDOW + 1)
                                 for n in range(start, start + WINDOW)))
            for _ in range(WINDOW):
                client.expect(wire.PUBACK, reason=0)


def measure(postgres, payload):
    """Rows a second; CPU of broker and sink, µs a row; bytes of table and indexes, a row."""
    postgres.sql("DROP TABLE IF EXISTS mqtt")
    one = Daemon(["--limits.max_queued_messages=1000000", "--auth.trust=sink address 127.0.0.1"])
    try:
        with tempfile.TemporaryDirectory(prefix="bench-") as folder:
            sink = Sink(pathlib.Path(folder), one.port, postgres)
            sink.await_text("Connected to the broker")
            sink.stop()
            fill(one.port, payload)
            broker_us, began = cpu_us(one.process.pid), time.monotonic()
            sink.start()
            wait_until(lambda: postgres.count() == MESSAGES, "the rows", sink.text)
            took_s = time.monotonic() - began
            figures = (MESSAGES / took_s, (cpu_us(one.process.pid) - broker_us) / MESSAGES,
                       cpu_us(sink.process.pid) / MESSAGES)
            sink.stop()
        one.stop()
    finally:
        one.remove()
    return (*figures, int(postgres.sql("SELECT pg_total_relation_size('mqtt')")[0][0]) / MESSAGES)


def text(run, rounds):
    rows = []
    postgres = Postgres()
    try:
        for name, payload in PAYLOADS.items():
            print(f"PostgreSQL: {name}", file=sys.stderr, flush=True)
            found = [measure(postgres, payload) for _ in range(rounds)]
            rate, broker, sink, size = (statistics.median(one) for one in zip(*found))
            rows.append([name, f"{rate:,.0f}", f"{broker:.1f}", f"{sink:.1f}", f"{size:.0f}"])
    finally:
        postgres.remove()
    head = ["payload", "rows a second", "broker, µs a row", "sink, µs a row", "bytes a row, with indexes"]
    return METHOD + run.table(head, rows)
