"""The throughput and CPU cost of tandemq-kafka, and how soon it resumes after a takeover. Used by
`run`. The server is the tests' stand-in, or a real Kafka with KAFKA=HOST:PORT."""

import concurrent.futures
import contextlib
import itertools
import pathlib
import random
import statistics
import sys
import time

import confluent_kafka

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

# pylint: disable=wrong-import-position
from cpu import cpu_s  # noqa: E402
from support import kafka as servers  # noqa: E402
from support import wire  # noqa: E402
from support.balanced import SESSION  # noqa: E402
from support.kafka_site import KafkaSite  # noqa: E402
from support.ports import is_listening  # noqa: E402
from support.wait import TIMEOUT_S, wait_until  # noqa: E402

PARTITIONS = 4
BACKLOG = 500_000
RECORDS = 200_000
OPTIONS = ("--auth.trust=sink address 127.0.0.1", "--limits.max_queued_messages=1000000")
FILL = "fill --connections 100 --qos 1 --topic up"
LATENCY = "latency --connections 10 --qos 1 --persistent --sleep"
LATENCY_S = 2
TAKEOVERS = 2  # Per kind and round.
RETRY_PAUSE_S = 0.5  # The program beside the standby tries to connect this often.
SINGLE_MESSAGES = 20  # In each round.
STEADY_S = 2
STEADY_WINDOW = 10
STEADY_STEPS = 4
STEADY_BACKLOG_S = 0.1
SLOW_COMMIT_MS = 100
LATENCY_BUDGET = 1.2  # The p50 while Kafka is down, relative to that without tandemq-kafka.
METHOD = """\
## Kafka

The server in these tests is {server}.
Topics have {partitions} partitions, and publishers use QoS 1. The brokers, the connector
(`tandemq-kafka`) and the load generator share one machine.

"""
RATE_HEAD = ["Messages per second", "Connector's CPU (µs)", "Primary's CPU (µs)",
             "Standby's CPU (µs)", "Stand-in's CPU (µs)"]


class Bench:
    def __init__(self, run, kafka, rounds):
        self.run, self.kafka, self.rounds = run, kafka, rounds

    @contextlib.contextmanager
    def site(self, in_topic=None, **how):
        """Yields a KafkaSite that is not started yet, and its topics. Deletes the records of `out`
        afterwards, because the stand-in has them in memory."""
        topics = self.kafka.topic("out", PARTITIONS), in_topic or self.kafka.topic("in", PARTITIONS)
        with KafkaSite(self.kafka, topics, options=OPTIONS, **how) as site:
            yield site, topics
        self.kafka.delete_topic(topics[0])

    def medians(self, measure, *arguments):
        found = [measure(self, *arguments) for _ in range(self.rounds)]
        return [statistics.median(column) for column in zip(*found)]

    def fill(self, site, count, *arguments):
        """Returns the rate at which the broker has acknowledged `count` messages."""
        load = " ".join([FILL, f"--messages {count}", *arguments])
        return count / self.run.run_load(site.primary, load, 1)["publish_s"]

    def reader(self, topic):
        consumer = self.kafka.consumer({"isolation.level": "read_committed",
                                        "enable.partition.eof": False})
        consumer.list_topics(topic, TIMEOUT_S)
        consumer.assign([confluent_kafka.TopicPartition(topic, index, 0)
                         for index in range(PARTITIONS)])
        return contextlib.closing(consumer)


def carry_out(site, reader, payload):
    """Returns the times at which a message was published, and at which it was read from Kafka."""
    with site.primary.connected() as client:
        began = time.monotonic()
        client.publish("up/probe", payload, 1)
        while (record := reader.poll(TIMEOUT_S)) is not None:
            if record.value() == payload:
                return began, time.monotonic()
    raise RuntimeError(f"no record has arrived:\n{site.text()}")


def carry_in(site, write, payload):
    """Writes a record, and returns the time at which a subscriber has received it."""
    with site.primary.connected(wire.V5, "subscriber", **SESSION) as client:
        write(payload)
        while client.take().payload != payload:
            pass
        return time.monotonic()


def subscribe(site, qos):
    with site.primary.connected(wire.V5, "subscriber", **SESSION) as client:
        client.subscribe(("down/#", qos))
        client.disconnect()


def await_empty(site):
    wait_until(lambda: not site.backlog(), "the end of the backlog", site.text)


