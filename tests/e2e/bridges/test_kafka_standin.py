"""The stand-in for Kafka behaves as a real server does. With KAFKA=HOST:PORT, these tests check
their expectations against that server."""

import concurrent.futures
import contextlib
import time

import pytest
from confluent_kafka import KafkaError, KafkaException, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

from support import kafka_standin_wire as wire
from support.kafka import TIMEOUT_MS, Kafka, Record, call
from support.kafka_standin_wire import Error
from support.wait import TIMEOUT_S, wait_until

pytestmark = pytest.mark.xdist_group("kafka_standin")  # They share one server.

MEGABYTE = 1 << 20
TOPIC_DENIED, GROUP_DENIED = Error.TOPIC_AUTHORIZATION_FAILED, Error.GROUP_AUTHORIZATION_FAILED
ID_DENIED = Error.TRANSACTIONAL_ID_AUTHORIZATION_FAILED


@pytest.fixture(scope="module")
def server():
    with Kafka() as cluster:
        yield cluster


@pytest.fixture
def kafka(server):
    yield server
    server.heal()


@pytest.fixture
def topic(kafka):
    return kafka.topic()


@pytest.fixture
def background():
    with concurrent.futures.ThreadPoolExecutor() as pool:
        yield pool.submit


def values(kafka, topic, **how):
    return [record.value for record in kafka.records(topic, **how)]


def leave_open(kafka, topic, producer, value):
    producer.begin_transaction()
    kafka.produce(topic, [value], producer)
    return producer


def failure(function, *arguments):
    """Returns the KafkaError of a call that must fail."""
    with pytest.raises(KafkaException) as raised:
        function(*arguments)
    return raised.value.args[0]


def front(kafka):
    host, port = kafka.address.rsplit(":", 1)
    return host, int(port)


def write(address, topic, batch):
    """Returns the error and the offset."""
    return call(address, "produce", None, -1, TIMEOUT_MS, {(topic, 0): (batch,)})[0][topic, 0][:2]


def plain_batch(key=b"k", value=b"v"):
    return wire.make_batch(key, value, -1, -1, -1)


def fetch(address, topic, offset, wait_ms=0, max_bytes=MEGABYTE):
    """Returns the error and the batches."""
    _, results = call(address, "fetch", -1, wait_ms, 1, MEGABYTE, True,
                      {(topic, 0): (offset, max_bytes)})
    return results[topic, 0][0], results[topic, 0][-1]


# Transactions


@pytest.mark.once
def test_a_reader_sees_only_committed_records(kafka, topic):
    producer = kafka.producer(kafka.unique("id"))
    for value, commit in ((b"first", True), (b"aborted", False), (b"second", True)):
        kafka.transact(topic, [value], commit, producer)
    leave_open(kafka, topic, producer, b"open")
    assert [(record.offset, record.value) for record in kafka.await_records(topic, 2)] == [
        (0, b"first"), (4, b"second")]
    assert values(kafka, topic, committed=False) == [b"first", b"aborted", b"second", b"open"]
    assert values(kafka, topic, start={0: 2}) == [b"second"]
    assert (kafka.offset(topic), kafka.offset(topic, committed=False)) == (6, 7)


@pytest.mark.once
def test_a_second_producer_with_the_same_id_fences_the_first(kafka, topic):
    name = kafka.unique("id")
    first = leave_open(kafka, topic, kafka.producer(name), b"fenced")
    second = kafka.producer(name)
    error = failure(first.commit_transaction, TIMEOUT_S)
    assert error.code() == KafkaError._FENCED and error.fatal()
    kafka.transact(topic, [b"new"], producer=second)
    assert [(record.offset, record.value)
            for record in kafka.await_records(topic, 1)] == [(2, b"new")]


@pytest.mark.once
def test_a_commit_marker_takes_an_offset(kafka, topic):
    kafka.transact(topic, [b"one"])
    assert kafka.offset(topic, committed=False) == 2


