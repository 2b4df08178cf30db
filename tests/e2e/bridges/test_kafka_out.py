"""tandemq-kafka writes messages to Kafka as docs/guides/kafka.md says."""

import random
import time

import pytest

from support.kafka_operator import CLIENT_ID, numbered, values

pytestmark = pytest.mark.xdist_group("kafka_out")  # They share one server.

# The results of Utils.murmur2() in Kafka's Java client.
JAVA_HASHES = {"21": -973932308, "foobar": -790332482, "abc": 479470107,
               "a-little-bit-long-string": -985981536, "a-little-bit-longer-string": -1486304829}
PART_BYTES = 128 << 10


def now_ms():
    return time.time_ns() // 1_000_000


def test_a_message_becomes_one_record_in_the_topic_of_the_first_match(kafka, kafka_site):
    temperatures, plant = kafka.topic("temperatures"), kafka.topic()
    spread = kafka.topic("spread", partitions=7)
    site = kafka_site(f"out = hall/+/temperature {temperatures}", f"out = hall/# {plant}",
                      f"out = + {spread}")
    site.await_subscription()
    published_ms, began_ms = now_ms() - 3_600_000, now_ms()
    with (site.broker.connected() as device, site.broker.connected(
            props={"user_property": [("tandemq-bridge", "1")]}) as bridge):
        device.publish("hall/3/temperature", bytes(range(256)), 2, props={
            "content_type": "text/plain", "response_topic": "replies/3",
            "correlation_data": b"\x00\xff",
            "user_property": [("unit", "°C"), ("tandemq-message", "forged"), ("unit", "K")]})
        ended_ms = now_ms()
        device.publish("hall/fast", b"QoS 0", 0)
        device.publish("hall/empty", b"", 1)
        device.publish("yard/gate", b"no line matches", 1)
        bridge.publish("hall/far", b"bridged", 1, props={"user_property": [
            ("tandemq-via", f"{published_ms} 1 far"), ("tandemq-published", str(published_ms))]})
        for payload in numbered(3):
            for topic in JAVA_HASHES:
                device.publish(topic, payload, 1)

    [record] = site.exported(temperatures, 1)
    assert (record.key, record.value) == (b"hall/3/temperature", bytes(range(256)))
    assert began_ms - 1000 <= record.timestamp <= ended_ms + 1000  # The broker smooths its clock.
    *headers, (last_name, identity) = record.headers
    assert headers == [("content-type", b"text/plain"), ("mqtt-response-topic", b"replies/3"),
                       ("mqtt-correlation-data", b"\x00\xff"), ("unit", "°C".encode()),
                       ("unit", b"K")]
    time_ms, number, name = identity.decode().split()
    assert (last_name, int(time_ms), name) == ("tandemq-message", record.timestamp, site.name)
    assert int(number) > 0

    others = site.exported(plant, 3)
    assert sorted((other.key, other.value) for other in others) == [
        (b"hall/empty", b""), (b"hall/far", b"bridged"), (b"hall/fast", b"QoS 0")]
    assert [other.timestamp for other in others if other.key == b"hall/far"] == [published_ms]

    records = site.exported(spread, 3 * len(JAVA_HASHES))
    for topic, java_hash in JAVA_HASHES.items():
        assert [(stored.partition, stored.value) for stored in records
                if stored.key == topic.encode()] == [
            ((java_hash & 0x7FFFFFFF) % 7, payload) for payload in numbered(3)]

    partitions = kafka.topics()
    assert partitions[site.id] == partitions[site.refused_topic] == 1
    assert kafka.configs(site.id)["cleanup.policy"] == "compact"
    assert kafka.configs(site.refused_topic)["retention.ms"] == "-1"
    assert not kafka.records(site.refused_topic) and not site.problems()
    assert site.metric("tandemq_sink_connected", sink=CLIENT_ID) == 1


