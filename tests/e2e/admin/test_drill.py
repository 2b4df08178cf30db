"""`tandemqctl drill`: a failover there and back that is measured, and what it is refused for."""

import json
import subprocess

from support.ctl import Ctl
from support.flow import Flow, Queue
from support.pair import PAIR_TIMEOUT_S
from support.paths import CTL

LOAD = 100  # Messages before and behind a drill.


def probes(pair):
    return "--probe=" + ",".join(f"127.0.0.1:{node.port}" for node in pair.nodes)


def drill(pair, node, *words):
    """The exit code, the rows by step and what, and what was said on the way."""
    done = node.ctl("drill", probes(pair), *words)
    rows = {}
    for row in map(json.loads, done.stdout.splitlines()):
        rows.setdefault(row["step"], {})[row["item"]] = row["value"]
    return done.returncode, rows, done.stderr


def test_a_drill_under_load_ends_as_it_began(pair):
    cluster = pair()
    queue = Queue(cluster)
    cluster.await_sync()
    with Flow(cluster, rate=500) as flow:
        cluster.tries_both = True
        cluster.until(lambda: flow.acknowledged >= LOAD, "traffic")
        leader = cluster.primary
        code, rows, said = drill(cluster, leader)
        assert code == 0, f"{said}\n{rows}\n{cluster.text()}"
        wanted = flow.acknowledged + LOAD
        cluster.until(lambda: flow.acknowledged >= wanted, "traffic")
    cluster.tries_both = False
    assert leader.leads()
    assert "tandemq-drill" not in json.dumps(leader.ask_rows("problems"))
    assert list(rows) == ["before", "switchover", "switched", "switchback", "after", "result"]
    print(rows)
    for step, to in (("switchover", "b"), ("switchback", "a")):
        assert rows[step]["primary"] == to
        assert rows[step]["time without service, ms"] > 0
        assert rows[step]["records lost"] == 0
        assert rows[step]["- responses"] > 0
    terms = [rows[step]["term"] for step in ("before", "switchover", "switchback")]
    assert terms == [terms[0], terms[0] + 1, terms[0] + 2]
    for step in ("before", "after"):
        assert rows[step]["digest of a"] == rows[step]["digest of b"]
        assert rows[step]["persistent sessions of a"] == 2  # Of the queue and the flow.
    assert rows["switched"]["persistent sessions of a"] == 2
    assert rows["after"]["log position of a"] > rows["before"]["log position of a"]
    result = rows["result"]
    assert result["RPO, records"] == 0 and result["as before"] is True
    gaps = [rows[step]["time without service, ms"] for step in ("switchover", "switchback")]
    assert result["RTO, ms"] == max(gaps)
    assert "the leadership moves to b" in said and "moves back to a" in said
    queue.expect_all(cluster, flow)


def test_a_drill_is_shown_as_a_table(pair):
    cluster = pair()
    cluster.await_sync()
    done = subprocess.run([CTL, f"--socket={cluster.primary.directory / 'admin.sock'}", "drill",
                           probes(cluster)], capture_output=True, text=True,
                          timeout=2 * PAIR_TIMEOUT_S)
    assert done.returncode == 0, done.stderr
    lines = done.stdout.splitlines()
    assert lines[0].split() == ["STEP", "ITEM", "VALUE"]
    assert lines[-1].split() == ["result", "as", "before", "yes"]


def test_a_drill_is_refused_where_nobody_could_take_over(pair):
    cluster = pair()
    cluster.await_equal()
    code, rows, said = drill(cluster, cluster.standby)
    assert code == 1 and not rows and "run the drill on the primary, a" in said
    cluster.standby.kill()
    cluster.until(lambda: not cluster.primary.status()["peer"]["connected"], "the link to end")
    code, rows, said = drill(cluster, cluster.primary)
    assert code == 1 and not rows and "No standby is connected" in said
    assert cluster.primary.leads()
    cluster.standby.launch()
    cluster.await_sync()


def test_a_drill_is_refused_where_no_client_is_served(pair):
    cluster = pair()
    cluster.await_sync()
    done = cluster.primary.ctl("drill", f"--probe=127.0.0.1:{cluster.standby.port}")
    assert done.returncode == 1 and not done.stdout
    assert f"no client is served at 127.0.0.1:{cluster.standby.port}" in done.stderr
    assert cluster.primary.ctl("drill", "--probe=nonsense").returncode == 1
    assert cluster.primary.ctl("drill", "--timeout=soon").returncode == 2
    assert cluster.primary.leads()


def test_a_drill_without_its_second_half_says_who_leads(pair, proxy):
    cluster = pair(peer_ports=proxy.between)
    cluster.await_sync()
    proxy.refusing = True  # The link lasts until the first move, and there is no new one.
    code, _, said = drill(cluster, cluster.primary, "--timeout=2s")
    assert code == 1 and cluster.standby.leads()
    assert "The drill has failed: the pair was not in sync again" in said and "tandemqctl" in said
    proxy.allow()
    cluster.find_primary()
    cluster.await_equal()


def test_a_drill_waits_for_a_frozen_node_no_longer_than_its_timeout(pair):
    cluster = pair()
    cluster.await_sync()
    frozen = cluster.primary
    frozen.pause()
    try:  # Without --timeout it would wait as long as ctl() does.
        code, _, said = drill(cluster, frozen, "--timeout=500ms")
    finally:
        frozen.go_on()
    assert code == 1 and "does not respond" in said


def test_a_broker_alone_has_nothing_to_rehearse(daemon):
    assert "no peer" in Ctl(daemon().directory / "admin.sock").refused("drill")
