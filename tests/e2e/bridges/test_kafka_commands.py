"""The command line of tandemq-kafka: --check, replay, and mistakes in arguments and files."""

import datetime
import subprocess
import time

import pytest

from support import profile
from support.certificates import Authority
from support.kafka import KAFKA_SINK, Record, require_standin
from support.kafka_operator import numbered, values
from support.ports import free_port
from support.wait import TIMEOUT_S

pytestmark = pytest.mark.xdist_group("kafka_commands")  # They share one server.

HOUR_S = 3600
VALID = "kafka = localhost:9092\nout = hall/# plant\n"


def failures(site):
    """Runs --check, which must fail, and returns its lines that say why."""
    done = site.sink.check()
    assert done.returncode == 1, done
    return "\n".join(line for line in done.stdout.splitlines() if line.startswith("FAILED"))


def run(*arguments):
    return subprocess.run([KAFKA_SINK, *arguments], capture_output=True, text=True,
                          timeout=TIMEOUT_S, check=False)


def test_check_does_not_disturb_the_service_and_both_use_tls_to_the_broker(kafka, kafka_site,
                                                                           tmp_path):
    authority, port = Authority(tmp_path / "authority"), free_port()
    served, own = authority.issue("broker"), authority.issue(profile.USER)
    plant, orders = kafka.topic(), kafka.topic("orders", partitions=2)
    site = kafka_site(
        f"out = hall/# {plant}", f"in = {orders} orders/{{key}}",
        f"broker = mqtts://127.0.0.1:{port}", f"broker.ca = {authority.pem}",
        f"broker.cert = {own.cert}", f"broker.key = {own.key}",
        options=[f"--listener=mqtts://127.0.0.1:{port}?cert={served.cert}&key={served.key}"
                 f"&ca={authority.pem}&client_cert=required"])
    site.await_position(orders)
    site.publish("hall/1", b"0")
    site.exported(plant, 1)

    done = site.sink.check()
    assert done.returncode == 0, done
    assert all(line.startswith("ok ") for line in done.stdout.splitlines()), done
    for text in (f"{orders} has 2 partitions", f"{site.id}.check", f"write to {plant}"):
        assert text in done.stdout
    site.publish("hall/1", b"1")
    assert values(site.exported(plant, 2)) == numbered(2)
    assert values(kafka.records(plant, committed=False)) == numbered(2)
    assert kafka.offset(site.refused_topic, committed=False) == 0
    with site.reader("orders/#") as reader:
        kafka.produce(orders, [(b"1", b"in")])
        site.expect(reader, b"in")
    assert not site.sink.says("fenced") and not site.problems()
    assert site.sink.text().count("Connected to the broker") == 1


def test_check_refuses_a_broker_that_it_cannot_verify(kafka, kafka_site, tmp_path):
    served, port = Authority(tmp_path / "authority").issue("broker"), free_port()
    site = kafka_site(
        f"in = {kafka.topic()} orders", f"broker = mqtts://127.0.0.1:{port}",
        f"broker.ca = {Authority(tmp_path / 'other').pem}", start=False,
        options=[f"--listener=mqtts://127.0.0.1:{port}?cert={served.cert}&key={served.key}"])
    assert "its certificate is refused" in failures(site)


def test_check_names_missing_topics_a_denied_filter_and_a_wrong_login(kafka, kafka_site):
    plant, orders = kafka.unique("plant"), kafka.unique("orders")
    site = kafka_site(f"out = restricted/a {plant}", f"in = {orders} orders/{{key}}", start=False)
    subscription, *topics = failures(site).splitlines()
    assert "refuses 'restricted/a'" in subscription
    assert len(topics) == 2 and all("does not exist" in line for line in topics)
    assert not {plant, orders} & kafka.topics().keys() and not site.filters()
    (site.sink.directory / "broker.password").write_text("wrong\n")
    assert "check broker.user and broker.password_file" in failures(site)


def test_check_names_each_missing_right(kafka, kafka_site):
    require_standin("rights")
    plant, orders = kafka.topic(), kafka.topic("orders")
    site = kafka_site(f"out = hall/# {plant}", f"in = {orders} orders/{{key}}", start=False)

    def expect(*texts):
        found = failures(site)
        assert all(text in found for text in texts) and found.count("FAILED") == len(texts), found
        kafka.allow_all()

    kafka.deny_topic(site.id, "create")
    kafka.deny_topic(orders, "read")
    expect(f"cannot create the topic '{site.id}'", f"Read on the topic '{orders}'")
    kafka.deny_transactional_id(f"{site.id}.check")
    kafka.deny_topic(orders)
    expect(f"Write on the transactional id '{site.id}.check'", f"access to the topic '{orders}'")
    kafka.deny_topic(plant, "write")
    kafka.deny_topic(site.refused_topic, "write")
    kafka.deny_topic(site.id, "read")
    expect(f"Write on the topic '{plant}'", f"Write on the topic '{site.refused_topic}'",
           f"Read on the topic '{site.id}'")


