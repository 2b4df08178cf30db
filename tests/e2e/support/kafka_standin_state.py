"""The topics, transactions and group offsets of the stand-in for Kafka, all in memory."""

import asyncio
import bisect
import collections
import itertools
import re
from time import time_ns

from support import kafka_standin_wire as wire
from support.kafka_standin_wire import Error, Refusal

DEFAULT_CONFIGS = {"cleanup.policy": "delete", "max.message.bytes": "1048588",
                   "message.timestamp.after.max.ms": "3600000"}
TRANSACTION_TIMEOUT_MAX_MS = 900_000
REMEMBERED_BATCHES = 5  # For each producer and partition, to recognize a repeat.

Batch = collections.namedtuple("Batch", "end max_time data")  # `end` follows its last offset.
Aborted = collections.namedtuple("Aborted", "producer_id first marker")
Written = collections.namedtuple("Written", "sequence count offset")


def check(condition, error):
    if not condition:
        raise Refusal(error)


class Partition:
    """Stores batches as they come, and changes only their base offset."""

    def __init__(self):
        self.start = self.end = 0
        self.batches = []
        self.open = {}  # The first offset of each open transaction, by producer id.
        self.aborted = []  # In the order of their markers.
        self.producers = {}  # The epoch and the last Written batches, by producer id.

    def readable_end(self, committed_only):
        """Returns the last stable offset if `committed_only`, and otherwise the high watermark."""
        if committed_only and self.open:
            return max(self.start, min(self.open.values()))
        return self.end

    def write(self, batch):
        """Returns the offset of the batch. A repeat keeps its first offset."""
        header = wire.header_of(batch)
        if header.producer_id < 0:
            return self._append(batch)
        epoch, recent = self.producers.get(header.producer_id, (None, []))
        if epoch is not None:  # An unknown producer may begin with any sequence number.
            check(header.epoch >= epoch, Error.INVALID_PRODUCER_EPOCH)
            recent = recent if header.epoch == epoch else []
            for earlier in recent:
                if (earlier.sequence, earlier.count) == (header.sequence, header.count):
                    return earlier.offset
            expected = recent[-1].sequence + recent[-1].count if recent else 0
            check(header.sequence == expected, Error.OUT_OF_ORDER_SEQUENCE_NUMBER)
        recent = [*recent, Written(header.sequence, header.count, self.end)]
        self.producers[header.producer_id] = header.epoch, recent[-REMEMBERED_BATCHES:]
        if header.attributes & wire.TRANSACTIONAL:
            self.open.setdefault(header.producer_id, self.end)
        return self._append(batch)

    def end_transaction(self, producer_id, epoch, commits):
        marker = self._append(wire.make_marker(producer_id, epoch, commits))
        first = self.open.pop(producer_id, None)
        if first is not None and not commits:
            self.aborted.append(Aborted(producer_id, first, marker))

    def _append(self, batch):
        header, offset = wire.header_of(batch), self.end
        self.end += header.last_delta + 1
        self.batches.append(Batch(self.end, header.max_time, wire.INT64.write(offset) + batch[8:]))
        return offset

    def _index_of(self, offset):
        return bisect.bisect_right(self.batches, offset, key=lambda batch: batch.end)

    def read(self, offset, committed_only, max_bytes, at_least_one):
        """Returns the batches from the one that holds `offset`, and the producer id and the first
        offset of each aborted transaction among them. The client leaves out those records."""
        check(self.start <= offset <= self.end, Error.OFFSET_OUT_OF_RANGE)
        chosen, size = [], 0
        for index in range(self._index_of(offset),
                           self._index_of(self.readable_end(committed_only))):
            size += len(self.batches[index].data)
            if size > max_bytes and (chosen or not at_least_one):
                break
            chosen.append(self.batches[index])
        aborted = []
        if chosen and committed_only:
            index = bisect.bisect_left(self.aborted, offset,
                                       key=lambda transaction: transaction.marker)
            aborted = [(transaction.producer_id, transaction.first)
                       for transaction in self.aborted[index:]
                       if transaction.first < chosen[-1].end]
        return b"".join(batch.data for batch in chosen), aborted

    def find(self, time_ms, committed_only):
        """Returns the time and the offset of the first record or marker that is not older than
        `time_ms`, or -1 for both."""
        end = self.readable_end(committed_only)
        if time_ms in (wire.EARLIEST, wire.LATEST):
            return -1, self.start if time_ms == wire.EARLIEST else end
        found = ((time, offset) for batch in self.batches if batch.max_time >= time_ms
                 for offset, time, _ in wire.records_of(batch.data)
                 if time >= time_ms and self.start <= offset < end)
        return next(found, (-1, -1))

    def delete_before(self, offset):
        check(0 <= offset <= self.end, Error.OFFSET_OUT_OF_RANGE)
        self.start = max(self.start, offset)
        del self.batches[:self._index_of(self.start)]

    def truncate(self, offset):
        """Loses the batches from `offset` on, as an unclean leader election does."""
        del self.batches[self._index_of(offset):]
        self.end, self.producers = offset, {}


