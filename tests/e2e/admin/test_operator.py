"""Commands with which operators and scripts query a pair: status, events, wait, health, verify."""

import json
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from support.broadcasts import import_sessions
from support.ctl import Ctl
from support.fake_standby import FakeStandby
from support.monitoring import run_health
from support.pair import PAIR_TIMEOUT_S, events, role_of
from support.paths import CTL
from support.wait import wait_until


def own_steps(node):
    return [row for row in events(node, "--kind=role") if row["node"] == node.name and "to" in row]


def steps(node):
    return [(row["from"], row["to"], row["event"]) for row in own_steps(node)]


def test_the_status_says_why_a_node_has_its_role_and_what_it_would_do(pair):
    cluster = pair(policy="heartbeat")
    cluster.await_sync()
    cluster.until(lambda: [role_of(node) for node in cluster.nodes] == ["paired", "insync"],
                  "a pair")
    primary = cluster.primary.status()["failover"]
    assert primary["event"] == "standby caught up" and primary["reason"]
    assert primary["since"] <= time.time() * 1000 + 1000
    assert primary["serves_if_peer_dies"]
    assert primary["if_peer_dies"].startswith("continues alone: at once if only its process dies")
    standby = cluster.standby.status()["failover"]
    assert standby["role"] == "insync" and standby["event"] == "in sync"
    assert standby["if_peer_dies"].startswith("takes over: at once if only its process dies")
    text = subprocess.run([CTL, f"--socket={cluster.standby.directory / 'admin.sock'}", "status"],
                          capture_output=True, text=True, timeout=PAIR_TIMEOUT_S).stdout
    assert "fails, this node takes over" in text


def test_a_pair_that_waits_for_its_operator_says_so(pair):
    cluster = pair()
    cluster.await_sync()
    cluster.until(lambda: role_of(cluster.standby) == "insync", "the standby's role")
    standby = cluster.standby.status()["failover"]
    assert not standby["serves_if_peer_dies"] and "tandemqctl promote" in standby["if_peer_dies"]


def test_events_are_kept_across_runs_and_restarts(pair):
    cluster = pair(policy="heartbeat")
    cluster.until(lambda: role_of(cluster.standby) == "insync", "the standby to be in sync")
    old, new = cluster.primary, cluster.standby
    cluster.kill()
    cluster.await_takeover()
    old.launch()
    cluster.until(lambda: role_of(old) == "insync", "the old primary to follow")
    took = steps(new)
    at = took.index(("insync", "claiming", "primary gone"))
    assert own_steps(new)[at + 1]["code"] == "took_over"
    history = steps(old)
    assert history[0] == ("", "reconciling", "started")
    assert ("promoting", "solo", "serving") in history  # Before it was killed,
    assert history.count(("", "reconciling", "started")) == 2  # and it has come back.
    assert history[-1][1] in ("syncing", "insync")
    terms = [row["term"] for row in own_steps(old)]
    assert terms == sorted(terms) and terms[-1] > terms[0]
    assert all(row["reason"] and row["at"] > 0 for row in own_steps(old))
    assert len(events(old, "-n", "2")) == 2


def test_damaged_files_about_the_last_run_are_no_reason_not_to_start(daemon):
    broker = daemon()
    broker.stop()
    for name in ("role.events", "roster", "probe"):
        (broker.directory / "data" / name).write_bytes(b"\0" * 100)
    broker.start()
    wait_until(lambda: broker.ask("status"), "the admin socket", broker.text)
    codes = [row["code"] for row in broker.ask_rows("events", kind="role")
             if row["code"] != "frozen"]
    assert codes == ["started", "stopped", "started"]


def waiting(node, *words):
    command = [CTL, f"--socket={node.directory / 'admin.sock'}", "--json", "wait", *words]
    return subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)


def test_wait_ends_when_the_node_leads_and_the_pair_is_in_sync(pair):
    cluster = pair(policy="heartbeat")
    done = cluster.primary.ctl("wait", "--role=primary", "--in-sync", "--timeout=30s")
    assert done.returncode == 0, done.stderr
    answer = json.loads(done.stdout)
    assert answer["role"] == "primary" and answer["in_sync"]
    assert cluster.standby.ctl("wait", "--role=insync", "--timeout=30s").returncode == 0
    waits = waiting(cluster.standby, "--role", "primary")
    cluster.kill()
    out, err = waits.communicate(timeout=PAIR_TIMEOUT_S)
    assert waits.returncode == 0, err
    assert json.loads(out)["role"] == "primary"
    cluster.await_takeover()


