"""Kafka for a test, and tandemq-kafka beside a broker. The server is the stand-in of
kafka_standin.py, or the real one that the variable KAFKA names as HOST:PORT."""

import collections
import io
import itertools
import json
import logging
import os
import pathlib
import secrets
import socket
import subprocess
import sys
import tempfile
import threading

import confluent_kafka
import pytest

from support import kafka_standin_wire as wire
from support.certificates import Authority
from support.kafka_standin_session import USER
from support.kafka_standin_wire import Error
from support.paths import DAEMON, SUPPORT
from support.ports import free_port
from support.sink_process import SinkProcess
from support.wait import TIMEOUT_S, wait_until

KAFKA_SINK = str(pathlib.Path(DAEMON).with_name("tandemq-kafka"))
REAL = os.environ.get("KAFKA")
TIMEOUT_MS = TIMEOUT_S * 1000
TOPIC_RIGHTS = ("describe", "read", "write", "create", "describe_configs")
READ_AT_ONCE = 10_000

# The key and the value are bytes or None, the headers a list of (str, bytes), and the timestamp is
# in milliseconds since 1970.
Record = collections.namedtuple("Record", "key value headers timestamp partition offset",
                                defaults=(None, None, [], 0, 0, None))


def require_standin(feature):
    """Skips the test if the server is a real one."""
    if REAL:
        pytest.skip(f"needs the stand-in for {feature}, but KAFKA is set")


def call(address, name, *fields):
    """Sends one request of wire.APIS to (host, port), and returns the fields of the response."""
    api = wire.APIS[name]
    request = (wire.REQUEST_HEADER.write((api.key, api.versions[0], 1, "tests")) +
               api.request.write(fields))
    with socket.create_connection(address, TIMEOUT_S) as link, link.makefile("rb") as stream:
        link.sendall(wire.BYTES.write(request))
        return api.response.read(io.BytesIO(wire.BYTES.read(stream)[4:]))


def _record(item):
    return Record(*item) if isinstance(item, tuple) else Record(value=item)


