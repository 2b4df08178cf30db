"""A replay restores sessions, reports changes to the configuration, and survives a crash."""

import concurrent.futures

import pytest

from support import wire
from support.ctl import ctl_of
from support.diverged import KEEP, await_problem, publishing, set_aside
from support.logins import lets_in, scram_line
from support.pair import rows
from support.postgres import Postgres, Sink

PAGE = 1_000
MESSAGES = 2_500
PADDING = b"." * 400


def test_a_session_that_only_the_loser_had_is_restored_with_its_subscriptions(pair):
    def serve(node):
        with node.connected(client_id="late", clean=False, props=KEEP) as late:
            late.subscribe(("late/#", 1))
        publishing("late/1", "late/2")(node)

    cluster = pair()
    b = cluster.nodes[1]
    set_aside(cluster, serve)
    assert rows(b, "diverged", "replay") == [
        {"published": 2, "no_subscriber": 0, "skipped": 0, "sessions": 1}]
    with b.connected() as sender:
        sender.publish("late/3", b"new", 1)
    with b.connected(client_id="late", clean=False, props=KEEP) as late:
        for payload in ("0", "1", "new"):
            late.take(payload)
    cluster.await_equal()


def test_a_user_that_the_loser_had_deleted_is_a_problem_until_it_is_deleted_again(pair, tmp_path):
    def files_of(name):
        (tmp_path / f"passwd-{name}").write_text(scram_line("anna", "x") + scram_line("carl", "x"))
        (tmp_path / f"acl-{name}").write_text("pattern readwrite #\npattern readwrite spBv1.0/#\n")
        return (f"--auth.password_file={tmp_path}/passwd-{name}",
                f"--auth.acl_file={tmp_path}/acl-{name}", "--auth.anonymous=true")

    def configure(node):
        ctl_of(node).text("passwd", "delete", "carl")
        (tmp_path / "acl-a").write_text("pattern readwrite #\n")
        ctl_of(node).text("config", "reload")

    def await_users(is_expected):
        for node in cluster.nodes:
            cluster.until(lambda: is_expected(node.problem("deleted_user")),
                          f"users on {node.name}")

    cluster = pair(own=files_of)
    a, b = cluster.nodes
    set_aside(cluster, configure)
    await_users(lambda finding: finding.endswith("can therefore still log in: carl."))
    assert rows(b, "diverged", "replay")[-1]["differences"] == [
        "acl: 0 lines added, 1 removed", "  - 2: pattern readwrite spBv1.0/#",
        "passwd: removed carl"]
    await_problem(cluster, "")
    assert lets_in(b, "carl", "x") and a.problem("deleted_user") and b.problem("deleted_user")
    ctl_of(b).text("passwd", "delete", "carl")
    await_users(lambda finding: not finding)


@pytest.fixture
def postgres():
    server = Postgres()
    yield server
    server.remove()


@pytest.mark.parametrize("victim", ["standby", "primary"])
def test_a_replay_that_is_killed_halfway_gives_the_sink_each_row_once_and_no_will(
        pair, proxy, postgres, tmp_path, victim):
    def serve(node):
        with node.connected() as watcher:
            watcher.subscribe(("t/will", 1))
            node.connected(will=wire.Will("t/will", b"dead", 1)).drop()
            watcher.take("dead")
        publishing(*["late"] * MESSAGES, payload=PADDING)(node)

    def queued():
        session = cluster.primary.ask("clients show", client="$sink/postgresql")
        return session["inflight"] + session["queued"]

    cluster = pair(peer_ports=proxy.between)
    a, b = cluster.nodes
    first = Sink(tmp_path / "first", a.port, postgres)
    cluster.until(lambda: a.ask_rows("subscriptions list"), "the subscription of the sink")
    first.stop()
    set_aside(cluster, serve)
    before = queued()
    # The primary stores the second page, but its record does not reach the standby.
    proxy.to["a"].stall(after_bytes=PAGE * len(PADDING) * 3 // 2)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        interrupted = pool.submit(a.ctl, "diverged", "replay")
        cluster.until(lambda: queued() == before + 2 * PAGE, "the second page")
        (a if victim == "standby" else b).kill()
        proxy.cut()
        proxy.to["a"].resume()
        assert interrupted.result().returncode != 0
    a.launch() if victim == "standby" else cluster.launch()
    cluster.await_sync()
    await_problem(cluster, f"a: .*: {MESSAGES:,} acknowledged messages, .*")
    assert rows(b, "diverged", "replay")[-1]["published"] == MESSAGES - PAGE
    await_problem(cluster, "")
    assert queued() == before + MESSAGES + (PAGE if victim == "standby" else 0)

    second = Sink(tmp_path / "second", cluster.port, postgres)
    cluster.until(lambda: queued() == 0, "the sink to acknowledge everything")
    second.stop()
    assert postgres.sql("SELECT topic, count(*), count(DISTINCT payload) FROM mqtt "
                        "WHERE topic IN ('late', 't/will') GROUP BY topic") == [
        ["late", str(MESSAGES), str(MESSAGES)]]
