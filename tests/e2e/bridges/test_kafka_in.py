"""tandemq-kafka publishes the records of Kafka as docs/guides/kafka.md says."""

import time

import pytest

from support import profile
from support.ctl import ctl_of
from support.kafka import Record
from support.kafka_operator import CLIENT_ID, numbered
from support.logins import reload

pytestmark = pytest.mark.xdist_group("kafka_in")  # They share one server.

EARLIEST = "in.start = earliest"


def test_each_committed_record_becomes_one_message(kafka, kafka_site):
    orders, alarms = kafka.topic("orders"), kafka.topic("alarms")
    kafka.produce(orders, [(b"1", b"before the first start")])
    site = kafka_site(f"in = {orders} orders/{{key}}/new", f"in = {alarms} orders/alarm")
    site.await_position(orders)
    site.await_position(alarms)
    with site.reader("orders/#") as reader:
        kafka.produce(orders, [(b"null", None), Record(b"hall/3", bytes(range(256)), [
            ("content-type", b"text/plain"), ("mqtt-response-topic", b"replies/3"),
            ("mqtt-correlation-data", b"\x00\xff"), ("unit", "°C".encode()), ("binary", b"\xff"),
            ("unit", b"K")])])
        null, full = site.expect(reader, b"", bytes(range(256)))
        assert (null.topic, null.props) == ("orders/null/new", {})
        assert (full.topic, full.qos) == ("orders/hall/3/new", 2)
        assert full.props == {"content_type": "text/plain", "response_topic": "replies/3",
                              "correlation_data": b"\x00\xff",
                              "user_property": [("unit", "°C"), ("unit", "K")]}
        kafka.produce(alarms, [b"without a key"])
        assert site.expect(reader, b"without a key")[0].topic == "orders/alarm"

        writer = kafka.producer(kafka.unique("writer"))
        kafka.transact(orders, [(b"1", b"aborted")], commit=False, producer=writer)
        kafka.transact(orders, [(b"1", b"committed")], producer=writer)
        site.expect(reader, b"committed")

        site.sink.stop()
        kafka.produce(orders, [(b"1", b"while stopped")])
        site.sink.start()
        site.expect(reader, b"while stopped")
        site.until(lambda: kafka.group_offsets(site.id, orders) == {0: kafka.offset(orders)},
                   "the offset of the group")
        reader.expect_silence()
    assert not site.broker.ask("retained get", topic="orders/hall/3/new")
    assert not site.problems()


def test_an_added_partition_is_read_from_its_start_and_a_position_can_be_reset(kafka, kafka_site):
    orders = kafka.topic("orders", partitions=2)
    kafka.produce(orders, [Record(b"1", b"old", partition=index) for index in (0, 1)])
    site = kafka_site(f"in = {orders} orders/{{key}}", start=False)
    with site.reader("orders/#") as reader:
        site.sink.start()
        site.await_position(orders, 1)
        site.sink.stop()
        kafka.add_partitions(orders, 3)
        kafka.produce(orders, [Record(b"1", b"added", partition=2)])
        site.sink.start()
        site.expect(reader, b"added")
        kafka.produce(orders, [(b"1", b"new")])
        site.expect(reader, b"new")

        site.sink.stop()
        assert ctl_of(site.broker).record("retained", "delete", f"{CLIENT_ID}/{orders}/0") == {
            "deleted": 1}
        site.edit("in = ", f"{EARLIEST}\nin = ")
        site.sink.start()
        site.expect(reader, b"old", b"new")
        kafka.produce(orders, [Record(b"1", b"last", partition=1)])
        site.expect(reader, b"last")
        reader.expect_silence()


