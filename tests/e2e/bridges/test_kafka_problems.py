"""`tandemqctl problems` names what keeps tandemq-kafka from working, and the program continues by
itself when the cause is gone. long/test_kafka_outages.py has the cases that take time."""

import socket

import pytest

from support import profile
from support.kafka import Kafka
from support.kafka_operator import findings, numbered, values
from support.logins import reload
from support.monitoring import ANY_PORT
from support.ports import free_port
from support.postgres import SINK
from support.sink_process import SinkProcess
from support.wait import TIMEOUT_S

pytestmark = pytest.mark.xdist_group("kafka_problems")  # They share one server.


def test_missing_topics_are_reported_and_used_once_they_exist(kafka, kafka_site, monkeypatch):
    plant, orders = kafka.unique("plant"), kafka.unique("orders")
    site = kafka_site(f"out = hall/# {plant}", f"in = {orders} orders/{{key}}",
                      f"out = restricted/a {plant}", start=False)
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
        name = kafka.unique("notify")
        systemd.bind(f"\0{name}")
        systemd.settimeout(TIMEOUT_S)
        monkeypatch.setenv("NOTIFY_SOCKET", f"@{name}")
        site.sink.start()
        while f"Cannot write to Kafka: the topic '{plant}'" not in (
                status := systemd.recv(4096).decode()):
            assert status.startswith("READY=1\nSTATUS=")
    site.await_problem("sink_stalled", f"'{plant}' does not exist", "create it")
    site.await_problem("sink_not_reading", f"'{orders}' does not exist")
    site.await_problem("sink_unsubscribed", "'restricted/a'")
    site.publish("hall/1", *numbered(3))
    assert not {plant, orders} & kafka.topics().keys()
    assert site.sink.text().count("Cannot write to Kafka") == 1, site.text()

    (site.broker.directory / "acl").write_text(
        profile.RULES.replace("topic deny restricted/#\n", ""))
    reload(site.broker)
    with site.reader("orders/#") as reader:
        site.sink.freeze()  # The record precedes the first read, and in.start is `latest`.
        kafka.create_topic(plant)
        kafka.create_topic(orders)
        kafka.produce(orders, [(b"1", b"first")])
        site.sink.thaw()
        site.expect(reader, b"first")
    site.await_resolved("sink_stalled", "sink_not_reading", "sink_unsubscribed")
    site.publish("restricted/a", b"3")
    assert values(site.exported(plant, 4)) == numbered(4)


def test_a_wrong_password_is_reported_and_corrected_without_a_restart(kafka_site):
    with Kafka(tls=True, password="right-secret") as server:
        plant, orders = server.topic(), server.topic("orders")
        server.produce(orders, [(b"1", b"in")])
        site = kafka_site(f"out = hall/# {plant}", f"in = {orders} orders/{{key}}",
                          "in.start = earliest", server=server,
                          settings={"sasl.password": "wrong-secret"})
        for kind in ("sink_stalled", "sink_not_reading"):
            site.await_problem(kind, "login at Kafka fails", "kafka.settings_file")
        site.publish("hall/1", b"out")
        done = site.sink.check()
        assert done.returncode == 1 and "FAILED     log in at Kafka" in done.stdout, done
        with site.reader("orders/#") as reader:
            site.sink.write_settings({})
            site.expect(reader, b"in")
        assert values(site.exported(plant, 1)) == [b"out"]
        site.await_resolved("sink_stalled", "sink_not_reading")
        assert "-secret" not in site.text() + done.stdout + done.stderr


def test_without_a_site_the_cluster_id_is_the_name_unless_it_is_the_default(kafka, kafka_site):
    plant, name = kafka.topic(), kafka.unique("cluster")
    named = kafka_site(f"out = hall/# {plant}", name=name, options=[f"--cluster.id={name}"],
                       start=False)
    nameless = kafka_site(f"out = hall/# {plant}", start=False)
    for site in (named, nameless):
        site.edit(f"site = {site.name}\n", "")
        site.sink.start()
        site.await_subscription()
        site.publish("hall/1", site.name)
    nameless.await_problem("sink_stalled", "cluster.id", "'site = NAME'")
    done = nameless.sink.check()
    assert done.returncode == 1 and "'site = NAME'" in done.stdout, done
    assert len(named.exported(plant, 1)) == nameless.queued() == 1
    assert named.id in kafka.topics()

    nameless.edit("out = ", f"site = {nameless.name}\nout = ")
    nameless.restart()
    assert [(record.value, dict(record.headers)["tandemq-message"].split()[2])
            for record in nameless.exported(plant, 2)] == [
        (site.name.encode(),) * 2 for site in (named, nameless)]
    nameless.await_resolved("sink_stalled")


def test_two_pairs_with_one_name_are_reported_and_lose_nothing(kafka, kafka_site):
    plant, name = kafka.topic(), kafka.unique("site")
    sites = [kafka_site(f"out = hall/# {plant}", name=name) for _ in range(2)]
    for site in sites:
        site.sink.await_text("Messages go to Kafka.")
    payloads = numbered(8)
    for number, payload in enumerate(payloads):  # Each turn fences the other pair.
        site = sites[number % 2]
        site.publish("hall/1", payload)
        site.until(lambda current=site: current.queued() == 0, "an empty queue")
    assert values(sites[0].exported(plant, len(payloads))) == payloads
    for site in sites:
        site.await_problem("sink_fenced", f"'{site.id}'")


def test_both_nodes_show_the_problems_of_the_sinks_beside_the_standby(kafka, kafka_site, pair,
                                                                      tmp_path):
    cluster, plant = pair(ANY_PORT), kafka.topic()
    cluster.await_sync()
    serving = kafka_site(f"out = hall/# {plant}", broker=cluster.primary)
    waiting = kafka_site(f"out = hall/# {plant}", broker=cluster.standby, name=serving.name,
                         settings={"no.such.setting": 1})
    serving.await_problem("standby_sink", f"'{cluster.standby.name}'", "no.such.setting")
    waiting.until(lambda: "no.such.setting" in findings(cluster.standby, "standby_sink"),
                  "the problem")
    serving.await_subscription()
    serving.publish("hall/1", b"1")
    assert values(serving.exported(plant, 1)) == [b"1"]
    assert serving.problems() == {"standby_sink"}

    waiting.sink.write_settings({})
    done = waiting.sink.check()
    assert done.returncode == 2 and "not tried  log in at the broker" in done.stdout, done
    serving.await_resolved("standby_sink")
    waiting.until(lambda: not waiting.problems(), "the end of the problem")

    other = SinkProcess(SINK, tmp_path / "postgresql", cluster.standby.port,
                        f"database = host=127.0.0.1 port={free_port()} dbname=plant user=sink")
    other.start()
    try:
        for node in cluster.nodes:
            cluster.until(lambda n=node: "Connection refused" in findings(n, "standby_sink"),
                          f"the problem on {node.name}")
    finally:
        other.stop()