@pytest.mark.once
def test_an_open_transaction_hides_later_commits_of_others(kafka, topic):
    other = leave_open(kafka, topic, kafka.producer(kafka.unique("id")), b"theirs")
    kafka.transact(topic, [b"ours"])
    assert fetch(kafka.leader(topic), topic, 0) == (Error.NONE, b"")
    other.commit_transaction(TIMEOUT_S)
    assert [record.value for record in kafka.await_records(topic, 2)] == [b"theirs", b"ours"]


@pytest.mark.once
def test_a_transaction_that_times_out_is_aborted_and_its_producer_fenced(kafka, topic):
    name = kafka.unique("id")
    coordinator = kafka.coordinator(name, is_transactional_id=True)
    _, error, *owner = call(coordinator, "init_producer_id", name, 50)
    assert not error
    assert call(coordinator, "add_partitions_to_txn", name, *owner, {(topic, 0): ()})[1] == {
        (topic, 0): (Error.NONE,)}
    wait_until(lambda: kafka.offset(topic) == 1, "the marker", timeout_s=2 * TIMEOUT_S)
    assert call(coordinator, "end_txn", name, *owner, True)[1] == Error.INVALID_PRODUCER_EPOCH


@pytest.mark.once
def test_sequence_numbers_reveal_repeats_gaps_and_old_epochs(kafka, topic):
    leader = kafka.leader(topic)
    _, _, producer_id, _ = call(leader, "init_producer_id", None, TIMEOUT_MS)

    def send(epoch, sequence):
        return write(leader, topic, wire.make_batch(b"k", b"v", producer_id, epoch, sequence))

    assert [send(0, sequence) for sequence in (0, 1, 0, 1)] == [(0, 0), (0, 1), (0, 0), (0, 1)]
    assert send(0, 3)[0] == send(1, 2)[0] == Error.OUT_OF_ORDER_SEQUENCE_NUMBER
    assert send(1, 0) == (Error.NONE, 2)
    assert send(0, 2)[0] == Error.INVALID_PRODUCER_EPOCH


# Records and offsets


@pytest.mark.once
def test_records_keep_their_fields_and_partitions(kafka):
    topic, now = kafka.topic(partitions=2), int(time.time() * 1000)
    kafka.add_partitions(topic, 3)
    written = [Record(b"key", b"", [("a", b"1"), ("a", b"2")], now - 5, 0, 0),
               Record(None, None, [], now - 9, 0, 1), Record(b"", b"\0\xff", [], now, 2, 0)]
    kafka.produce(topic, written)
    assert kafka.records(topic) == written


@pytest.mark.once
def test_fetch_waits_for_data_and_only_its_first_batch_exceeds_a_limit(kafka, topic, background):
    leader, size = kafka.leader(topic), len(plain_batch())
    fetches = kafka.stats()["fetch"]
    waiting = background(fetch, front(kafka), topic, 0, wait_ms=10 * TIMEOUT_MS, max_bytes=1)
    wait_until(lambda: kafka.stats()["fetch"] > fetches, "the request")
    for _ in range(3):
        write(leader, topic, plain_batch())
    assert len(waiting.result()[1]) == size
    assert len(fetch(leader, topic, 0, max_bytes=2 * size)[1]) == 2 * size


@pytest.mark.once
def test_offsets_are_found_by_time(kafka, topic):
    past = int(time.time() * 1000) - 100_000
    producer = kafka.producer(kafka.unique("id"))
    kafka.transact(topic, [Record(timestamp=past + step) for step in (10, 30, 20)], True, producer)
    kafka.await_records(topic, 3)
    assert [kafka.offset(topic, 0, past + step) for step in (0, 10, 11, 30)] == [0, 0, 1, 1]
    assert kafka.offset(topic, 0, past + 31) == 3  # The marker has a time, too.
    future = past + 1_000_000
    leave_open(kafka, topic, producer, Record(timestamp=future))
    assert [kafka.offset(topic, 0, future, committed) for committed in (True, False)] == [-1, 4]
    with contextlib.closing(kafka.consumer()) as consumer:
        [found] = consumer.offsets_for_times([TopicPartition(topic, 0, past + 11)], TIMEOUT_S)
    assert found.offset == 1


