"""tandemq-kafka with a cluster whose brokers fail, and with the stricter rules of Kafka 4."""

import subprocess
import time

import confluent_kafka
import pytest

from support.kafka import Kafka, require_standin
from support.kafka_cluster import KafkaCluster
from support.kafka_operator import numbered, values
from support.monitoring import ANY_PORT
from support.paths import SUPPORT

pytestmark = [pytest.mark.once, pytest.mark.xdist_group("kafka_cluster")]

HOUR_S = 3600


@pytest.mark.parametrize("size, down, out_replicas, expected",
                         [(3, [3], 1, 3), (2, [], 1, 2), (5, [4, 5], 5, 5)])
def test_replicas_do_not_depend_on_the_brokers_that_are_up(kafka_site, size, down, out_replicas,
                                                           expected):
    with KafkaCluster(size) as cluster:
        plant = cluster.topic(replicas=out_replicas)
        for node in down:
            cluster.fail_broker(node)
        site = kafka_site(f"out = hall/# {plant}", server=cluster)
        site.sink.await_text("Messages go to Kafka.")
        assert cluster.replicas(site.id) == cluster.replicas(site.refused_topic) == expected


def test_with_zookeeper_the_topics_wait_for_the_third_broker(kafka_site):
    with KafkaCluster(has_zookeeper=True) as cluster:
        plant = cluster.topic(replicas=3)
        cluster.fail_broker(3)
        site = kafka_site(f"out = hall/# {plant}", server=cluster)
        site.sink.await_text("start the Kafka brokers that are down")
        cluster.restore_broker(3)
        site.sink.await_text("Messages go to Kafka.")
        cluster.fail_broker(2)
        site.publish("hall/1", b"1")
        assert values(site.exported(plant, 1)) == [b"1"]


def test_an_existing_topic_with_two_replicas_is_reported(kafka_site):
    with KafkaCluster() as cluster:
        site = kafka_site(f"out = hall/# {cluster.topic(replicas=3)}", server=cluster, start=False)
        cluster.create_topic(site.id, replicas=2)
        text = f"'{site.id}' has 2 replicas instead of 3"
        done = site.sink.check()
        assert done.returncode == 1 and text in done.stdout, done
        site.sink.start()
        site.await_problem("sink_few_replicas", text)


def test_committed_records_that_kafka_loses_are_reported(kafka_site):
    with KafkaCluster() as cluster:
        plant = cluster.topic(replicas=3)
        site = kafka_site(f"out = hall/# {plant}", server=cluster)
        site.await_subscription()
        site.publish("hall/1", b"lost")
        site.exported(plant, 1)
        cluster.truncate(plant, 0)
        site.publish("hall/1", b"next")
        site.await_problem("sink_lost_records", f"lost the committed offsets 0 to 1 of '{plant}'")
        assert values(site.exported(plant, 1)) == [b"next"]


def test_check_writes_nothing_to_a_topic_with_readers_on_any_server(kafka_site):
    with KafkaCluster(1, checks_acks=False) as server:
        plant = server.topic()
        site = kafka_site(f"out = hall/# {plant}", server=server, start=False)
        done = site.sink.check()
        assert not any(server.offset(name, committed=False) for name in (plant, site.refused_topic))
        assert done.returncode == 2 and "not tried  the right to write" in done.stdout, done


@pytest.fixture(scope="module")
def wall_clock_library(tmp_path_factory):
    path = tmp_path_factory.mktemp("clock") / "wall_clock.so"
    subprocess.run(["g++", "-shared", "-fPIC", "-o", path, SUPPORT / "wall_clock.cpp"], check=True)
    return path


@pytest.mark.parametrize("ahead_s, limit_s, producers",
                         [(2 * HOUR_S, HOUR_S, 1), (1800, HOUR_S, 1), (1800, 60, 2)])
def test_a_time_that_kafka_refuses_moves_to_a_header(kafka, kafka_site, daemon, wall_clock_library,
                                                     tmp_path, ahead_s, limit_s, producers):
    require_standin("the limits of Kafka 4")
    plant = kafka.topic(configs={"message.timestamp.after.max.ms": limit_s * 1000})
    clock = tmp_path / "clock"
    clock.write_text(str(ahead_s))
    broker = daemon(ANY_PORT, wrapper=lambda _: ["env", f"LD_PRELOAD={wall_clock_library}",
                                                 f"WALL_CLOCK={clock}"])
    before = kafka.stats()
    site = kafka_site(f"out = hall/# {plant}", broker=broker)
    site.await_subscription()
    site.publish("hall/1", *numbered(20))
    site.until(lambda: site.queued() == 0, "an empty queue")
    # An abort and a retry also ask for a producer id.
    assert (kafka.stats() - before)["init_producer_id"] <= 3 * producers
    records = site.exported(plant, 20)
    assert values(records) == numbered(20)
    for record in records:
        headers = dict(record.headers)
        original = headers["tandemq-message"].split()[0]
        if ahead_s > limit_s:
            assert record.timestamp <= time.time() * 1000
            assert headers["tandemq-published"] == original
        else:
            assert record.timestamp == int(original) and "tandemq-published" not in headers
    if ahead_s > limit_s:
        site.await_problem("sink_clock", "the MQTT broker's clock")


def test_messages_wait_while_kafka_refuses_the_current_time(kafka_site):
    with KafkaCluster(1, clock_ahead_ms=-2000 * HOUR_S) as server:
        plant = server.topic()
        site = kafka_site(f"out = hall/# {plant}", server=server)
        site.await_subscription()
        site.publish("hall/1", b"1")
        site.await_problem("sink_stalled", "the clock of this machine")
        server.configure(clock_ahead_ms=0)
        assert values(site.exported(plant, 1)) == [b"1"]


def test_scram_works_or_the_error_names_the_old_library(kafka_site):
    version, number = confluent_kafka.libversion()
    with Kafka(password="secret") as server:
        site = kafka_site(f"in = {server.topic()} orders", server=server, start=False)
        for key, mechanism in (("sasl.mechanism", "SCRAM-SHA-256"),
                               ("sasl.mechanisms", "SCRAM-SHA-512")):
            site.sink.write_settings({key: mechanism})
            done = site.sink.check()
            is_old = number < 0x02060100
            assert done.returncode == is_old, done
            assert (f"librdkafka {version}: Kafka 4 refuses SCRAM" in done.stdout) == is_old, done
        site.sink.write_settings({"sasl.password": "wrong"})
        assert "SCRAM" not in site.sink.check().stdout