def fail(bench, site, leaves_transaction):
    """Kills the primary. Returns the time at which the other node accepts connections."""
    site.pair.await_sync()
    time.sleep(random.uniform(0, RETRY_PAUSE_S))
    if leaves_transaction:
        bench.kafka.hold_responses("produce")
        with site.primary.connected() as client:
            client.publish("up/probe", b"open", 1)
        bench.kafka.await_held(site.text)
        site.active.kill()
        bench.kafka.release()
    successor = site.pair.standby
    site.pair.kill()
    wait_until(lambda: is_listening(successor.port), "the takeover", site.text)
    site.pair.call_primary(successor)
    return time.monotonic()


def takeover_gaps(bench, leaves_transaction):
    """Returns the seconds until a message goes out, and those until a record comes in."""
    gaps, producer, numbers = [], bench.kafka.producer(), itertools.count()
    with (bench.site(policy="heartbeat", direct=not leaves_transaction) as (site, (out, inward)),
          bench.reader(out) as reader, concurrent.futures.ThreadPoolExecutor(1) as pool):
        def write(payload):
            bench.kafka.produce(inward, [(b"probe", payload)], producer)

        def carry_both():
            payload = b"%d" % next(numbers)
            arrival = pool.submit(carry_in, site, write, payload)
            return carry_out(site, reader, payload)[1], arrival.result()

        subscribe(site, 1)
        site.start()
        carry_both()
        for _ in range(TAKEOVERS * bench.rounds):
            site.start()
            began = fail(bench, site, leaves_transaction)
            gaps.append([at - began for at in carry_both()])
            site.pair.standby.launch()
    return zip(*gaps)


def takeover(bench):
    rows = []
    for what, leaves_transaction in (("Primary killed", False),
                                     ("Primary and connector killed during a transaction", True)):
        directions = takeover_gaps(bench, leaves_transaction)
        rows.append([what, *(f"{summary(gaps):.2f}" for gaps in directions
                             for summary in (statistics.median, max))])
    head = ["Fault", "To Kafka, median (s)", "To Kafka, maximum (s)", "From Kafka, median (s)",
            "From Kafka, maximum (s)"]
    return ("The next table shows how soon messages flow again after the new primary opens its "
            "listener.\n\n" + bench.run.table(head, rows))


def measure_latency(bench):
    """Returns p50 and p99 without the program, with Kafka up, and with Kafka away."""
    def measure(topic):  # A topic of its own, because the subscribers' sessions stay.
        stats = bench.run.run_load(site.primary, f"{LATENCY} --topic up/{topic}", LATENCY_S)
        return stats["puback_p50_us"], stats["puback_p99_us"]

    with bench.site() as (site, _):
        without = measure("without")
        site.start()
        up = measure("up")
        bench.kafka.stop()
        away = measure("away")
        bench.kafka.start()
    return *without, *up, *away


def latency(bench):
    found = bench.medians(measure_latency)
    rows = [[what, f"{p50:,.0f}", f"{p99:,.0f}", f"{p50 / found[0]:.2f}", f"{p99 / found[1]:.2f}"]
            for what, p50, p99 in zip(("No connector", "Kafka is up", "Kafka is down"),
                                      found[0::2], found[1::2])]
    head = ["Time to PUBACK on a pair at 1,000 messages/s (µs)", "p50", "p99",
            f"Ratio of p50 (down ≤ {LATENCY_BUDGET})", "Ratio of p99"]
    return bench.run.table(head, rows)


def timed_start(bench, site, count, is_done):
    """Starts the programs and waits for `is_done`. Returns the rate, and the CPU in µs a message of
    the program, the primary, the standby and the stand-in."""
    others = [site.primary.process, site.pair and site.pair.standby.process,
              not servers.REAL and bench.kafka.process]

    def used():
        return [cpu_s(process.pid) if process else 0 for process in others]

    before, began = used(), time.monotonic()
    site.start()
    wait_until(is_done, "all messages", site.text)
    took_s = time.monotonic() - began
    spent = [cpu_s(site.active.process.pid), *(now - then for now, then in zip(used(), before))]
    return count / took_s, *(seconds * 1e6 / count for seconds in spent)


def rate_cells(rate, *cpus_us):
    return [f"{rate:,.0f}", *(f"{us:.1f}" if us else "–" for us in cpus_us)]


def measure_drain(bench, alone, commit_ms):
    with bench.site(alone=alone, direct=not commit_ms) as (site, (out, _)):
        site.start()
        for sink in site.sinks.values():
            sink.await_text("the broker at")  # An earlier SIGTERM would find no handler.
        site.stop()
        bench.fill(site, BACKLOG)
        if commit_ms:
            bench.kafka.delay_commits(commit_ms)
        found = timed_start(bench, site, BACKLOG, lambda: not site.backlog())
        bench.kafka.heal()
        ends = [bench.kafka.offset(out, index, committed=False) for index in range(PARTITIONS)]
        if sum(ends) < BACKLOG:
            raise RuntimeError(f"records are missing:\n{site.text()}")
    return found