def test_wait_gives_up_in_time_and_says_what_it_has_seen(pair):
    cluster = pair()
    cluster.await_sync()

    def names_the_role():
        done = cluster.standby.ctl("wait", "--role=primary", "--timeout=100ms")
        assert done.returncode == 1 and "after 100ms waiting for primary. " in done.stderr
        return "for primary. This node is standby (" in done.stderr

    cluster.until(names_the_role, "a response within the timeout")  # A busy node may be too late.
    assert cluster.standby.ctl("wait", "--timeout=soon").returncode == 2
    assert cluster.standby.ctl("wait", "--role=king").returncode == 2


def test_wait_waits_for_a_broker_that_is_not_there_yet(daemon):
    broker = daemon()
    broker.stop()
    waits = waiting(broker, "--role=solo")
    broker.start()
    out, err = waits.communicate(timeout=PAIR_TIMEOUT_S)
    assert waits.returncode == 0, err
    assert json.loads(out)["failover"] == "solo"
    broker.stop()
    done = Ctl(broker.directory / "admin.sock").refused("wait", "--timeout=200ms")
    assert "timed out" in done and "cannot connect to a broker" in done
    broker.start()


def test_a_node_that_changes_its_role_is_never_reported_as_not_running(pair):
    cluster = pair()
    for _ in range(3):
        cluster.await_sync()
        former = cluster.primary
        with ThreadPoolExecutor() as pool:
            switched = pool.submit(lambda: (cluster.switch_over(cluster.standby),
                                            cluster.await_sync()))
            while not switched.done():
                assert "Is tandemqd running?" not in former.ctl("status").stderr
            switched.result()


def test_health_is_an_exit_code(pair):
    cluster = pair()
    cluster.await_sync()

    def health(node, *words):
        return run_health(node, *words).returncode

    cluster.until(lambda: health(cluster.standby) == 0, "the standby to be ready")
    assert [health(cluster.primary, word)
            for word in ("--live", "--ready", "--serving")] == [0, 0, 0]
    assert [health(cluster.standby, word)
            for word in ("--live", "--ready", "--serving")] == [0, 0, 1]
    assert json.loads(cluster.standby.ctl("health").stdout)["reason"]
    cluster.kill()
    cluster.until(lambda: health(cluster.standby) == 1, "the standby to know that it is alone")
    assert health(cluster.standby, "--live") == 0
    assert health(cluster.primary) == 2
    cluster.primary.launch()
    cluster.await_sync()


def queue_up(broker, sessions):
    for i in range(sessions):
        with broker.connected(client_id=f"s{i}", clean=False,
                              props={"session_expiry": 900}) as client:
            client.subscribe((f"t/{i}", 1))
            client.disconnect()
    with broker.connected() as client:
        for i in range(sessions):
            client.publish(f"t/{i}", b"x", 1, retain=i % 3 == 0)


def test_verify_compares_both_nodes_while_they_work(pair):
    cluster = pair()
    cluster.await_sync()
    queue_up(cluster, 300)
    done = cluster.primary.ctl("verify")
    assert done.returncode == 0, done.stderr
    answer = json.loads(done.stdout)
    assert answer["verdict"] == "equal" and answer["local_digest"] == answer["peer_digest"]
    assert answer["sessions"] >= 300 and answer["parts"] >= 2
    assert 0 < answer["first_lsn"] <= answer["last_lsn"]
    assert cluster.in_sync()


@pytest.mark.once
@pytest.mark.parametrize("role", ["primary", "standby"])
def test_verify_waits_for_a_comparison_that_outlasts_a_request(pair, proxy, role):
    """A request waits for 25 s, and each part of 256 sessions takes a round trip."""
    cluster = pair(peer_ports=proxy.between)
    import_sessions(cluster.primary, 27 * 256, qos=1)
    cluster.await_equal()
    proxy.to[cluster.standby.name].delay_s = 1
    began = time.monotonic()
    done = Ctl(getattr(cluster, role).directory / "admin.sock").run("verify", timeout_s=120)
    proxy.to[cluster.standby.name].delay_s = 0
    assert done.returncode == 0, done.stderr
    assert time.monotonic() - began > 25


@pytest.mark.once
def test_verify_waits_for_no_second_comparison_if_the_first_ends_between_requests(pair, proxy):
    cluster, parts = pair(peer_ports=proxy.between), 27
    import_sessions(cluster.primary, parts * 256, qos=1)
    cluster.await_equal()
    ctl = Ctl(cluster.primary.directory / "admin.sock")
    proxy.to[cluster.standby.name].delay_s = 1
    with pytest.raises(subprocess.TimeoutExpired):
        ctl.run("verify", timeout_s=5)
    cluster.until(lambda: "is still running" in cluster.primary.text(), "the request to end",
                  timeout_s=60)
    proxy.to[cluster.standby.name].delay_s = 0
    with cluster.primary.connected() as client:
        for i in range(parts):  # Each takes a round trip, like a part.
            client.publish(f"later/{i}", b"x", 1, retain=True)
    held, fresh = (json.loads(cluster.primary.ctl("verify").stdout) for _ in range(2))
    assert held["verdict"] == fresh["verdict"] == "equal"
    assert held["first_lsn"] + parts <= fresh["first_lsn"]


