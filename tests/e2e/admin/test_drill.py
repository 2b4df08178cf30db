"""`tandemqctl drill`: a failover there and back that is measured, and what it is refused for."""

import json
import subprocess

from support.ctl import Ctl
from support.flow import Flow, Queue
from support.pair import PAIR_TIMEOUT_S
from support.paths import CTL

LOAD = 100  # Messages before and behind a drill.


def probes(one):
    return "--probe=" + ",".join(f"127.0.0.1:{node.port}" for node in one.nodes)


def drill(one, node, *words):
    """The exit code, the rows by step and what, and what was said on the way."""
    done = node.ctl("drill", probes(one), *words)
    rows = {}
    for row in map(json.loads, done.stdout.splitlines()):
        rows.setdefault(row["step"], {})[row["item"]] = row["value"]
    return done.returncode, rows, done.stderr


def test_a_drill_under_load_ends_as_it_began(pair):
    one = pair()
    queue = Queue(one)
    one.await_sync()
    with Flow(one, rate=500) as flow:
        one.tries_both = True
        one.until(lambda: flow.acknowledged >= LOAD, "traffic")
        leader = one.primary
        code, rows, said = drill(one, leader)
        assert code == 0, f"{said}\n{rows}\n{one.text()}"
        wanted = flow.acknowledged + LOAD
        one.until(lambda: flow.acknowledged >= wanted, "traffic")
    one.tries_both = False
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
    queue.expect_all(one, flow)


def test_a_drill_is_shown_as_a_table(pair):
    one = pair()
    one.await_sync()
    done = subprocess.run([CTL, f"--socket={one.primary.directory / 'admin.sock'}", "drill",
                           probes(one)], capture_output=True, text=True, timeout=2 * PAIR_TIMEOUT_S)
    assert done.returncode == 0, done.stderr
    lines = done.stdout.splitlines()
    assert lines[0].split() == ["STEP", "ITEM", "VALUE"]
    assert lines[-1].split() == ["result", "as", "before", "yes"]


def test_a_drill_is_refused_where_nobody_could_take_over(pair):
    one = pair()
    one.await_equal()
    code, rows, said = drill(one, one.standby)
    assert code == 1 and not rows and "run the drill on the primary, a" in said
    one.standby.kill()
    one.until(lambda: not one.primary.status()["peer"]["connected"], "the link to end")
    code, rows, said = drill(one, one.primary)
    assert code == 1 and not rows and "No standby is connected" in said
    assert one.primary.leads()
    one.standby.launch()
    one.await_sync()


def test_a_drill_is_refused_where_no_client_is_served(pair):
    one = pair()
    one.await_sync()
    done = one.primary.ctl("drill", f"--probe=127.0.0.1:{one.standby.port}")
    assert done.returncode == 1 and not done.stdout
    assert f"no client is served at 127.0.0.1:{one.standby.port}" in done.stderr
    assert one.primary.ctl("drill", "--probe=nonsense").returncode == 1
    assert one.primary.ctl("drill", "--timeout=soon").returncode == 2
    assert one.primary.leads()


def test_a_drill_without_its_second_half_says_who_leads(pair, proxy):
    one = pair(peer_ports=proxy.between)
    one.await_sync()
    proxy.refusing = True  # The link lasts until the first move, and there is no new one.
    code, _, said = drill(one, one.primary, "--timeout=2s")
    assert code == 1 and one.standby.leads()
    assert "The drill has failed: the pair was not in sync again" in said and "tandemqctl" in said
    proxy.allow()
    one.find_primary()
    one.await_equal()


def test_a_drill_waits_for_a_frozen_node_no_longer_than_its_timeout(pair):
    one = pair()
    one.await_sync()
    frozen = one.primary
    frozen.pause()
    try:  # Without --timeout it would wait as long as ctl() does.
        code, _, said = drill(one, frozen, "--timeout=500ms")
    finally:
        frozen.go_on()
    assert code == 1 and "does not respond" in said


def test_a_broker_alone_has_nothing_to_rehearse(daemon):
    assert "no peer" in Ctl(daemon().directory / "admin.sock").refused("drill")