def test_records_that_cannot_be_published_are_skipped_and_reported(kafka, kafka_site):
    orders = kafka.topic("orders")
    site = kafka_site(f"in = {orders} orders/{{key}}", EARLIEST, start=False,
                      options=["--limits.max_packet_size=2000"])
    profile.add_rules(site.broker, "topic deny orders/secret")
    bad = [(b"a/#", b"wildcard"), (None, b"no key"), (b"\xff", b"not UTF-8"), (b"1", bytes(3000)),
           (b"secret", b"denied")]
    kafka.produce(orders, [entry for number, record in enumerate(bad)
                           for entry in (record, (b"1", b"%d" % number))])
    with site.reader("orders/1") as reader:
        site.sink.start()
        site.expect(reader, *numbered(len(bad)))
        site.await_problem("sink_skipped", f"of {orders}, partition 0")
        site.await_seen("sink_skipped", len(bad))
        reader.expect_silence()
    assert site.sink.says(f"offset 0 of {orders}, partition 0, because its key 'a/#'")
    site.await_position(orders)
    assert len(kafka.records(orders)) == 2 * len(bad)


def test_deleted_records_and_a_new_topic_of_the_same_name_are_reported(kafka, kafka_site):
    orders = kafka.topic("orders")
    first_ms = time.time_ns() // 1_000_000

    def produce(*numbers):
        kafka.produce(orders, [Record(b"1", b"%d" % number, timestamp=first_ms + number)
                               for number in numbers])

    produce(0)
    site = kafka_site(f"in = {orders} orders/{{key}}", EARLIEST)
    site.await_position(orders)
    with site.reader("orders/#") as reader:
        site.sink.stop()
        produce(1, 2, 3, 4)
        kafka.delete_records(orders, before=4)
        site.sink.start()
        site.expect(reader, b"4")
        site.await_problem("sink_skipped", f"deleted the offsets 1 to 3 of {orders}")
        site.await_seen("sink_skipped", 3)
        site.await_position(orders)

        site.sink.stop()
        kafka.delete_topic(orders)
        kafka.create_topic(orders)
        produce(*range(3, 10))  # The old position is within the new topic.
        site.sink.start()
        site.expect(reader, *numbered(5, 5))
        site.await_problem("sink_skipped", "created again", "continues at offset 2")
        reader.expect_silence()


def test_records_wait_while_the_broker_denies_all_of_them(kafka, kafka_site):
    orders = kafka.topic("orders")
    kafka.produce(orders, [(b"%d" % (number % 3), b"%d" % number) for number in range(9)])
    site = kafka_site(f"in = {orders} orders/{{key}}", EARLIEST, start=False)
    with site.reader("orders/#") as reader:
        profile.add_rules(site.broker, "topic deny orders/+")
        site.sink.start()
        site.await_problem("sink_not_reading", f"offset 0 of {orders}", "'orders/0'", "no right")
        site.sink.stop()  # A right that is granted in the middle of a batch changes the order.
        (site.broker.directory / "acl").write_text(profile.RULES)
        reload(site.broker)
        site.sink.start()
        site.expect(reader, *numbered(9))
    site.await_resolved("sink_not_reading")
    site.await_seen("sink_skipped", 0)


@pytest.mark.parametrize("policy", ["reject", "block"])
def test_records_wait_for_room_in_a_full_queue_and_keep_their_order(kafka, kafka_site, policy):
    orders = kafka.topic("orders")
    kafka.produce(orders, [(b"%d" % (number % 3), b"%d" % number) for number in range(50)])
    site = kafka_site(f"in = {orders} orders/{{key}}", EARLIEST, start=False, options=[
        f"--queue_full={policy}", "--limits.max_queued_messages=20"])
    session = {"client_id": "slow", "clean": False, "props": {"session_expiry": 3600}}
    with site.reader("orders/#", **session) as reader:
        reader.disconnect()
    site.sink.start()
    if policy == "reject":
        site.await_problem("sink_not_reading", f"offset 20 of {orders}", "full")
    else:
        site.until(lambda: site.broker.ask("status")["publishers_blocked"], "a blocked publisher")
    assert site.broker.ask("clients show", client="slow")["queued"] == 20
    with site.broker.connected(**session) as reader:
        site.expect(reader, *numbered(50))
        site.await_position(orders)
        reader.expect_silence()
    site.await_resolved("sink_not_reading")
    site.await_seen("sink_skipped", 0)