def test_overlapping_filters_and_restarts_bring_a_retained_message_once(kafka, kafka_site):
    plant = kafka.topic()
    site = kafka_site(f"out = hall/+/state {plant}", f"out = hall/1/+ {plant}", start=False)
    site.publish("hall/1/state", b"in both", retain=True)
    site.publish("yard/state", b"in a later line", retain=True)
    site.sink.start()
    site.await_subscription()
    site.publish("hall/1/state", b"live")
    assert values(site.exported(plant, 2)) == [b"in both", b"live"]

    site.sink.stop()
    site.publish("hall/1/speed", b"queued")
    assert site.metric("tandemq_sink_queued_messages", sink=CLIENT_ID) == 1
    site.edit(f"out = hall/1/+ {plant}", f"out = hall/# {plant}\nout = yard/# {plant}")
    site.sink.start()
    site.until(lambda: site.filters() == {"hall/#", "yard/#"}, "the new filters")
    site.publish("hall/2/state", b"last")
    assert values(site.exported(plant, 5)) == [
        b"in both", b"live", b"queued", b"in a later line", b"last"]

    site.sink.stop()
    assert site.broker.ask("sessions delete", client=CLIENT_ID, force=True)
    assert not site.filters()


def test_refused_records_are_kept_once_and_stop_none_behind_them(kafka, kafka_site):
    plant = kafka.topic(configs={"max.message.bytes": 20_000})
    site = kafka_site(f"out = hall/# {plant}", f"out = old/# {plant}",
                      settings={"batch.size": 10_000})
    site.await_subscription()
    site.sink.stop()  # The following messages form one batch.
    noise = random.Random(1).randbytes
    refused = {"hall/server": noise(30_000), "hall/client": noise(1_100_000), "old/line": b"old"}
    for number, (topic, payload) in enumerate(refused.items()):
        site.publish("hall/good", *numbered(2, 2 * number))
        site.publish(topic, payload, props={"user_property": [("from", topic)]})
    site.publish("hall/good", b"6")
    site.edit(f"out = old/# {plant}\n", "")
    site.sink.start()

    assert values(site.exported(plant, 7)) == numbered(7)
    parts = site.exported(site.refused_topic, 11)
    assert [(record.key, dict(record.headers)["tandemq-part"]) for record in parts] == [
        (b"hall/server", b"1/1"), *((b"hall/client", b"%d/9" % part) for part in range(1, 10)),
        (b"old/line", b"1/1")]
    assert max(len(record.value) for record in parts) == PART_BYTES
    reasons = {record.key: dict(record.headers)["tandemq-error"].decode() for record in parts}
    assert "too large" in reasons[b"hall/server"]
    assert "message.max.bytes" in reasons[b"hall/client"]
    assert "no 'out' line" in reasons[b"old/line"]
    site.await_problem("sink_refused_records", site.refused_topic)
    site.await_seen("sink_refused_records", 3)
    assert site.problems() == {"sink_refused_records"}

    with site.reader("refused/#") as reader:
        done = site.sink.replay("--since=7d", site.refused_topic, "refused")
        assert (done.returncode, done.stdout) == (0, "Published 3 messages below refused.\n"), done
        for topic, payload in refused.items():
            message = reader.take(payload, topic=f"refused/{topic}")
            assert [name for name, _ in message.props["user_property"]] == [
                "from", "tandemq-message"]


def test_at_least_once_needs_no_transactions(kafka, kafka_site):
    plant = kafka.topic()
    before = kafka.stats()
    site = kafka_site(f"out = hall/# {plant}", "out.delivery = at_least_once",
                      settings={"debug": "broker"})
    site.await_subscription()
    site.publish("hall/1", *numbered(20))
    records = site.exported(plant, 20)
    assert values(records) == numbered(20)
    assert kafka.offset(plant) == 20  # A commit marker would take an offset.
    assert len({dict(record.headers)["tandemq-message"] for record in records}) == 20
    assert site.sink.says("%7|")  # A line of librdkafka's own log.

    done = site.sink.check()
    assert done.returncode == 2 and "not tried  write" in done.stdout, done
    assert kafka.offset(plant) == 20 and site.id not in kafka.topics()
    assert not (kafka.stats() - before).keys() & {"init_producer_id", "end_txn"}


def test_a_second_instance_has_its_own_names(kafka, kafka_site):
    plant, archive = kafka.topic(), kafka.topic("archive")
    site = kafka_site(f"out = hall/# {plant}")
    second = kafka_site(f"out = hall/# {archive}", "broker.client_id = $sink/archive",
                        broker=site.broker, name=site.name)
    for each in (site, second):
        each.sink.await_text("Messages go to Kafka.")
    site.publish("hall/1", *numbered(3))
    assert values(site.exported(plant, 3)) == values(site.exported(archive, 3)) == numbered(3)
    assert {site.id, f"tandemq.{site.name}.archive"} <= kafka.topics().keys()
    site.await_seen("sink_fenced", 0)
