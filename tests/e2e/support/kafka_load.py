"""Numbered QoS 2 messages between several pairs and Kafka, in both directions, and the verdict on
them. All pairs write to one topic, and all pairs read another one."""

import asyncio
import collections
import contextlib

import confluent_kafka

from support.crash_clients import Publisher, Subscriber
from support.crash_ledger import Ledger, Reader, Receipts
from support.crash_load import POLL_S, VERSIONS, Load
from support.kafka import READ_AT_ONCE, Record
from support.kafka_site import KafkaSite
from support.wait import TIMEOUT_S

PARTITIONS = 3  # In each of the two topics.
TOPICS_EACH = 3  # For each publisher.
LATE_S = (0.0, 0.005)  # The subscribers of a pair, and how late each acknowledges at most.
WRITES = ("plain", "commit", "commit", "abort")
WRITE_PAUSE_S = 0.03
ABORTED = b"0:aborted"  # The ledger has no message 0, so a subscriber that gets this fails.

Arrival = collections.namedtuple("Arrival", "topic payload")


class Verdict(collections.namedtuple("Verdict", "messages lost doubled out_of_order")):
    """The counts of one direction. A message counts once for each reader that is owed it."""

    def is_clean(self):
        return not (self.lost or self.doubled or self.out_of_order)

    def __str__(self):
        return (f"{self.messages:,} messages, {self.lost:,} lost, {self.doubled:,} doubled, "
                f"{self.out_of_order:,} out of order")


class CountingLedger(Ledger):
    """Counts the flaws at which a Ledger fails."""

    def __init__(self):
        super().__init__()
        self.out_of_order = collections.Counter()  # By reader's name.

    def receive(self, reader, message, again):
        receipts = reader.receipts.setdefault(message.topic.name, Receipts())
        if again:  # The subscriber still holds the packet id, so it does not use the message twice.
            return
        is_first = not receipts.of(message.number)
        self.out_of_order[reader.name] += is_first and message.number < receipts.last
        receipts.add(message.number)

    def verdict(self, readers, topics, is_final):
        """Until the verdict `is_final`, only a gap before a received message is a loss."""
        messages = lost = doubled = 0
        for reader in readers:
            for topic in topics:
                receipts = reader.receipts.get(topic.name, Receipts())
                owed = len(topic.messages) if is_final else receipts.last
                distinct = len(receipts.counts) - receipts.counts.count(0)
                messages += owed
                lost += owed - distinct
                doubled += distinct - receipts.counts.count(1)
        return Verdict(messages, lost, doubled,
                       sum(self.out_of_order[reader.name] for reader in readers))