@pytest.mark.once
def test_deleted_records_and_a_new_topic_put_an_offset_out_of_range(kafka, topic):
    kafka.produce(topic, [b"0", b"1", b"2"])
    kafka.delete_records(topic, before=2)
    assert values(kafka, topic) == [b"2"]
    assert [fetch(kafka.leader(topic), topic, offset)[0] for offset in (1, 2, 3, 4)] == [
        Error.OFFSET_OUT_OF_RANGE, Error.NONE, Error.NONE, Error.OFFSET_OUT_OF_RANGE]
    leader = kafka.leader(topic)
    kafka.delete_topic(topic)
    assert fetch(leader, topic, 3)[0] == Error.UNKNOWN_TOPIC_OR_PARTITION
    kafka.create_topic(topic)
    assert fetch(kafka.leader(topic), topic, 3)[0] == Error.OFFSET_OUT_OF_RANGE


@pytest.mark.once
def test_a_group_without_members_keeps_offsets(kafka):
    topic, group = kafka.topic(partitions=2), kafka.unique("group")
    assert kafka.group_offsets(group, topic) == {}
    with contextlib.closing(kafka.consumer({"group.id": group})) as consumer:
        consumer.commit(offsets=[TopicPartition(topic, 1, 7)], asynchronous=False)
        assert consumer.committed([TopicPartition(topic, 1)], TIMEOUT_S)[0].offset == 7
    assert kafka.group_offsets(group, topic) == {1: 7}


@pytest.mark.once
def test_a_topic_is_created_only_on_request_and_obeys_its_configs(kafka):
    admin, name = AdminClient(kafka.client_settings()), kafka.unique("made")
    assert admin.list_topics(name, TIMEOUT_S).topics[name].error.code() == (
        KafkaError.UNKNOWN_TOPIC_OR_PART)

    def create(topic, replicas=1, **how):
        wanted = [NewTopic(topic, 1, replicas, **how)]
        admin.create_topics(wanted, operation_timeout=TIMEOUT_S)[topic].result()

    limit = len(plain_batch(value=bytes(100)))
    configs = {"cleanup.policy": "compact", "max.message.bytes": str(limit)}
    assert failure(create, name, 1000).code() == KafkaError.INVALID_REPLICATION_FACTOR
    assert failure(create, "a/b").code() == KafkaError.TOPIC_EXCEPTION
    create(name, config=configs)
    assert failure(create, name).code() == KafkaError.TOPIC_ALREADY_EXISTS
    wait_until(lambda: kafka.offset(name) == 0, "the leader")
    assert configs.items() <= kafka.configs(name).items()
    leader = kafka.leader(name)
    assert write(leader, name, plain_batch(value=bytes(100)))[0] == Error.NONE
    assert write(leader, name, plain_batch(value=bytes(101)))[0] == Error.MESSAGE_TOO_LARGE
    assert write(leader, name, plain_batch(key=None))[0] in (
        Error.INVALID_RECORD, KafkaError.INVALID_MSG)  # The latter before Kafka 2.4.


# Faults


@pytest.mark.once
def test_lost_responses_and_a_restart_double_nothing(kafka, topic):
    producer, lost = kafka.producer(kafka.unique("id"), direct=False), kafka.stats()["lost"]
    kafka.lose_response("produce")
    kafka.lose_response("end_txn")
    leave_open(kafka, topic, producer, b"once")
    kafka.stop()
    with pytest.raises(ConnectionRefusedError):
        fetch(front(kafka), topic, 0)
    kafka.start()
    producer.commit_transaction(TIMEOUT_S)
    assert kafka.stats()["lost"] == lost + 2
    assert [record.value for record in kafka.await_records(topic, 1)] == [b"once"]


@pytest.mark.once
def test_a_held_commit_is_visible_before_its_producer_knows(kafka, topic, background):
    producer = leave_open(kafka, topic, kafka.producer(kafka.unique("id"), direct=False), b"held")
    kafka.delay_commits(1)
    kafka.hold_responses("end_txn")
    commit = background(producer.commit_transaction, TIMEOUT_S)
    kafka.await_held()
    assert len(kafka.await_records(topic, 1)) == 1 and not commit.done()
    kafka.release()
    commit.result()


