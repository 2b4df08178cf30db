"""tandemq-sink-postgresql with a real PostgreSQL: what was acknowledged is in the table, once."""

import collections
import os
import random
import re
import subprocess
import threading
import time

import pytest

from support import profile, sparkplug, wire
from support.certificates import Authority
from support.client import Client
from support.logins import reload
from support.paths import ROOT
from support.ports import free_port, is_listening
from support.postgres import SINK, Postgres, Sink
from support.scale import scaled
from support.wait import wait_until

pytestmark = pytest.mark.xdist_group("sink")  # They share one server.

MESSAGES = scaled(10_000, 50_000)
TOPICS = 10
WINDOW = 100
KILLS = scaled(6, 12)


@pytest.fixture(scope="module")
def server():
    database = Postgres()
    yield database
    database.remove()


@pytest.fixture
def postgres(server):
    """Without a table."""
    server.sql("DROP TABLE IF EXISTS mqtt, mqtt_refused")
    return server


@pytest.fixture
def sink(postgres, tmp_path):
    """A function that starts a sink beside a broker."""
    started = []

    def start(broker, *lines, **options):
        new_sink = Sink(tmp_path / f"sink-{len(started)}", broker.port, postgres, *lines, **options)
        started.append(new_sink)
        return new_sink

    yield start
    for program in started:
        program.stop()


def subscribed(broker):
    rows = broker.ask_rows("subscriptions list")
    return any(row.get("client") == "$sink/postgresql" for row in rows)


def problem(broker, kind):
    """Returns the row of the open problem as text, or an empty text."""
    return "".join(str(row) for row in broker.ask_rows("problems")
                   if row.get("kind") == kind and not row.get("resolved"))


def await_empty_queues(broker):
    def is_empty():
        session = broker.ask("clients show", client="$sink/postgresql")
        return session and session["inflight"] + session["queued"] == 0

    wait_until(is_empty, "the sink to acknowledge everything", broker.text)


def create_table(postgres):
    postgres.sql("""SET ROLE sink;
        CREATE TABLE mqtt (time timestamptz NOT NULL, topic text NOT NULL,
        value float8, json jsonb, payload bytea NOT NULL, cluster text NOT NULL, id bigint NOT NULL,
        UNIQUE (time, cluster, id))""")


class Publisher(threading.Thread):
    """Publishes numbers in order, each until it is acknowledged, whichever node leads."""

    def __init__(self, pair, qos, count):
        super().__init__(daemon=True)
        self.pair, self.qos, self.left = pair, qos, collections.deque(range(count))
        self.flight, self.released = {}, set()  # By packet id.
        self.acknowledged, self.repeated, self.failure = set(), set(), None

    def run(self):
        try:
            while self.left or self.flight or self.released:
                try:
                    self.talk()
                except (OSError, AssertionError) as error:
                    if not isinstance(error, OSError) and "closed" not in str(error):
                        raise
        except Exception as failure:  # pylint: disable=broad-except  # The test says it.
            self.failure = failure

    def talk(self):
        wait_until(lambda: is_listening(self.pair.port), "a primary")
        with Client(self.pair.port) as client:
            client.connect(f"publisher-{self.qos}", clean=False, props={"session_expiry": 3600})
            for packet_id in self.released:
                client.send(wire.ack(wire.PUBREL, packet_id))
            for packet_id, number in self.flight.items():
                self.repeated.add(number)
                self.send(client, packet_id, number, dup=True)
            while self.left or self.flight or self.released:
                while self.left and len(self.flight) + len(self.released) < WINDOW:
                    number = self.left.popleft()
                    packet_id = number % 60_000 + 1
                    self.flight[packet_id] = number
                    self.send(client, packet_id, number)
                packet = client.receive()
                assert packet is not None, "closed"
                self.take(client, packet)

    def send(self, client, packet_id, number, dup=False):
        client.send(wire.publish(f"q{self.qos}/{number % TOPICS}", str(number), self.qos, packet_id,
                                 dup=dup))

    def take(self, client, packet):
        if packet.type == wire.DISCONNECT:
            return
        assert packet.reason < 0x80 or packet.type == wire.PUBCOMP, packet
        if packet.type == wire.PUBCOMP:
            self.released.discard(packet.packet_id)
            return
        self.acknowledged.add(self.flight.pop(packet.packet_id))
        if packet.type == wire.PUBREC:
            self.released.add(packet.packet_id)
            client.send(wire.ack(wire.PUBREL, packet.packet_id))