class KafkaLoad(Load):
    """Each pair has publishers with `rate` messages a second in all, and persistent subscribers. A
    write to Kafka has up to `burst` records for each partition. Use it in a `with` block."""

    host = "127.0.0.1"
    publishers_each = 2

    def __init__(self, kafka, seed, rate, burst=4):
        self.kafka, self.burst = kafka, burst
        self.topics = kafka.topic("out", PARTITIONS), kafka.topic("in", PARTITIONS)
        self.sites, self.homes = [], {}  # The site of each client.
        self.writes = collections.Counter()  # The finished ones, by kind.
        self.writing = False
        self._stack = contextlib.ExitStack()
        super().__init__(self, seed, rate)

    def __enter__(self):
        return self

    def __exit__(self, *failure):
        return self._stack.__exit__(*failure)

    def make_clients(self, rate):
        self.rate, self.ledger = rate, CountingLedger()
        self.publishers, self.subscribers, self.out_topics = [], [], []
        # A partition has one key, so the numbers of a topic are the order of that partition.
        self.in_topics = [self.ledger.add_topic(f"down/{index}", 2) for index in range(PARTITIONS)]
        self.consumer = Reader("Kafka", 2, ("up/#",), True)

    def add_site(self, *lines, **how):
        """Starts a KafkaSite, and creates its clients."""
        site = self._stack.enter_context(KafkaSite(self.kafka, self.topics, *lines, **how))
        self.sites.append(site)
        site.start()
        for _ in range(self.publishers_each):
            number = len(self.publishers)
            topics = [self.ledger.add_topic(f"up/{number}/{n}", 2) for n in range(TOPICS_EACH)]
            self.out_topics += topics
            self.publishers.append(Publisher(self, f"publisher-{number}", VERSIONS[number % 2],
                                             topics, self.rate / self.publishers_each))
            self.homes[self.publishers[-1]] = site
        for version, late_s in zip(VERSIONS, LATE_S):
            name = f"subscriber-{len(self.subscribers)}"
            reader = self.ledger.add_reader(name, 2, ("down/#",), True)
            self.subscribers.append(Subscriber(self, reader, version, late_s))
            self.homes[self.subscribers[-1]] = site
        return site

    def port_of(self, peer):
        return self.homes[peer].pair.port

    async def dial(self, peer):
        await asyncio.get_running_loop().create_connection(lambda: peer, self.host,
                                                           self.port_of(peer))

    def is_alive(self):
        return all(site.pair.is_alive() for site in self.sites)

    def text(self):
        return "\n".join(site.text() for site in self.sites)

    # Kafka's clients

    def start_task(self, work):
        self.tasks.append(asyncio.ensure_future(work))
        self.tasks[-1].add_done_callback(self._ended)

    async def _consume(self):
        consumer = self.kafka.consumer({"isolation.level": "read_committed",
                                        "enable.partition.eof": False, "fetch.wait.max.ms": 100})
        partition_of = {}
        with contextlib.closing(consumer):
            consumer.list_topics(self.topics[0], TIMEOUT_S)
            consumer.assign([confluent_kafka.TopicPartition(self.topics[0], index, 0)
                             for index in range(PARTITIONS)])
            while True:
                for record in consumer.consume(READ_AT_ONCE, 0):
                    assert not record.error(), record.error()
                    message = self.ledger.find(Arrival(record.key().decode(), record.value()))
                    first = partition_of.setdefault(message.topic, record.partition())
                    assert first == record.partition(), f"{message} has changed the partition"
                    self.ledger.receive(self.consumer, message, again=False)
                await asyncio.sleep(POLL_S)

    async def _keep_writing(self):
        while not self.resting:
            await self._write(self.rng.choice(WRITES), self.rng.randint(1, self.burst))
            await asyncio.sleep(self.rng.random() * WRITE_PAUSE_S)
        self.writing = False

    async def _write(self, kind, count):
        """Writes `count` records to each partition."""
        records = [Record(b"%d" % index,
                          ABORTED if kind == "abort" else topic.next_message().payload(),
                          partition=index)
                   for index, topic in enumerate(self.in_topics) for _ in range(count)]
        await asyncio.to_thread(self._produce, kind, records)
        self.writes[kind] += 1

    def _produce(self, kind, records):
        if kind == "plain":
            self.kafka.produce(self.topics[1], records, self._plain)
            return
        writer = self._transactional
        writer.begin_transaction()
        self.kafka.produce(self.topics[1], records, writer)
        (writer.commit_transaction if kind == "commit" else writer.abort_transaction)(TIMEOUT_S)

    # The course of a run

    def run(self, harm):
        """Runs the coroutine function `harm` under load. Returns the Verdicts of out and in."""
        async def course():
            await self.begin()
            await harm(self)
            await self.settle()

        self._plain = self.kafka.producer()
        self._transactional = self.kafka.producer(self.kafka.unique("writer"))
        try:
            asyncio.run(course())
        finally:
            print(self.summary())
        return self.verdicts(is_final=True)

    async def begin(self):
        self.start_task(self._consume())
        await super().begin()
        for kind in dict.fromkeys(WRITES):  # Even the shortest run has each kind.
            await self._write(kind, 1)
        self.writing = True
        self.start_task(self._keep_writing())
        await self.flow()

    def _directions(self):
        return ([self.consumer], self.out_topics), (self.ledger.readers, self.in_topics)

    async def _await_numbers(self, ahead):
        """Waits until each reader has, in each topic, the message that is `ahead` of the newest."""
        wanted = [(reader, topic.name, len(topic.messages) + ahead)
                  for readers, topics in self._directions()
                  for reader in readers for topic in topics]

        def missing():
            return [f"{reader.name} has {has} of {number} in {name}"
                    for reader, name, number in wanted
                    if (has := reader.receipts.get(name, Receipts()).last) < number]

        try:
            await self.until(lambda: not missing(), "messages in both directions")
        except AssertionError as failure:
            raise AssertionError(f"{missing()}\n{failure}") from None

    async def flow(self):
        """Waits until each reader has, in each topic, a message that is newer than this call."""
        await self._await_numbers(ahead=1)

    async def settle(self):
        """Ends the traffic. A message that comes twice does so before the last one of its topic,
        which is sent when the programs have acknowledged all others."""
        self.resting = True
        await self._until_idle()
        await self.until(lambda: not self.writing and not any(map(KafkaSite.backlog, self.sites)),
                         "the programs to acknowledge everything")
        for publisher in self.publishers:
            publisher.waiting += publisher.topics
        await self._write("plain", 1)
        await self._until_idle()
        await self._await_numbers(ahead=0)
        await self._end()

    def verdicts(self, is_final=False):
        return [self.ledger.verdict(*direction, is_final) for direction in self._directions()]

    def story(self, text):
        return f"seed {self.seed}, {self.age_s():.1f} s: {text}"

    def summary(self):
        out, inward = self.verdicts(is_final=self.over)
        return (f"seed {self.seed}, {self.kills} faults in {self.age_s():.0f} s\nout: {out}\n"
                f"in:  {inward}, at {len(self.subscribers)} subscribers together; "
                f"{self.writes['abort']:,} of {self.writes.total():,} writes were aborted")
