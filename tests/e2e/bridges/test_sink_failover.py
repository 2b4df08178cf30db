"""The PostgreSQL sink stores each message once through a failover of the database, or reports the
loss. tests/e2e/long/test_postgresql_failovers.py repeats failovers under load."""

import contextlib
import re
import subprocess

import pytest

from support.paths import ROOT
from support.postgres import Sink
from support.postgres_pair import PostgresPair, unacknowledged
from support.wait import wait_until

pytestmark = [pytest.mark.once, pytest.mark.xdist_group("sink_failover")]  # They share the servers.


@pytest.fixture(scope="module")
def shared_servers():
    with contextlib.closing(PostgresPair()) as started:
        yield started


@pytest.fixture
def servers(shared_servers):
    if shared_servers.standby.process.poll() is not None:
        shared_servers.standby.start()
    shared_servers.move_address()
    shared_servers.primary.sql("DROP OWNED BY sink; ALTER ROLE sink RESET ALL")
    return shared_servers


def publish(broker, *payloads):
    with broker.connected() as client:
        for payload in payloads:
            client.publish("hall", str(payload), 1)


def store(broker, sink, *payloads):
    publish(broker, *payloads)
    wait_until(lambda: unacknowledged(broker) == 0, "the acknowledgements", sink.text)


def has_lost_rows(broker, table):
    return any((row.get("kind"), row.get("subject")) == ("sink_lost_rows", f"$sink/{table}")
               for row in broker.ask_rows("problems", all=True))


def test_the_sink_leaves_a_former_primary_on_every_route(daemon, servers, tmp_path):
    broker = daemon()
    with servers.sink_for_each_route(tmp_path, broker) as sinks:
        publish(broker, 1)
        servers.fail_over()
        publish(broker, 2)
        for table in ("address", "pooled_address"):
            sinks[table].await_text("read-only")
        servers.move_address()
        for table, sink in sinks.items():
            wait_until(lambda t=table: unacknowledged(broker, t) == 0, table, sink.text)
            assert servers.primary.sql(f"SELECT value FROM {table} ORDER BY id") == [["1"], ["2"]]
        wait_until(lambda: not broker.problem("sink_stalled"), "the end of the problem")
        assert not broker.problem("sink_lost_rows")


@pytest.mark.parametrize("table, value", [("mqtt", 2), ("mqtt_refused", -2)])
def test_a_row_waits_for_the_standby_however_its_commit_is_interrupted(
        daemon, servers, tmp_path, table, value):
    broker, primary = daemon(), servers.primary
    primary.sql("ALTER ROLE sink SET client_min_messages = error; "
                "ALTER ROLE sink SET synchronous_commit = off")

    def waiting_commit():
        assert unacknowledged(broker) == 1
        return primary.waiting_commits()

    with servers.sink(tmp_path / "sink", broker, "hosts") as sink:
        primary.sql("ALTER TABLE mqtt ADD CHECK (value > 0)")
        store(broker, sink, 1, -1)
        servers.standby.stop()
        publish(broker, value)
        [pid] = wait_until(waiting_commit, "the commit", sink.text)
        primary.sql(f"SELECT pg_cancel_backend({pid})")
        sink.await_text("the wait for the synchronous standby was cancelled")
        wait_until(waiting_commit, "the commit after the cancellation", sink.text)
        primary.stop()
        primary.start()
        wait_until(waiting_commit, "the commit after the restart", sink.text)
        servers.fail_over()
        store(broker, sink)
        assert servers.primary.sql(f"SELECT abs(value) FROM {table} ORDER BY id") == [["1"], ["2"]]
        assert not sink.says("has lost rows")


def test_rows_that_an_asynchronous_standby_lacks_are_reported(daemon, servers, tmp_path):
    broker = daemon()
    servers.primary.sql("ALTER ROLE sink SET synchronous_commit = local")
    with servers.sink_for_each_route(tmp_path, broker) as sinks:
        servers.primary.sql("COMMENT ON TABLE hosts IS 'This commit waits for the standby.'")
        servers.standby.stop()
        publish(broker, *range(100))
        wait_until(lambda: not any(unacknowledged(broker, table) for table in sinks), "the rows")
        sinks["hosts"].kill()
        servers.fail_over()
        servers.move_address()
        sinks["hosts"].start()
        wait_until(lambda: has_lost_rows(broker, "hosts"), "the report of a new, idle sink",
                   sinks["hosts"].text)
        publish(broker, 100)
        for table, sink in sinks.items():
            wait_until(lambda t=table: unacknowledged(broker, t) == 0, table, sink.text)
            wait_until(lambda t=table: has_lost_rows(broker, t), table)
            assert sink.text().count("has lost rows") == 1


def test_published_tables_allow_deletion_which_is_no_loss(daemon, servers, tmp_path):
    broker, primary = daemon(), servers.primary
    guide = (ROOT / "docs/guides/postgresql.md").read_text()
    with servers.sink(tmp_path / "sink", broker, "address") as sink:
        primary.sql("ALTER TABLE mqtt ADD CHECK (value > 0)")
        store(broker, sink, 1, -1)
        primary.sql("SET ROLE sink; CREATE PUBLICATION rows FOR TABLE mqtt, mqtt_refused")
        primary.sql(re.search(r"(?m)^DELETE FROM mqtt .*", guide)[0])
        primary.sql("DELETE FROM mqtt; DELETE FROM mqtt_refused")
        store(broker, sink, "+21.5", "021.5", "+2.150000E+01")
        assert primary.count("value = 21.5") == 3
        assert not sink.says("has lost rows")


def test_a_table_that_another_sink_is_creating_is_no_problem(daemon, servers, tmp_path):
    broker, primary = daemon(), servers.primary
    with servers.sink(tmp_path / "first", broker, "address") as first:
        schema = first.run("--print-schema").stdout
    primary.sql("DROP TABLE mqtt")
    with subprocess.Popen(primary.psql(), stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          text=True) as rival, contextlib.ExitStack() as stack:
        print(f"SET ROLE sink; BEGIN; {schema} SELECT 1;", file=rival.stdin, flush=True)
        assert rival.stdout.readline() == "1\n"
        second = Sink(tmp_path / "second", broker.port, primary)
        stack.callback(second.kill)
        wait_until(lambda: primary.sql("SELECT 1 FROM pg_locks WHERE NOT granted"), "the conflict")
        rival.communicate("COMMIT;")
        second.await_text("The database accepts rows")
        assert not second.says("accepts no rows")


def test_queue_list_counts_the_messages_in_flight_to_a_stalled_sink(daemon, servers, tmp_path):
    broker = daemon()
    with servers.sink(tmp_path / "sink", broker, "address") as sink:
        sink.freeze()
        publish(broker, 1, 2, 3)
        [queue] = broker.ask_rows("queue list")
        assert (queue["total"], queue["inflight"], queue["queued"]) == (3, 3, 0)