def test_verify_that_could_not_be_done_is_neither_yes_nor_no(pair):
    cluster = pair()
    cluster.await_sync()
    cluster.standby.kill()
    cluster.until(lambda: not cluster.primary.status()["peer"]["connected"], "the link to end")
    done = cluster.primary.ctl("verify")
    assert done.returncode == 2 and "no standby is connected" in done.stderr
    cluster.standby.launch()
    cluster.await_sync()


def test_events_of_a_broker_alone_and_its_settings_are_there_too(daemon):
    broker = daemon()
    ctl = Ctl(broker.directory / "admin.sock")
    wait_until(lambda: broker.ask("status"), "the admin socket", broker.text)
    assert [row["event"] for row in ctl.rows("events") if "event" in row] == ["started"]
    assert run_health(broker, "--serving").returncode == 0
    assert "Nothing was compared: no standby is connected" in ctl.refused("verify", code=2)


def verified(node):
    """Returns the output of `verify` once the standby has caught up."""
    wait_until(lambda: node.ask("verify"), "a comparison", node.text)
    done = node.ctl("verify")
    return done.returncode, json.loads(done.stdout)


def test_verify_finds_a_standby_that_differs(lone_primary):
    node, port, secret = lone_primary
    with FakeStandby(port, secret):
        code, answer = verified(node)
        assert code == 0 and answer["verdict"] == "equal"
    with FakeStandby(port, secret, answer=lambda digest: digest ^ 1):
        code, answer = verified(node)
        assert code == 1 and answer["verdict"] == "different" and answer["reason"]
        assert answer["local_digest"] != answer["peer_digest"]


@pytest.mark.once
def test_verify_waits_no_longer_for_a_standby_that_reports_no_digest(lone_primary):
    node, port, secret = lone_primary
    with FakeStandby(port, secret, answer=lambda digest: None):
        wait_until(lambda: node.status()["peer"]["in_sync"], "the standby to catch up", node.text)
        done = Ctl(node.directory / "admin.sock").run("verify", timeout_s=120)
    assert done.returncode == 2 and b"has not advanced" in done.stderr, done.stderr


VIP = ("--vip.address=203.0.113.10/24", "--vip.role_file={}/role", "--vip.claim_file={}/claim")


def test_keepalived_config_is_made_of_the_nodes_own_settings(daemon, tmp_path):
    words = [word.format(tmp_path) for word in VIP]
    broker = daemon("--node.id=n1", *words)
    ctl = Ctl(broker.directory / "admin.sock")
    wait_until(lambda: broker.ask("status"), "the admin socket", broker.text)
    named = ("--interface=eth9", "--local-ip=203.0.113.1", "--peer-ip=203.0.113.2", "--router-id=7")
    text = ctl.text("keepalived-config", *named)
    for line in ("router_id n1", f'file "{tmp_path}/role"', "interface eth9", "virtual_router_id 7",
                 "unicast_src_ip 203.0.113.1", "203.0.113.10/24", "weight 0 reverse"):
        assert line in text, text
    assert ctl.record("keepalived-config", *named)["config"] == text
    assert "--interface and --local-ip" in ctl.refused("keepalived-config")
    path = tmp_path / "tandemq.conf"
    path.write_text("node.id = n1\n" + "".join(
        word[2:].replace("=", " = ") + "\n" for word in words))
    offline = Ctl(tmp_path / "nobody.sock")
    assert offline.text("keepalived-config", f"--config={path}", *named) == text
    # Without --router-id: the last byte of the address, unless the pair already has an id.
    plain = ("keepalived-config", f"--config={path}", *named[:3])
    assert "virtual_router_id 10\n" in offline.text(*plain)
    (tmp_path / "keepalived.conf").write_text(text)
    assert offline.text(*plain) == text
    (tmp_path / "keepalived.conf").write_text("")  # As the shell does for "> keepalived.conf".
    assert b"virtual_router_id is the default, 10" in offline.run(*plain).stderr
    path.write_text("node.id = n1\n")
    assert "vip.address is not set" in offline.refused("keepalived-config", f"--config={path}")
    path.write_text("no.such = key\n")
    assert "no.such" in offline.refused("keepalived-config", f"--config={path}")


@pytest.mark.parametrize("node", [0, 1])
def test_the_settings_are_shown_by_either_node(pair, node):
    cluster = pair()
    rows = cluster.nodes[node].ctl("config", "show", "--changed")
    assert rows.returncode == 0, rows.stderr
    values = {row["key"]: row["value"] for row in map(json.loads, rows.stdout.splitlines())}
    assert values["failover.policy"] == "manual"