def drain(bench):
    cases = (("Single node", True, 0), ("Pair", False, 0),
             (f"Pair, with Kafka commits that take {SLOW_COMMIT_MS} ms", False, SLOW_COMMIT_MS))
    rows = [[what, *rate_cells(*bench.medians(measure_drain, *how))] for what, *how in cases]
    return (f"The connector starts and sends a backlog of {BACKLOG:,} messages to Kafka. "
            "CPU times are per message.\n\n" + bench.run.table(["Setup", *RATE_HEAD], rows))


def measure_in(bench, topic):
    with bench.site(topic, direct=True) as (site, _):
        subscribe(site, 2)
        return timed_start(bench, site, RECORDS, lambda: site.backlog("subscriber") >= RECORDS)


def inbound(bench):
    topic = bench.kafka.topic("in", PARTITIONS)
    bench.kafka.produce(topic, (
        servers.Record(b"%d" % (number % 100), b"x" * 100, partition=number % PARTITIONS)
        for number in range(RECORDS)))
    row = ["Pair", *rate_cells(*bench.medians(measure_in, topic))]
    return (f"The connector starts and reads {RECORDS:,} records from Kafka into the queue of a "
            "persistent session.\n\n" + bench.run.table(["Setup", *RATE_HEAD], [row]))


def commit(bench):
    found_ms = []
    with bench.site(direct=True) as (site, (out, _)), bench.reader(out) as reader:
        site.start()
        carry_out(site, reader, b"first")
        for number in range(SINGLE_MESSAGES * bench.rounds):
            time.sleep(random.uniform(0, 0.1))
            began, read_at = carry_out(site, reader, b"%0100d" % number)
            found_ms.append((read_at - began) * 1000)
    return ("On an idle pair, the time from a PUBLISH until a Kafka consumer receives the "
            "committed record is\n"
            f"{statistics.median(found_ms):.1f} ms at the median, and {max(found_ms):.1f} ms at "
            "most.\n")


def keeps_up(bench, site, rate):
    """Returns whether the publishers reach the rate, and the backlog is short at some moment of the
    last quarter of the trial."""
    backlogs = []
    await_empty(site)
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        late_at = time.monotonic() + 0.75 * STEADY_S
        reached = pool.submit(bench.fill, site, rate * STEADY_S, f"--rate {rate}",
                              f"--window {STEADY_WINDOW}")
        time.sleep(late_at - time.monotonic())
        while not backlogs or not reached.done():
            backlogs.append(site.backlog())
            time.sleep(0.02)
    return reached.result() >= 0.95 * rate and min(backlogs) <= STEADY_BACKLOG_S * rate


def measure_steady(bench):
    """Bisects between 0 and the rate of publishers without a limit."""
    with bench.site(direct=True) as (site, _):
        site.start()
        unlimited = bench.fill(site, BACKLOG // 5, f"--window {STEADY_WINDOW}")
        low, high = 0, min(round(1.25 * unlimited), 1_000_000)  # That short run may have been slow.
        for _ in range(STEADY_STEPS):
            rate = (low + high) // 2
            low, high = (rate, high) if keeps_up(bench, site, rate) else (low, rate)
    return low, high


def steady(bench):
    kept, failed = bench.medians(measure_steady)
    return (f"With 100 publishers that each keep {STEADY_WINDOW} messages in flight, a pair "
            f"forwards {kept:,.0f} messages per\n"
            f"second to Kafka for {STEADY_S} s, with a backlog of at most {STEADY_BACKLOG_S} s. "
            f"The limit lies between that rate and\n{failed:,.0f} messages per second.\n")


PARTS = {"takeover": takeover, "latency": latency, "drain": drain, "in": inbound, "commit": commit,
         "steady": steady}


def add_options(parser):
    parser.add_argument("--kafka", nargs="?", const="all", choices=["all", *PARTS],
                        help="only Kafka in both directions, or one part of that")


def tables(run, options, names):
    servers.KAFKA_SINK = str(run.BUILD / "tandemq-kafka")
    found = []
    with servers.Kafka() as kafka:
        for name in names:
            print(f"Kafka: {name}", file=sys.stderr, flush=True)
            found.append(PARTS[name](Bench(run, kafka, options.rounds)))
    server = ("a real Kafka" if servers.REAL
              else "**not a real Kafka**, but a stand-in written in Python")
    return METHOD.format(server=server, partitions=PARTITIONS) + "\n".join(found)


def section(run, options):
    return tables(run, options, ["steady", "commit", "drain", "in", "takeover"])


def text(run, options):
    return tables(run, options, PARTS if options.kafka == "all" else [options.kafka])