class Topic:
    def __init__(self, partitions, configs, replicas):
        self.replicas = replicas  # The ids of the brokers, which are the same for each partition.
        self.partitions = [Partition() for _ in range(partitions)]
        self.configs = configs  # Only those that were stated.
        self.group_offsets = {}  # The offset and its metadata, by group and partition index.

    def config(self, name):
        return self.configs.get(name, DEFAULT_CONFIGS[name])


class Producer:
    """The owner of a transactional id, as the coordinator knows it."""

    def __init__(self, producer_id):
        self.id, self.epoch = producer_id, -1
        self.former_epoch = None  # Set if the producer itself asked for the current epoch.
        self.timeout_ms = 0
        self.places = set()  # The partitions of the open transaction.
        self.timer = None  # Aborts the open transaction.
        self.committed = None  # The outcome of the last transaction of this epoch, if any.


class Cluster:
    """The brokers share this state, and the first one that is up leads and coordinates everything.
    A `place` is a topic's name and the index of a partition. The methods raise Refusal."""

    def __init__(self, size=1):
        self.nodes, self.down = range(1, size + 1), set()  # The ids of brokers.
        self.min_in_sync = 2 if size > 2 else 1
        self.has_zookeeper = False  # Only KRaft places replicas on brokers that are down.
        self.checks_acks = True  # Another server than Kafka might accept any `acks`.
        self.clock_ahead_ms = 0
        self.topics = {}
        self.producers = {}  # By transactional id.
        self.producer_ids = itertools.count(1000)
        self.changed = asyncio.Event()  # Is set and replaced when a Fetch may have a new result.

    def _announce_change(self):
        self.changed.set()
        self.changed = asyncio.Event()

    def live(self, nodes):
        return [node for node in nodes if node not in self.down]

    def topic(self, name):
        check(name in self.topics, Error.UNKNOWN_TOPIC_OR_PARTITION)
        return self.topics[name]

    def has(self, place):
        name, index = place
        return name in self.topics and 0 <= index < len(self.topics[name].partitions)

    def partition(self, place):
        check(self.has(place), Error.UNKNOWN_TOPIC_OR_PARTITION)
        return self.topics[place[0]].partitions[place[1]]

    def create_topic(self, name, partitions, configs, validate_only=False, replicas=1):
        check(re.fullmatch(r"[A-Za-z0-9._-]{1,249}", name) and name not in (".", ".."),
              Error.INVALID_TOPIC)
        check(name not in self.topics, Error.TOPIC_ALREADY_EXISTS)
        check(partitions > 0, Error.INVALID_PARTITIONS)
        usable = self.live(self.nodes) + ([] if self.has_zookeeper else sorted(self.down))
        check(replicas <= len(usable), Error.INVALID_REPLICATION_FACTOR)
        if not validate_only:
            self.topics[name] = Topic(partitions, configs, usable[:replicas])

    def delete_topic(self, name):
        check(self.topics.pop(name, None), Error.UNKNOWN_TOPIC_OR_PARTITION)
        self._announce_change()

    def grow_topic(self, name, total):
        partitions = self.topic(name).partitions
        check(total > len(partitions), Error.INVALID_PARTITIONS)
        partitions += [Partition() for _ in range(total - len(partitions))]

    def write(self, place, batch, transactional_id):
        """Returns the offset of the batch."""
        partition, topic = self.partition(place), self.topic(place[0])
        header = wire.header_of(batch)
        check(len(batch) <= int(topic.config("max.message.bytes")), Error.MESSAGE_TOO_LARGE)
        check(len(self.live(topic.replicas)) >= min(self.min_in_sync, len(topic.replicas)),
              Error.NOT_ENOUGH_REPLICAS)
        lead_ms = header.max_time - time_ns() // 10**6 - self.clock_ahead_ms
        check(lead_ms <= int(topic.config("message.timestamp.after.max.ms")),
              Error.INVALID_TIMESTAMP)
        if "compact" in topic.config("cleanup.policy"):
            check(None not in (key for _, _, key in wire.records_of(batch)), Error.INVALID_RECORD)
        if header.attributes & wire.TRANSACTIONAL:
            producer = self._producer(transactional_id, header.producer_id, header.epoch)
            check(place in producer.places, Error.INVALID_TXN_STATE)
        offset = partition.write(batch)
        self._announce_change()
        return offset

    def init_producer(self, transactional_id, timeout_ms, own_epoch):
        """Returns a producer id and a new epoch, which fences the former owner. A producer that
        recovers from an error states `own_epoch`; a new one has -1."""
        if transactional_id is None:
            return next(self.producer_ids), 0
        check(0 < timeout_ms <= TRANSACTION_TIMEOUT_MAX_MS, Error.INVALID_TRANSACTION_TIMEOUT)
        if transactional_id not in self.producers:
            self.producers[transactional_id] = Producer(next(self.producer_ids))
        producer = self.producers[transactional_id]
        if own_epoch == producer.former_epoch:  # The request is a repeat.
            return producer.id, producer.epoch
        check(own_epoch in (-1, producer.epoch), Error.INVALID_PRODUCER_EPOCH)
        if producer.places:
            self._fence(producer)
            raise Refusal(Error.CONCURRENT_TRANSACTIONS)  # Kafka also makes the client ask again.
        producer.former_epoch = None if own_epoch == -1 else own_epoch
        producer.epoch += 1
        producer.timeout_ms, producer.committed = timeout_ms, None
        return producer.id, producer.epoch

    def add_to_transaction(self, transactional_id, producer_id, epoch, places):
        producer = self._producer(transactional_id, producer_id, epoch)
        if not producer.places:
            producer.timer = asyncio.get_running_loop().call_later(
                producer.timeout_ms / 1000, self._fence, producer)
        producer.places.update(places)

    def end_transaction(self, transactional_id, producer_id, epoch, commits):
        producer = self._producer(transactional_id, producer_id, epoch)
        if producer.places:
            self._end(producer, commits)
        check(producer.committed == commits, Error.INVALID_TXN_STATE)  # A repeat succeeds.

    def _producer(self, transactional_id, producer_id, epoch):
        producer = self.producers.get(transactional_id)
        check(producer and producer.id == producer_id, Error.INVALID_PRODUCER_ID_MAPPING)
        check(producer.epoch == epoch, Error.INVALID_PRODUCER_EPOCH)
        return producer

    def _fence(self, producer):
        producer.epoch += 1
        producer.former_epoch = None
        self._end(producer, commits=False)

    def _end(self, producer, commits):
        producer.timer.cancel()
        for place in filter(self.has, producer.places):
            self.partition(place).end_transaction(producer.id, producer.epoch, commits)
        producer.places, producer.committed = set(), commits
        self._announce_change()