@pytest.mark.once
def test_a_frozen_server_executes_requests_after_the_thaw(kafka, topic, background):
    kafka.freeze()
    late = background(write, front(kafka), topic, plain_batch())
    kafka.produce(topic, [b"direct"])
    kafka.thaw()
    assert late.result() == (Error.NONE, 1)


@pytest.mark.once
def test_a_producer_outlasts_a_busy_coordinator(kafka, topic):
    producer, before = kafka.producer(kafka.unique("id"), direct=False), kafka.stats()
    kafka.be_busy(every=2)
    for value in (b"1", b"2"):
        kafka.transact(topic, [value], producer=producer)
    assert (kafka.stats() - before)["end_txn"] == 4
    assert values(kafka, topic) == [b"1", b"2"]


@pytest.mark.once
def test_denied_rights_give_the_error_codes_of_kafka(kafka, topic):
    address, name, other, place = front(kafka), kafka.unique("id"), kafka.topic(), (topic, 0)
    owner = call(address, "init_producer_id", name, TIMEOUT_MS)[2:]

    def errors():
        added = call(address, "add_partitions_to_txn", name, *owner, {place: (), (other, 0): ()})[1]
        stored = call(address, "offset_commit", name, -1, "", -1, {place: (0, "")})[1]
        found = {
            "metadata": call(address, "metadata", [topic], False)[4][0][0],
            "list": call(address, "list_offsets", -1, True, {place: (wire.LATEST,)})[1][place][0],
            "fetch": fetch(address, topic, 0)[0],
            "produce": write(address, topic, plain_batch())[0],
            "add": added[place][0], "add other": added[other, 0][0],
            "find id": call(address, "find_coordinator", name, True)[1],
            "find group": call(address, "find_coordinator", name, False)[1],
            "commit": stored[place][0],
            "committed": call(address, "offset_fetch", name, {place: ()})[2]}
        kafka.allow_all()
        return {request: error for request, error in found.items() if error}

    kafka.deny_topic(topic, "describe")
    assert errors() == {"metadata": TOPIC_DENIED, "list": TOPIC_DENIED}
    kafka.deny_topic(topic, "read")
    assert errors() == {"fetch": TOPIC_DENIED, "commit": TOPIC_DENIED}
    kafka.deny_topic(topic, "write")
    assert errors() == {"produce": TOPIC_DENIED, "add": TOPIC_DENIED,
                        "add other": Error.OPERATION_NOT_ATTEMPTED}
    kafka.deny_transactional_id(name)
    assert errors() == {"find id": ID_DENIED, "add": ID_DENIED, "add other": ID_DENIED}
    kafka.deny_group(name)
    assert errors() == {"find group": GROUP_DENIED, "commit": GROUP_DENIED,
                        "committed": GROUP_DENIED}
    kafka.deny_topic(topic, "create")  # The right is checked even if the topic exists.
    _, [(_, error, _)] = call(address, "create_topics", [(topic, 1, 1, [], [])], 0, False)
    assert error == TOPIC_DENIED


@pytest.mark.once
def test_a_client_logs_in_over_tls_with_the_current_password():
    with Kafka(tls=True, password="right") as kafka:
        topic = kafka.topic()
        kafka.transact(topic, [b"secret"], producer=kafka.producer("id", direct=False))
        assert values(kafka, topic) == [b"secret"]
        kafka.set_password("new")
        errors = []
        settings = {"error_cb": lambda error: errors.append(error.code())}
        with contextlib.closing(kafka.consumer(settings, direct=False)) as refused:
            wait_until(lambda: refused.poll(0.01) is None and KafkaError._AUTHENTICATION in errors,
                       "a refusal")
        accepted = kafka.producer(settings={"sasl.password": "new"}, direct=False)
        assert topic in accepted.list_topics(timeout=TIMEOUT_S).topics
