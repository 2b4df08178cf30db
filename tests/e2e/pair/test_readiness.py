"""A standby's prerequisites for a takeover: free ports, the passwords and rules of today, and the
secret of the pair."""

import contextlib
import json
import socket

from support.doctor import ERROR, OK, await_finding, has
from support.monitoring import run_health
from support.pair import SHORT_TIMEOUTS, write_secret


@contextlib.contextmanager
def listening(port):
    """Another process has the port of a standby; here it is the test."""
    with socket.socket() as other:
        other.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        other.bind(("127.0.0.1", port))
        other.listen()
        yield


def test_a_standby_whose_port_is_taken_does_not_take_over(pair):
    cluster = pair(*SHORT_TIMEOUTS, policy="heartbeat")
    cluster.await_sync()
    a, b = cluster.primary, cluster.standby
    with listening(b.port):
        cluster.until(lambda: not json.loads(run_health(b).stdout)["ready"], "b to notice")
        assert run_health(b).returncode == 1
        a.await_text("b could not take over")
        await_finding(a, "pair", ERROR, "is in use by another process")
        assert has(b, "pair", ERROR, "is in use by another process")
        refused = a.ctl("switchover")
        assert refused.returncode == 1 and "could not serve clients" in refused.stderr, refused
        term = a.status()["term"]
        a.kill()
        cluster.until(lambda: b.status()["failover"]["role"] == "reconciling", "b to give up")
        assert b.status()["term"] == term and not b.says("restarts with its new role")
        assert "in use" in b.ctl("promote", "--force").stderr
        a.launch()
        cluster.until(a.leads, "a to lead again")
        cluster.await_sync()
    cluster.until(lambda: b.ask("health")["ready"], "b to notice")
    assert run_health(b).returncode == 0
    a.kill()
    cluster.await_takeover()


def test_the_primary_learns_between_two_pings_that_a_fault_has_ended(pair):
    cluster = pair("--heartbeat.interval_ms=10000")
    cluster.await_sync()
    a, b = cluster.primary, cluster.standby
    with listening(b.port):
        a.await_text("b could not take over")
    cluster.until(lambda: b.ask("health")["ready"], "b to notice")
    cluster.switch_over(a)


def test_restart_ends_if_the_standby_refuses_to_lead(pair, tmp_path, monkeypatch):
    # The check of /etc/tandemq needs the installed package; tests/e2e/packages covers it.
    (tmp_path / "runuser").symlink_to("/bin/true")
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    cluster = pair()
    cluster.await_sync()
    with listening(cluster.standby.port):
        cluster.primary.await_text("b could not take over")
        done = cluster.primary.ctl("restart", "--timeout=2s")
    assert done.returncode == 1 and "is in use by another process" in done.stderr, done
    assert cluster.primary.says("; clients are paused") <= 7


def test_the_secret_is_changed_without_an_outage(pair):
    cluster = pair()
    cluster.await_sync()
    a, b = cluster.nodes
    old = cluster.secret.read_text()
    new = write_secret(cluster.secret).read_text()

    def reload(node, text):
        cluster.secret.write_text(text)
        reloaded = node.ctl("config", "reload")
        assert reloaded.returncode == 0, reloaded.stderr

    reload(a, new + old)
    cluster.secret.write_text(old)
    b.restart()  # It has the old one alone, and dials.
    cluster.await_sync()
    await_finding(a, "settings", OK, "the same users")
    reload(b, new + old)
    cluster.switch_over(b)  # Now the one that dials has the new one first, too.
    cluster.await_sync()
    reload(a, new)
    reload(b, new)
    cluster.switch_over(a)
    cluster.await_sync()
