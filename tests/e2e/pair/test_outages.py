"""The report of an outage: its cause, its length, and the clients that are back or missing."""

import contextlib
import subprocess
import time

import pytest

from support.alert_servers import Webhook
from support.pair import events
from support.paths import CTL

pytestmark = pytest.mark.once


def reports(node, code):
    return [row for row in node.ask_rows("events", kind="outage") or () if row.get("code") == code]


def await_roster(nodes, client_id):
    nodes.until(lambda: all(node.data("roster").exists()
                            and client_id.encode() in node.data("roster").read_bytes()
                            for node in nodes.nodes), "both nodes to list the client")


@pytest.mark.parametrize("end, cause", [("kill", "crash"), ("stop", "stop")])
def test_a_takeover_names_its_cause_and_counts_clean_sessions(pair, end, cause):
    nodes = pair(policy="heartbeat")
    nodes.await_sync()
    old, new = nodes.primary, nodes.standby
    with old.connected(client_id=""), old.connected(client_id="press"):
        await_roster(nodes, "press")
        getattr(old, end)()
    nodes.await_takeover()
    with new.connected(client_id="press"):
        nodes.until(lambda: reports(new, cause), "the report")
        assert "1 of 2 clients back so far" in new.status()["failover"]["last_takeover"]["text"]
        with new.connected(client_id=""):
            nodes.until(lambda: reports(new, "clients_back"), "all clients to be back")
    old.launch()
    nodes.until(lambda: reports(old, "clients_back"), "the report on the other node")


def test_an_outage_of_both_nodes_has_its_whole_length_and_an_alert(pair):
    with contextlib.closing(Webhook()) as hook:
        nodes = pair(f"--alert.webhook={hook.url}", policy="heartbeat")
        nodes.await_sync()
        connected_at = time.time()
        with nodes.connected(client_id="press"):
            await_roster(nodes, "press")
            mark = nodes.primary.data("probe").read_bytes()
            nodes.until(lambda: nodes.primary.data("probe").read_bytes() != mark, "a sign of life")
            nodes.standby.kill()
            nodes.primary.kill()
        dead_at = time.time()
        time.sleep(1)  # This is the outage.
        for node in nodes.nodes:
            node.launch()
        nodes.find_primary()
        with nodes.connected(client_id="press"):
            served_at = time.time()
            nodes.until(lambda: "outage" in hook.events(), "the alert")
        [report] = [row for row in events(nodes.primary)
                    if row["kind"] == "outage" and row["code"] in ("crash", "unknown")]
        assert connected_at - 0.2 <= report["at"] / 1000 <= dead_at + 0.2
        assert dead_at + 1 <= (report["at"] + report["downtime_ms"]) / 1000 <= served_at + 0.01
        assert report["clients_before"] == 1


def test_a_device_that_stays_away_fails_a_drill_and_is_a_problem_until_it_returns(pair):
    nodes = pair()
    nodes.await_sync()
    a = nodes.primary
    probes = ",".join(f"127.0.0.1:{node.port}" for node in nodes.nodes)
    with a.connected(client_id="press"), a.connected(client_id="retired"):
        done = subprocess.run([CTL, f"--socket={a.directory / 'admin.sock'}", "drill",
                               f"--probe={probes}"], capture_output=True, text=True, timeout=150)
    assert done.returncode == 1 and "2 clients (press, retired)" in done.stdout, done
    nodes.until(lambda: len(events(a, "--kind=missing")) == 2, "the names")
    assert "missing" in [row["kind"] for row in events(a, "--client=press")]
    nodes.until(lambda: a.problem("clients_missing"), "the problem")
    assert a.ctl("clients", "kick", "retired").returncode == 0
    with a.connected(client_id="press"):
        nodes.until(lambda: not a.problem("clients_missing"), "the end of the problem")
