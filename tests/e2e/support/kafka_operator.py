"""A broker with tandemq-kafka beside it, as its operator sees it, and fixtures that start one."""

import pytest

from support.kafka import Kafka, KafkaSink
from support.monitoring import ANY_PORT, metrics, value
from support.wait import wait_until

CLIENT_ID = "$sink/kafka"


def findings(broker, kind):
    """Returns the texts of the open problems of this kind, one on each line."""
    return "\n".join(row["finding"] for row in broker.ask_rows("problems") or []
                     if row.get("kind") == kind and not row["resolved"])


def values(records):
    return [record.value for record in records]


def numbered(count, first=0):
    return [b"%d" % number for number in range(first, first + count)]


class Site:
    """`name` is the pair's name in Kafka, and `id` its transactional id, group and position topic.
    The broker needs the option ANY_PORT."""

    def __init__(self, broker, sink, name):
        self.broker, self.sink, self.name = broker, sink, name
        self.id = f"tandemq.{name}.kafka"
        self.refused_topic = f"{self.id}.refused"

    def text(self):
        return f"{self.sink.text()}\n--- broker\n{self.broker.text()[-3000:]}"

    def until(self, condition, what, **timeout):
        return wait_until(condition, what, self.text, **timeout)

    def edit(self, old, new):
        """Replaces a part of kafka.conf."""
        text = self.sink.conf.read_text()
        assert old in text, text
        self.sink.conf.write_text(text.replace(old, new))

    def restart(self):
        self.sink.stop()
        self.sink.start()

    # Out

    def filters(self):
        return {row["filter"] for row in self.broker.ask_rows("subscriptions list")
                if row.get("client") == CLIENT_ID}

    def await_subscription(self):
        self.until(self.filters, "the subscription")

    def publish(self, topic, *payloads, **options):
        with self.broker.connected() as client:
            for payload in payloads:
                assert client.publish(topic, payload, 1, **options).reason < 0x80

    def queued(self):
        session = self.broker.ask("clients show", client=CLIENT_ID)
        return session["inflight"] + session["queued"]

    def exported(self, topic, count):
        """Waits until the queue is empty and the topic has at least `count` committed records, and
        returns all of them."""
        self.until(lambda: self.queued() == 0, "an empty queue")
        return self.sink.kafka.await_records(topic, count, self.text)

    # In

    def reader(self, topic_filter, **options):
        client = self.broker.connected(**options)
        assert client.subscribe((topic_filter, 2)).codes == [2]
        return client

    def await_position(self, topic, partition=0):
        """Waits until the stored position is at the end of the partition."""
        end = self.sink.kafka.offset(topic, partition)

        def is_at_end():
            stored = self.broker.ask("retained get", topic=f"{CLIENT_ID}/{topic}/{partition}")
            return stored and int(stored["payload"].split()[1]) == end

        self.until(is_at_end, f"the position {end} in partition {partition}")

    def expect(self, reader, *payloads):
        """Takes the next messages, which must have these payloads, and returns them."""
        try:
            return [reader.take(payload) for payload in payloads]
        except (AssertionError, TimeoutError) as error:
            raise AssertionError(f"{error}\n{self.text()}") from error

    # Problems

    def problems(self):
        """Returns the kinds of the open problems of sinks."""
        return {row["kind"] for row in self.broker.ask_rows("problems")
                if "sink" in row.get("kind", "") and not row["resolved"]}

    def metric(self, name, **labels):
        return value(metrics(self.broker), name, **labels)

    def await_problem(self, kind, *texts, **timeout):
        """Waits until `problems` has all texts for this kind, and the metric counts it."""
        def is_shown():
            found = findings(self.broker, kind)
            return found and all(text in found for text in texts)

        self.until(is_shown, f"{kind} with {texts}", **timeout)
        self.until(lambda: self.metric("tandemq_problems", kind=kind) == 1, f"the metric of {kind}")

    def await_resolved(self, *kinds):
        self.until(lambda: not self.problems() & set(kinds), f"the end of {kinds}")
        self.until(lambda: not any(self.metric("tandemq_problems", kind=kind) for kind in kinds),
                   f"the metrics of {kinds} to be 0")

    def await_seen(self, kind, count):
        """Waits until the metric has counted this many events, and fails if there are more."""
        def seen():
            return self.metric("tandemq_problems_seen_total", kind=kind)

        self.until(lambda: seen() >= count, f"{count} times {kind}")
        assert seen() == count, self.text()


@pytest.fixture(scope="module")
def kafka_server():
    with Kafka() as cluster:
        yield cluster


@pytest.fixture
def kafka(kafka_server):
    """A Kafka without faults that the tests of a module share. Give them an xdist_group."""
    yield kafka_server
    kafka_server.heal()


@pytest.fixture
def kafka_site(kafka, daemon, tmp_path):
    """A function that starts a Site. `lines` go into kafka.conf, and `options` to a new broker,
    unless `broker` names one. `how` is for KafkaSink."""
    sinks = []

    def start(*lines, options=(), broker=None, name=None, server=kafka, **how):
        broker, name = broker or daemon(ANY_PORT, *options), name or server.unique("site")
        sinks.append(KafkaSink(tmp_path / f"sink-{len(sinks)}", broker.port, server,
                               f"site = {name}", *lines, **how))
        return Site(broker, sinks[-1], name)

    yield start
    try:
        for sink in sinks:
            if sink.process and sink.process.returncode is None:  # The test has not ended it.
                sink.stop()
    finally:
        for sink in filter(KafkaSink.is_alive, sinks):
            sink.kill()