class Kafka:
    """Programs under test connect to `address` with `settings`, and only they meet the faults. The
    methods that read, write and administer bypass TLS, the login and all faults, even stop().

    `tls` and `password` (SASL PLAIN) need the stand-in. Call close(), or use a `with` block."""

    def __init__(self, tls=False, password=None):
        if tls or password:
            require_standin("TLS and logins")
        self.directory = tempfile.TemporaryDirectory(prefix="tandemq-kafka-")
        self.log = pathlib.Path(self.directory.name, "standin.log")
        self.log.touch()
        self.token, self.numbers = secrets.token_hex(4), itertools.count(1)
        self.process, self.lock = None, threading.Lock()
        self.settings = {}  # For librdkafka.
        self.address = self.direct = REAL
        if not REAL:
            self.direct = f"127.0.0.1:{free_port()}"
            self._launch(f"--direct={self.direct}", *self._secure(tls, password))
        else:
            (host, port), *others = self._metadata([])[0].values()
            if not others and host in ("127.0.0.1", "localhost"):
                self._launch(f"--relay={host}:{port}")

    def _secure(self, tls, password):
        """Fills `settings`, and returns the matching options of the stand-in."""
        options = []
        if tls:
            authority = Authority(pathlib.Path(self.directory.name, "authority"))
            certificate = authority.issue("kafka")
            options += ["--tls", certificate.cert, certificate.key]
            self.settings |= {"security.protocol": "ssl", "ssl.ca.location": str(authority.pem)}
        if password:
            options.append(f"--password={password}")
            self.settings |= {"security.protocol": "sasl_ssl" if tls else "sasl_plaintext",
                              "sasl.mechanism": "PLAIN", "sasl.username": USER,
                              "sasl.password": password}
        return options

    def _launch(self, *options):
        self.address = f"127.0.0.1:{free_port()}"
        ours, theirs = socket.socketpair()
        with ours, theirs, self.log.open("ab") as log:
            self.process = subprocess.Popen(
                [sys.executable, "-m", "support.kafka_standin", self.address,
                 f"--control={theirs.fileno()}", *options],
                cwd=SUPPORT.parent, pass_fds=[theirs.fileno()], stdout=log, stderr=log)
            ours.settimeout(TIMEOUT_S)
            self.control = ours.makefile("rw")
        self.stats()  # The response comes when the ports are open.

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def close(self):
        """Deletes the topics that have a unique() name in theirs. Fails if the stand-in has met a
        request that it does not understand."""
        if self.process:
            self.process.kill()
            self.process.wait()
            self.control.close()
        errors = self.text()
        self.directory.cleanup()
        if REAL and (ours := [name for name in self.topics() if self.token in name]):
            self._administer("delete_topics", ours, TIMEOUT_MS)
        assert not errors, errors

    def text(self):
        """Returns the error output of the stand-in."""
        return self.log.read_text(errors="replace")[-4000:]

    def unique(self, stem):
        """Returns a name that no other test has, for a topic, a group or a cluster.id."""
        return f"{stem}-{self.token}-{next(self.numbers)}"

    # Topics and offsets

    def _metadata(self, names=None):
        """Returns the address of each broker by its id, the controller's id, and for each topic
        the leader's id by partition."""
        host, port = self.direct.rsplit(":", 1)
        _, brokers, _, controller, topics = call((host, int(port)), "metadata", names, False)
        return ({node: (host, port) for node, host, port, _ in brokers}, controller,
                {name: {index: leader for _, index, leader, *_ in partitions}
                 for error, name, _, partitions in topics if not error})

    def _call_controller(self, request, *fields):
        brokers, controller, _ = self._metadata([])
        return call(brokers[controller], request, *fields)

    def _administer(self, request, *fields):
        _, results = self._call_controller(request, *fields)
        assert not any(error for _, error, *_ in results), results

    def leader(self, topic, partition=0):
        """Returns the address of the partition's leader, for call()."""
        brokers, _, topics = self._metadata([topic])
        return brokers.get(topics.get(topic, {}).get(partition))

    def coordinator(self, name, is_transactional_id=False):
        """Returns the address of the coordinator of a group or a transactional id, for call()."""
        def find():  # A new server creates its internal topics first.
            _, error, _, _, *address = self._call_controller("find_coordinator", name,
                                                             is_transactional_id)
            return not error and tuple(address)

        return wait_until(find, f"the coordinator of {name}")

    def topics(self):
        """Returns the number of partitions of each topic."""
        return {name: len(leaders) for name, leaders in self._metadata()[2].items()}

    def topic(self, stem="plant", partitions=1, configs=None, replicas=1):
        """Creates a topic with a unique name, and returns that name."""
        name = self.unique(stem)
        self.create_topic(name, partitions, configs, replicas)
        return name

    def create_topic(self, name, partitions=1, configs=None, replicas=1):
        stated = [(key, str(value)) for key, value in (configs or {}).items()]
        self._administer("create_topics", [(name, partitions, replicas, [], stated)], TIMEOUT_MS,
                         False)
        self._await_partitions(name, partitions)

    def add_partitions(self, topic, total):
        self._administer("create_partitions", [(topic, total, None)], TIMEOUT_MS, False)
        self._await_partitions(topic, total)

    def _await_partitions(self, topic, count):
        wait_until(lambda: all(self.offset(topic, index) is not None for index in range(count)),
                   f"the partitions of {topic}")

    def delete_topic(self, name):
        """Returns when the name is free, which is later than Kafka's response."""
        def is_free():
            _, [(_, error, _)] = self._call_controller("create_topics", [(name, 1, 1, [], [])],
                                                       TIMEOUT_MS, True)  # Only validates.
            return not error and name not in self.topics()

        self._administer("delete_topics", [name], TIMEOUT_MS)
        wait_until(is_free, f"the deletion of {name}")

    def delete_records(self, topic, before, partition=0):
        _, results = call(self.leader(topic, partition), "delete_records",
                          {(topic, partition): (before,)}, TIMEOUT_MS)
        assert results == {(topic, partition): (before, Error.NONE)}

    def configs(self, topic):
        """Returns the configs of a topic as texts, with the defaults."""
        _, [(error, *_, rows)] = call(self.leader(topic), "describe_configs",
                                      [(wire.TOPIC_RESOURCE, topic, None)], False)
        assert not error
        return {key: value for key, value, *_ in rows}

    def offset(self, topic, partition=0, time_ms=wire.LATEST, committed=True):
        """Returns the end of a partition, or the first offset that is not older than `time_ms` (-1
        if there is none). Returns None if there is no such partition."""
        if not (leader := self.leader(topic, partition)):
            return None
        _, results = call(leader, "list_offsets", -1, committed, {(topic, partition): (time_ms,)})
        error, _, offset = results[topic, partition]
        return None if error else offset

    def group_offsets(self, group, topic):
        """Returns the committed offset of each partition that has one."""
        places = {(topic, index): () for index in range(self.topics().get(topic, 0))}

        def fetch():  # A new coordinator refuses while it loads.
            _, results, error = call(self.coordinator(group), "offset_fetch", group, places)
            return not error and [results]

        [results] = wait_until(fetch, f"the offsets of {group}")
        return {index: offset for (_, index), (offset, *_) in results.items() if offset >= 0}

    # Records

    def client_settings(self, direct=True):
        """Returns settings for a client of confluent_kafka. It meets the faults unless `direct`."""
        where = {"bootstrap.servers": self.direct if direct else self.address}
        return where | ({} if direct else self.settings) | {
            "logger": logging.getLogger("librdkafka"), "socket.nagle.disable": True,
            "reconnect.backoff.ms": 10, "reconnect.backoff.max.ms": 100}

    def producer(self, transactional_id=None, settings=None, direct=True):
        """Returns an idempotent confluent_kafka.Producer. With an id, it has fenced the former
        owner and is ready for begin_transaction()."""
        own = {"enable.idempotence": True, "linger.ms": 1, "retry.backoff.ms": 10,
               "queue.buffering.max.messages": 10**7}
        if transactional_id:
            self.coordinator(transactional_id, is_transactional_id=True)
            own["transactional.id"] = transactional_id
        producer = confluent_kafka.Producer(self.client_settings(direct) | own | (settings or {}))
        producer.list_topics(timeout=TIMEOUT_S)  # Connects, which saves waiting for timers.
        if transactional_id:
            producer.init_transactions(TIMEOUT_S)
        return producer

    def produce(self, topic, records, producer=None):
        """Writes values, pairs of a key and a value, or Records, and waits until they are stored.
        The partition is 0 unless a Record names another."""
        if producer is None:  # A Producer with an empty queue is false.
            producer = self.producer(settings={"enable.idempotence": False})
        errors = []
        for record in map(_record, records):
            producer.produce(topic, record.value, record.key, record.partition,
                             lambda error, _: errors.append(error), timestamp=record.timestamp,
                             headers=record.headers)
        assert producer.flush(TIMEOUT_S) == 0
        assert not any(errors), next(filter(None, errors))

    def transact(self, topic, records, commit=True, producer=None):
        """Writes records as produce() does, in one transaction. Returns when its markers are in
        the topic, which Kafka does not wait for."""
        if producer is None:  # A Producer with an empty queue is false.
            producer = self.producer(self.unique("writer"))
        records = list(map(_record, records))
        producer.begin_transaction()
        self.produce(topic, records, producer)
        ends = {index: self.offset(topic, index, committed=False)
                for index in {record.partition for record in records}}
        (producer.commit_transaction if commit else producer.abort_transaction)(TIMEOUT_S)
        wait_until(lambda: all(self.offset(topic, index, committed=False) > end
                               for index, end in ends.items()), "the markers")

    def consumer(self, settings=None, direct=True):
        """Returns a confluent_kafka.Consumer that reports the end of a partition and an offset
        that is out of range. The caller closes it."""
        return confluent_kafka.Consumer(self.client_settings(direct) | {
            "group.id": self.unique("reader"), "enable.auto.commit": False,
            "enable.partition.eof": True, "auto.offset.reset": "error", "fetch.wait.max.ms": 10,
            "queued.min.messages": 10**7, "queued.max.messages.kbytes": 2**20, "check.crcs": True,
            **(settings or {})})

    def records(self, topic, committed=True, start=None):
        """Returns the Records up to the current end, by partition and offset, or none if the topic
        is missing. `start` maps partitions to the offset from which they are read."""
        ranges = {}
        for index in range(self.topics().get(topic, 0)):
            first = max(self.offset(topic, index, wire.EARLIEST) or 0, (start or {}).get(index, 0))
            if first < (end := self.offset(topic, index, committed=committed) or 0):
                ranges[index] = first, end
        return self._read(topic, ranges, committed) if ranges else []

    def _read(self, topic, ranges, committed):
        found, unfinished = {index: [] for index in ranges}, set(ranges)
        consumer = self.consumer(
            {"isolation.level": "read_committed" if committed else "read_uncommitted"})

        def read_all():
            while unfinished and (message := consumer.poll(0.1)) is not None:
                for fetched in (message, *consumer.consume(READ_AT_ONCE, 0)):
                    error, index = fetched.error(), fetched.partition()
                    assert not error or error.code() == error._PARTITION_EOF, error
                    if fetched.offset() >= ranges[index][1]:
                        unfinished.discard(index)
                    elif not error:
                        found[index].append(Record(fetched.key(), fetched.value(),
                                                   fetched.headers() or [], fetched.timestamp()[1],
                                                   index, fetched.offset()))
            return not unfinished

        try:
            consumer.list_topics(topic, TIMEOUT_S)
            consumer.assign([confluent_kafka.TopicPartition(topic, index, first)
                             for index, (first, _) in ranges.items()])
            wait_until(read_all, f"the end of {topic}", self.text)
        finally:
            consumer.close()
        return list(itertools.chain(*found.values()))

    def await_records(self, topic, count, log=lambda: ""):
        """Waits for at least `count` committed records, and returns all as records() does."""
        found, start = [], {}

        def has_enough():
            for record in self.records(topic, start=start):
                found.append(record)
                start[record.partition] = record.offset + 1
            return len(found) >= count

        wait_until(has_enough, f"{count} records in {topic}", lambda: f"{len(found)} came\n{log()}")
        return sorted(found, key=lambda record: record.partition)

    # Faults of the connection. They also work with a real server that has one broker on this
    # machine, through a relay. A `request` is a name in wire.APIS, such as "end_txn" or "produce".

    def _command(self, *words):
        if not self.process:
            pytest.skip("needs the stand-in for faults, or a single broker on this machine")
        with self.lock:
            print(json.dumps(words), file=self.control, flush=True)
            line = self.control.readline()
        assert line, self.text()
        return json.loads(line)

    def stats(self):
        """Returns a Counter of the requests to `address` by name, of the responses that were
        "lost", and of those that are "held"."""
        return collections.Counter(self._command("stats"))

    def stop(self):
        """Resets all connections and refuses new ones. The state stays; transactions time out."""
        self._command("stop")

    def start(self):
        self._command("start")

    def freeze(self):
        """Accepts connections, but executes no request and sends no response."""
        self._command("freeze")

    def thaw(self):
        self._command("thaw")

    def lose_response(self, request, count=1):
        """Executes the next `count` such requests, and closes the connection instead of responding.
        An EndTxn that Kafka refuses does not count, here or in hold_responses()."""
        self._command("lose", request, count)

    def hold_responses(self, request, count=None):
        """Executes the next `count` such requests, or all, and responds only after release()."""
        self._command("hold", request, count)

    def await_held(self, log=lambda: ""):
        wait_until(lambda: self.stats()["held"], "a response to hold", log)

    def release(self):
        self._command("release")

    def delay_commits(self, delay_ms):
        """Makes each EndTxn wait before it is executed. 0 ends the fault."""
        self._command("delay_commits", delay_ms)

    def heal(self):
        """Ends all faults and denials, but keeps the password."""
        if self.process:
            self._command("heal")

    # Faults that only the stand-in has

    def be_busy(self, every):
        """Refuses every nth request to the transaction coordinator with CONCURRENT_TRANSACTIONS.
        0 ends the fault."""
        require_standin("a busy coordinator")
        self._command("be_busy", every)

    def set_password(self, password):
        """Changes the password for new connections. `settings` keeps the old one."""
        require_standin("logins")
        self._command("set_password", password)

    def _deny(self, kind, name, rights):
        require_standin("rights")
        self._command("deny", kind, name, rights)

    def deny_topic(self, name, *rights):
        """Denies these TOPIC_RIGHTS, or all of them."""
        assert set(rights) <= set(TOPIC_RIGHTS)
        self._deny("topic", name, rights or TOPIC_RIGHTS)

    def deny_transactional_id(self, name, *rights):
        """Denies "describe" or "write", or both."""
        self._deny("transactional_id", name, rights or ("describe", "write"))

    def deny_group(self, name, *rights):
        """Denies "describe" or "read", or both."""
        self._deny("group", name, rights or ("describe", "read"))

    def allow_all(self):
        require_standin("rights")
        self._command("allow_all")


class KafkaSink(SinkProcess):
    """tandemq-kafka; `lines` are further settings, such as "out = a/# plant". `settings` are added
    to those that `kafka` needs in kafka.settings_file. With `direct`, it meets no fault."""

    def __init__(self, directory, broker_port, kafka, *lines, settings=None, start=True,
                 direct=False):
        self.kafka, self.settings_file = kafka, directory / "kafka.properties"
        super().__init__(KAFKA_SINK, directory, broker_port,
                         f"kafka = {kafka.direct if direct else kafka.address}",
                         f"kafka.settings_file = {self.settings_file}", *lines)
        self.write_settings(settings or {})
        if start:
            self.start()

    def write_settings(self, settings):
        """Replaces kafka.settings_file in one step, because the program may be reading it."""
        draft = self.settings_file.with_suffix(".new")
        draft.touch(0o600)
        draft.write_text("".join(f"{key}={value}\n"
                                 for key, value in (self.kafka.settings | settings).items()))
        draft.replace(self.settings_file)

    def check(self):
        return self.run("--check")

    def replay(self, *arguments):
        return self.run("replay", *arguments)