@pytest.mark.scaled
def test_each_message_is_in_the_table_once_whatever_dies(pair, postgres, tmp_path):
    cluster = pair()
    cluster.await_sync()
    sinks = {node: Sink(tmp_path / node.name, node.port, postgres) for node in cluster.nodes}
    wait_until(lambda: subscribed(cluster.primary), "the sink", sinks[cluster.primary].text)
    publishers = [Publisher(cluster, qos, MESSAGES // 2) for qos in (1, 2)]
    for publisher in publishers:
        publisher.start()

    def done():
        assert not any(each.failure for each in publishers), [each.failure for each in publishers]
        return sum(len(each.acknowledged) for each in publishers)

    for number in range(KILLS):
        wait_until(lambda n=number: done() >= MESSAGES * (n + 1) // (KILLS + 1), "messages",
                   cluster.text)
        if number % 3 == 0:
            serving = sinks[cluster.primary]
            serving.kill()
            serving.start()
        elif number % 3 == 1:
            postgres.kill()
            postgres.start()
        else:
            cluster.await_sync()
            cluster.kill()
            cluster.launch()
    wait_until(lambda: done() == MESSAGES, "all acknowledgements", cluster.text)
    for publisher in publishers:
        publisher.join()
    wait_until(lambda: postgres.count() >= MESSAGES, "all rows",
               lambda: f"{postgres.count()} rows\n{sinks[cluster.primary].text()}")
    await_empty_queues(cluster.primary)

    for publisher in publishers:
        seen = collections.Counter()
        last = collections.defaultdict(lambda: -1)
        for topic, value in postgres.sql(
                f"SELECT topic, value FROM mqtt WHERE topic LIKE 'q{publisher.qos}/%' ORDER BY id"):
            number = int(value)
            seen[number] += 1
            if seen[number] == 1:
                assert number > last[topic], f"{number} comes behind {last[topic]} in {topic}"
                last[topic] = number
        assert set(seen) == publisher.acknowledged == set(range(MESSAGES // 2))
        # A publisher of QoS 1 that is not answered publishes a second message.
        again = {number for number, count in seen.items() if count > 1}
        assert again <= (publisher.repeated if publisher.qos == 1 else set()), again
    for each in sinks.values():
        each.stop()


def test_messages_that_come_one_by_one_share_their_transactions(daemon, postgres, sink):
    broker = daemon()
    sink(broker)
    wait_until(lambda: subscribed(broker), "the subscription")
    began = time.monotonic()
    with broker.connected() as client:
        for number in range(300):
            client.publish("hall", b"%d" % number, 1)
    wait_until(lambda: postgres.count() == 300, "the rows")
    [[transactions]] = postgres.sql("SELECT count(DISTINCT xmin::text) FROM mqtt")
    assert int(transactions) <= 2 + (time.monotonic() - began) * 10


def test_any_payload_is_in_the_table_and_stops_none_behind_it(daemon, postgres, sink):
    broker = daemon()
    sink(broker)
    wait_until(lambda: subscribed(broker), "the subscription")
    payloads = {
        "empty": b"", "number": b"21.5", "json": b'{"t": 21.5}', "truth": b"true",
        "bytes": bytes(range(256)), "null": b'{"a": "\\u0000"}', "mark": b"\xef\xbb\xbf{}",
        "deep": b"[" * 20_000 + b"]" * 20_000, "large": b"x" * 1_000_000,
        "huge": b"1" * 200_000,  # No number that PostgreSQL has.
        "zero": b'{"t": 21.5}\0', "latin": b'{"t": "21 \xb0C"}', "tiny": b'{"t": 1e-20000}',
        "last": b"ON"}
    with broker.connected() as client:
        for topic, payload in payloads.items():
            client.publish(topic, payload, 1)
        client.publish("fast", b"1", 0)
    wait_until(lambda: postgres.count() == len(payloads) + 1, "the rows")
    rows = {topic: rest for topic, *rest in postgres.sql(
        "SELECT topic, md5(payload), value, json->>'t', json IS NULL FROM mqtt")}
    for topic, payload in payloads.items():
        same = postgres.sql(f"SELECT payload = '\\x{payload.hex()}' FROM mqtt "
                            f"WHERE topic = '{topic}'") if len(payload) < 50_000 else [["t"]]
        assert same == [["t"]], topic
    assert postgres.sql("SELECT length(payload) FROM mqtt WHERE topic = 'large'") == [["1000000"]]
    assert rows["number"][1:] == ["21.5", "", "f"]
    assert rows["truth"][1] == "1"
    assert rows["json"][2:] == ["21.5", "f"]
    assert [rows[topic][2] for topic in ("zero", "latin", "tiny")] == ["21.5", "21 \ufffdC", "0.0"]
    assert {topic for topic, row in rows.items() if row[3] == "t"} == {
        "empty", "bytes", "deep", "large", "huge", "last"}
    assert postgres.sql("SELECT to_regclass('mqtt_refused') IS NULL") == [["t"]]


def test_refused_rows_are_kept_and_reported_until_they_are_replayed(daemon, postgres, sink):
    broker = daemon()
    program = sink(broker)
    program.await_text("The database accepts rows")
    postgres.sql("""ALTER TABLE mqtt ADD CONSTRAINT small CHECK (value < 100);
        CREATE UNIQUE INDEX ON mqtt (payload); ALTER TABLE mqtt ENABLE ROW LEVEL SECURITY,
        FORCE ROW LEVEL SECURITY; CREATE POLICY open ON mqtt USING (topic <> 'closed')""")
    wait_until(lambda: subscribed(broker), "the subscription")
    with broker.connected() as client:
        # Random letters, for others are compressed.
        long_topic = random.Random(1).randbytes(4_500).hex()
        for topic, payload in (("a", "100"), ("a", "1"), (long_topic, "2"), ("closed", "3"),
                               ("a", "4"), ("a", "101")):
            client.publish(topic, payload, 1)
    await_empty_queues(broker)
    assert postgres.sql("SELECT value FROM mqtt ORDER BY id") == [["1"], ["4"]]
    kept = dict(postgres.sql("SELECT value, reason FROM mqtt_refused"))
    assert len(kept) == 4 and '"small"' in kept["100"] and '"small"' in kept["101"]
    assert "index row" in kept["2"] and "row-level security" in kept["3"]
    wait_until(lambda: "mqtt_refused holds 4" in problem(broker, "sink_refused_rows"),
               "the problem")

    postgres.sql("ALTER TABLE mqtt DROP CONSTRAINT small; DELETE FROM mqtt_refused WHERE value = 2")
    postgres.sql(re.search(r"```\n(WITH replayed.*?)```", (ROOT / "docs/guides/postgresql.md").read_text(),
                           re.DOTALL)[1])
    assert postgres.sql("SELECT json FROM mqtt ORDER BY id") == [
        ["100"], ["1"], ["3"], ["4"], ["101"]]
    wait_until(lambda: not problem(broker, "sink_refused_rows"), "the end of the problem")


RAISE = """CREATE OR REPLACE FUNCTION fail() RETURNS trigger LANGUAGE plpgsql AS
    $$ BEGIN RAISE 'out of order'; END $$;"""
# The fault, its repair, and a part of the problem.
TABLE_FAULTS = [
    (RAISE + "CREATE TRIGGER t BEFORE INSERT ON mqtt FOR EACH ROW EXECUTE FUNCTION fail()",
     "DROP TRIGGER t ON mqtt", "out of order; check the triggers"),
    ("""CREATE CONSTRAINT TRIGGER t AFTER INSERT ON mqtt INITIALLY DEFERRED FOR EACH ROW
        EXECUTE FUNCTION fail()""", "DROP TRIGGER t ON mqtt", "out of order"),
    ("ALTER TABLE mqtt ADD CONSTRAINT c CHECK (false) NOT VALID",
     "ALTER TABLE mqtt DROP CONSTRAINT c", "check the constraints"),
    ("ALTER TABLE mqtt ADD site text NOT NULL DEFAULT ''; ALTER TABLE mqtt ALTER site DROP DEFAULT",
     "ALTER TABLE mqtt DROP site", "not-null"),
    ("ALTER TABLE mqtt ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY",
     "ALTER TABLE mqtt DISABLE ROW LEVEL SECURITY", "row security")]


def test_messages_wait_while_the_table_refuses_everything(daemon, postgres, sink):
    create_table(postgres)
    broker = daemon()
    program = sink(broker)
    wait_until(lambda: subscribed(broker), "the subscription")
    with broker.connected() as client:
        for done, (fault, repair, text) in enumerate(TABLE_FAULTS, 1):
            postgres.sql(fault)
            for number in range(50):
                client.publish("a", str(number), 1)
            wait_until(lambda t=text: t in problem(broker, "sink_stalled"), text, program.text)
            postgres.sql(repair)
            wait_until(lambda: not problem(broker, "sink_stalled"), "the end of the problem")
            await_empty_queues(broker)
            assert postgres.count() == 50 * done
    assert postgres.sql("SELECT to_regclass('mqtt_refused') IS NULL") == [["t"]]


def test_a_refused_subscription_is_reported_and_repeated(daemon, postgres, sink):
    broker = daemon()
    program = sink(broker, "topic = restricted/a")
    wait_until(lambda: "restricted/a" in problem(broker, "sink_unsubscribed"), "the problem")
    (broker.directory / "acl").write_text(profile.RULES.replace("topic deny restricted/#\n", ""))
    reload(broker)
    wait_until(lambda: not problem(broker, "sink_unsubscribed"), "the subscription", program.text)
    with broker.connected() as client:
        client.publish("restricted/a", b"1", 1)
    wait_until(lambda: postgres.count() == 1, "the row", program.text)


def test_a_bridged_message_has_its_time_of_publication_and_one_row(pair, postgres, tmp_path):
    nodes = pair()
    nodes.await_sync()
    first = Sink(tmp_path / "first", nodes.primary.port, postgres)
    first.await_text("The database accepts rows")
    wait_until(lambda: subscribed(nodes.primary), "the subscription")
    first.stop()
    with Client(nodes.port) as bridge, Client(nodes.port) as device, Client(nodes.port) as reader:
        reader.connect(props={"user_property": [("tandemq-message", "1")]})
        reader.subscribe(("#", 1))
        bridge.connect(props={"user_property": [("tandemq-bridge", "1")]})
        device.connect()
        for number, client in enumerate((bridge, bridge, bridge, device)):
            client.publish("a", str(number), 1, props={"user_property": [
                ("tandemq-via", f"5000 {number} far"), ("tandemq-published", "6000")]})
        identities = [dict(reader.expect(wire.PUBLISH).props["user_property"])["tandemq-message"]
                      for _ in range(2)]
    # Rows that were written but not acknowledged.
    for number, identity in enumerate(identities):
        _, message_id, cluster = identity.split(" ", 2)
        postgres.sql(f"""INSERT INTO mqtt VALUES (
            to_timestamp(5), 'a', {number}, NULL, '', '{cluster}', {message_id})""")
    nodes.kill()
    nodes.launch()
    second = Sink(tmp_path / "second", nodes.port, postgres)
    await_empty_queues(nodes.primary)
    second.stop()
    assert postgres.sql("SELECT value, time = to_timestamp(5), time > to_timestamp(6) FROM mqtt "
                        "ORDER BY id") == [
        ["0", "t", "f"], ["1", "t", "f"], ["2", "t", "f"], ["3", "f", "t"]]


@pytest.mark.parametrize("encoding, stored", [("SQL_ASCII", "2"), ("LATIN1", "1")])
@pytest.mark.once
def test_a_database_without_unicode_stops_at_no_character(daemon, postgres, sink, encoding, stored):
    name = f"{encoding.lower()}_{profile.threads}"  # The variants share the server.
    postgres.sql(f"CREATE DATABASE {name} OWNER sink ENCODING {encoding} TEMPLATE template0")
    broker = daemon()
    sink(broker, f"database = host=127.0.0.1 port={postgres.port} dbname={name} user=sink")
    wait_until(lambda: subscribed(broker), "the subscription")
    with broker.connected() as client:
        for topic, payload in (("a", '"\\u00b0"'), ("a", '"\\u20ac"'), ("\u20ac", "text")):
            client.publish(topic, payload, 1)
    await_empty_queues(broker)
    assert postgres.sql("SELECT count(*), count(json) FROM mqtt WHERE topic = 'a'", name) == [
        ["2", stored]]


def test_messages_wait_while_the_database_is_away(daemon, postgres, sink):
    broker = daemon("--queue_full=reject", "--limits.max_queued_messages=10")
    program = sink(broker)
    wait_until(lambda: subscribed(broker), "the subscription")
    postgres.kill()
    with broker.connected() as client:
        for number in range(3_000):
            client.publish("a", str(number), 1)
    program.await_text("The database accepts no rows, so messages wait in the broker: ")
    program.await_text("Connection refused")  # The first attempt may have had the old connection.
    postgres.start()
    wait_until(lambda: postgres.count() == 3_000, "the rows", program.text)


def test_what_is_wrong_with_the_database_is_said_and_can_be_mended(daemon, postgres, sink):
    broker = daemon()
    program = sink(broker, password="wrong")
    program.await_text('password authentication failed for user "sink"')
    with broker.connected() as client:
        wait_until(lambda: subscribed(broker), "the subscription")
        client.publish("a", b"1", 1)
        program.password_file.write_text("right\n")
        wait_until(lambda: postgres.count() == 1, "the row", program.text)
        postgres.sql("ALTER TABLE mqtt DROP COLUMN json")
        client.publish("a", b"2", 1)
        program.await_text('column "json" of relation "mqtt" does not exist; compare the table with')
        postgres.sql("ALTER TABLE mqtt ADD json jsonb")
        wait_until(lambda: postgres.count() == 2, "the row", program.text)


def test_a_full_disk_of_the_database_is_said_and_loses_nothing(daemon, tmp_path):
    postgres = Postgres(small="10M")
    try:
        postgres.sql(f"CREATE TABLESPACE small LOCATION '{postgres.small_disk}'", "postgres")
        postgres.sql("GRANT CREATE ON TABLESPACE small TO sink; "
                     "ALTER ROLE sink SET default_tablespace = small", "postgres")
        broker = daemon()
        program = Sink(tmp_path / "sink", broker.port, postgres)
        wait_until(lambda: subscribed(broker), "the subscription")
        with broker.connected() as client:
            # Otherwise the first batch could be larger than the disk.
            client.publish("a", os.urandom(100_000), 1)
            wait_until(lambda: postgres.count() == 1, "the first row", program.text)
            for _ in range(199):
                client.publish("a", os.urandom(100_000), 1)
        program.await_text("No space left on device; free disk space on the database server")
        assert 0 < postgres.count() < 200
        postgres.sql("ALTER TABLE mqtt SET TABLESPACE pg_default")
        wait_until(lambda: postgres.count() == 200, "the rows", program.text)
        program.stop()
    finally:
        postgres.remove()


def test_a_table_of_partitions_works_and_a_missing_one_loses_nothing(daemon, postgres, sink):
    """As TimescaleDB, it wants the time in each unique key."""
    postgres.sql("""CREATE TABLE mqtt (time timestamptz NOT NULL, topic text NOT NULL, value float8,
        json jsonb, payload bytea NOT NULL, cluster text NOT NULL, id bigint NOT NULL,
        UNIQUE (time, cluster, id)) PARTITION BY RANGE (time); ALTER TABLE mqtt OWNER TO sink""")
    broker = daemon()
    program = sink(broker)
    wait_until(lambda: subscribed(broker), "the subscription")
    with broker.connected() as client:
        client.publish("a", b"1", 1)
    program.await_text("create a partition for the time of these messages")
    postgres.sql("CREATE TABLE mqtt_rest PARTITION OF mqtt DEFAULT; GRANT ALL ON mqtt_rest TO sink")
    wait_until(lambda: postgres.count() == 1, "the row", program.text)


def test_topics_that_are_no_longer_wanted_are_unsubscribed(daemon, postgres, sink):
    broker = daemon()
    program = sink(broker, "topic = a", "topic = b/#")
    wait_until(lambda: subscribed(broker), "the subscription")
    program.stop()
    program.conf.write_text(program.conf.read_text().replace("topic = a\n", "topic = c\n"))
    program.start()

    def filters():
        rows = broker.ask_rows("subscriptions list")
        return {row["filter"] for row in rows if row.get("client") == "$sink/postgresql"}

    wait_until(lambda: filters() == {"b/#", "c"}, "the new subscriptions", program.text)
    with broker.connected() as client:
        for topic in ("a", "b/1", "c"):
            client.publish(topic, b"1", 1)
    wait_until(lambda: postgres.count() == 2, "the rows")
    assert postgres.sql("SELECT topic FROM mqtt ORDER BY id") == [["b/1"], ["c"]]


def test_the_login_of_the_broker_is_said_to_be_wrong(daemon, postgres, sink, tmp_path):
    passwords, secret = tmp_path / "passwords", tmp_path / "secret"
    subprocess.run(["mosquitto_passwd", "-b", "-c", passwords, "sink", "right"], check=True,
                   stderr=subprocess.DEVNULL)
    secret.write_text("wrong\n")
    broker = daemon(f"--auth.password_file={passwords}", "--auth.anonymous=false",
                    "--auth.trust=sink user sink")
    program = sink(broker, "broker.user = sink", f"broker.password_file = {secret}")
    program.await_text("check broker.user and broker.password_file")
    program.stop()
    secret.write_text("right\n")
    program.start()
    wait_until(lambda: subscribed(broker), "the subscription", program.text)


def test_the_sink_connects_with_tls_and_verifies_the_broker(daemon, postgres, sink, tmp_path):
    authority, port = Authority(tmp_path / "authority"), free_port()
    served, own = authority.issue("broker"), authority.issue(profile.USER)
    broker = daemon(f"--listener=mqtts://127.0.0.1:{port}?cert={served.cert}&key={served.key}"
                    f"&ca={authority.pem}&client_cert=required")
    lines = (f"broker = mqtts://127.0.0.1:{port}", f"broker.cert = {own.cert}",
             f"broker.key = {own.key}")
    program = sink(broker, *lines, f"broker.ca = {authority.pem}")
    wait_until(lambda: subscribed(broker), "the subscription", program.text)
    with broker.connected() as client:
        client.publish("hall", b"1", 1)
    wait_until(lambda: postgres.count() == 1, "the row", program.text)
    await_empty_queues(broker)

    other = Authority(tmp_path / "other")
    distrustful = sink(broker, *lines, f"broker.ca = {other.pem}")
    distrustful.await_text("its certificate is refused")
    assert "normal on a standby" not in distrustful.text()


@pytest.mark.once
def test_a_wrong_file_is_named(tmp_path):
    conf = tmp_path / "s.conf"
    conf.write_text("colour = red\n")
    done = subprocess.run([SINK, f"--config={conf}", "--check-config"], capture_output=True,
                          text=True, timeout=10)
    assert done.returncode == 1 and "s.conf:1: colour: the key is not known" in done.stderr


@pytest.mark.once
def test_check_config_reads_the_tls_files(tmp_path):
    conf = tmp_path / "s.conf"
    conf.write_text(f"topic = hall/#\nbroker = mqtts://localhost\nbroker.ca = {tmp_path}/missing\n")
    done = subprocess.run([SINK, f"--config={conf}", "--check-config"], capture_output=True,
                          text=True, timeout=10)
    assert done.returncode == 1 and f"broker.ca = '{tmp_path}/missing'" in done.stderr, done


@pytest.mark.once
def test_sparkplug_values_keep_their_names_when_the_sink_restarts(daemon, postgres, sink):
    broker = daemon()
    running = sink(broker)
    wait_until(lambda: subscribed(broker), "the sink", running.text)
    birth, data = (sparkplug.topic(kind, "oven") for kind in ("NBIRTH", "NDATA"))
    long_name = "celsius" * 20  # PostgreSQL wraps the base64 of its birth.
    with broker.connected() as edge:
        edge.publish(data, sparkplug.aliased(-1), qos=1)
        edge.publish(birth, sparkplug.aliased(-2, long_name), qos=1)
        await_empty_queues(broker)
        running.stop()
        edge.publish(data, sparkplug.aliased(-3), qos=1)
        edge.publish(birth, sparkplug.aliased(-4, "bar"), qos=1)
        edge.publish(data, sparkplug.aliased(-5), qos=1)
        edge.publish(data, sparkplug.aliased(-6)[:-1], qos=1)
    running.start()
    await_empty_queues(broker)
    assert postgres.sql("SELECT json#>>'{metrics,0,name}', value FROM mqtt ORDER BY id") == [
        ["", ""], [long_name, "-2"], [long_name, "-3"], ["bar", "-4"], ["bar", "-5"], ["", ""]]