def test_replay_publishes_the_records_of_a_period(kafka, kafka_site):
    plant = kafka.topic(partitions=2)
    site = kafka_site(f"out = hall/# {plant}", start=False)
    now_s = int(time.time())

    def record(value, hours_ago, partition=0):
        return Record(b"hall/%d" % partition, value, [], (now_s - hours_ago * HOUR_S) * 1000,
                      partition)

    def utc(hours_ago):
        moment = datetime.datetime.fromtimestamp(now_s - hours_ago * HOUR_S, datetime.timezone.utc)
        return f"{moment:%Y-%m-%dT%H:%M:%SZ}"

    kafka.produce(plant, [record(b"early", 5), record(b"at since", 4), record(b"late clock", 6),
                          record(b"other partition", 3, 1), record(b"at until", 2),
                          record(b"within", 3), record(b"recent", 1)])
    kafka.transact(plant, [record(b"aborted", 3)], commit=False)
    with site.reader("history/#") as reader:
        done = site.sink.replay(f"--since={utc(4)}", f"--until={utc(2)}", "--rate=100", plant,
                                "history")
        assert (done.returncode, done.stdout) == (0, "Published 3 messages below history.\n"), done
        messages = site.expect(reader, b"at since", b"within", b"other partition")
        assert [(message.topic, message.qos) for message in messages] == [
            ("history/hall/0", 1), ("history/hall/0", 1), ("history/hall/1", 1)]
        assert site.sink.replay("--since=90m", plant, "history").returncode == 0
        site.expect(reader, b"recent")
        reader.expect_silence()

    for topic, prefix, text in ((plant, "hall/old", "go back to Kafka"),
                                (plant, "restricted", "stopped after 0 messages"),
                                (kafka.unique("missing"), "history", "does not exist")):
        done = site.sink.replay("--since=1d", topic, prefix)
        assert done.returncode == 1 and text in done.stderr, done

    site.edit("out = hall/#", "out = #")
    profile.add_rules(site.broker, "topic readwrite $replay/#")
    with site.reader("$replay/#") as reader:
        done = site.sink.replay("--since=90m", plant, "$replay")
        assert done.returncode == 0, done
        reader.take(b"recent", topic="$replay/hall/0")


@pytest.mark.once
def test_wrong_arguments_are_named(tmp_path):
    conf = tmp_path / "kafka.conf"
    conf.write_text(VALID)
    for arguments, text in (
            ("--chek", "'--chek' is not expected"), ("--config", "--config needs a value"),
            ("replay plant history", "needs --since=TIME"),
            ("replay --since=yesterday plant history", "--since: 'yesterday': expected a time"),
            ("replay --since=1h --until=2h plant history", "--until must be later"),
            ("replay --since=1h --rate=0 plant history", "--rate: '0'"),
            (f"--config={tmp_path}/missing", f"{tmp_path}/missing")):
        done = run(f"--config={conf}", *arguments.split())
        assert (done.returncode, done.stderr.count("\n")) == (1, 1) and text in done.stderr, done
    for argument, start in (("--help", "Usage: tandemq-kafka"), ("--version", "tandemq-kafka "),
                            ("--check-config", "The configuration is valid.")):
        done = run(f"--config={conf}", argument)
        assert done.returncode == 0 and done.stdout.startswith(start), done


@pytest.mark.once
def test_mistakes_in_the_files_are_named(tmp_path):
    conf, settings = tmp_path / "kafka.conf", tmp_path / "kafka.properties"
    for text, errors in (
            ("", ["kafka: the key is missing", "no 'out' and no 'in'"]),
            (VALID + "in = orders hall/{key}\n", ["go back to Kafka"]),
            (VALID + "in.strat = latest\nout = hall/1 other\n",
             [":3: in.strat: the key is not known; did you mean 'in.start'?",
              ":4: out: 'hall/1' would get no message"])):
        conf.write_text(text)
        done = run(f"--config={conf}")  # The service itself ends, too.
        assert done.returncode == 1 and all(error in done.stderr for error in errors), done

    conf.write_text(f"{VALID}kafka.settings_file = {settings}\n")
    for text, error in (("linger.ms=1\nacks=1\n", ":2: tandemq-kafka sets acks itself"),
                        ("transactional.id=mine\n", ":1: tandemq-kafka sets transactional.id"),
                        ("sasl.password secret\n", ":1: expected KEY=VALUE"),
                        ("no.such.setting=secret\n", '"no.such.setting"')):
        settings.write_text(text)
        done = run(f"--config={conf}", "--check-config")
        assert done.returncode == 1 and error in done.stderr, done
        assert str(settings) in done.stderr and "secret" not in done.stderr
