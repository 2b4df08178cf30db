"""The web console's API against a real pair: who gets in, also after a failover, and that
machines never wait for a browser."""

import json
import os
import socket
import ssl
import time

import pytest

from support.client import TIMEOUT_S
from support.console import Browser, code_of, make_certificate
from support.ctl import ctl_of
from support.ports import free_port
from support.wait import wait_until


@pytest.fixture
def consoles(pair, tmp_path):
    """A pair, and a function that gives a browser at one of its nodes."""
    cert, key = make_certificate(tmp_path)
    ports = {name: free_port() for name in "ab"}
    both = pair(own=lambda name: (
        f"--admin.http=https://127.0.0.1:{ports[name]}?cert={cert}&key={key}",
        f"--audit.destination={tmp_path / name}.audit"))
    both.await_sync()
    return both, lambda node: Browser(ports[node.name], cert)


def test_a_code_opens_one_session_that_outlives_the_node(consoles, tmp_path):
    pair, browser_at = consoles
    first, second = pair.primary, pair.standby
    began = time.monotonic()
    url = ctl_of(first).record("console")["url"]
    assert url.startswith("https://127.0.0.1:")
    page = browser_at(first).open("GET", "/", headers={"Accept": "text/html"})
    assert page.status == 200 and "script-src 'self'" in page.headers["Content-Security-Policy"]

    browser = browser_at(first)
    code = url.split("/#")[1]
    status, session = browser.log_in(code)
    assert status == 200 and session["role"] == "admin" and session["user"]
    assert 11 < (session["expires_at"] / 1000 - time.time()) / 3600 < 13
    assert browser_at(first).log_in(code)[0] == 401
    # The news of the login shares the link with the log, and precedes the second record from now.
    with pair.connected() as client:
        for _ in range(2):
            client.publish("t", "x", qos=1, retain=True)
    status, refusal = browser_at(second).log_in(code)
    assert status == 401 and "used already" in refusal["error"]["text"]

    assert browser.call("status")[1]["role"] == "primary"
    commands = {command["name"]
                for command in json.loads(browser.open("GET", "/v1/commands").read())}
    assert {"status", "clients list", "history"} <= commands
    assert not {"console", "doctor", "pair create"} & commands

    def is_audited():
        audit = map(json.loads, (tmp_path / "a.audit").read_text().split("\n")[:-1])
        return any(line.get("via") == "console" and line["command"] == "status" and line["user"]
                   for line in audit)

    pair.until(is_audited, "the command in the audit trail")

    first.kill()
    moved = browser_at(second)
    moved.cookie = browser.cookie
    assert moved.call("status")[0] == 200
    pair.promote(second)
    assert moved.call("status")[1]["role"] == "primary"
    with second.connected(client_id="back"):
        pair.until(lambda: "last_takeover" in moved.call("status")[1]["failover"],
                   "the gap to be noted")
    gap = moved.call("status")[1]["failover"]["last_takeover"]
    assert 0 < gap["downtime_ms"] < (time.monotonic() - began + 1) * 1000
    assert [row["downtime_ms"] for row in moved.call("events")[1]
            if "downtime_ms" in row and row["node"] == second.name] == [gap["downtime_ms"]]
    first.launch()


def test_a_used_code_stays_used_after_a_restart(daemon):
    port = free_port()
    node = daemon(f"--admin.http=127.0.0.1:{port}")
    browser = Browser(port)
    code = code_of(node)
    assert browser.log_in(code)[0] == 200
    node.restart()
    assert Browser(port).log_in(code)[0] == 401
    assert browser.call("status")[0] == 200
    assert [row["subject"] for row in browser.call("problems")[1]
            if row.get("kind") == "console_login"] == ["127.0.0.1"]
    assert Browser(port).log_in(code_of(node))[0] == 200


def test_a_used_code_stays_used_on_a_node_that_was_away(consoles):
    pair, browser_at = consoles
    first, second = pair.primary, pair.standby
    second.stop()
    code = code_of(first)
    assert browser_at(first).log_in(code)[0] == 200
    first.stop()
    second.launch()
    assert browser_at(second).log_in(code)[0] == 401
    assert browser_at(second).log_in(code_of(second))[0] == 200
    first.launch()


def test_an_idle_pair_has_at_most_20_threads_a_node(consoles):
    pair, browser_at = consoles
    assert browser_at(pair.primary).log_in(code_of(pair.primary))[0] == 200
    with pair.connected():
        for node in pair.nodes:
            pair.until(lambda n=node: len(os.listdir(f"/proc/{n.process.pid}/task")) <= 20,
                       "the workers to exit")


def test_wrong_codes_and_ended_sessions_get_nothing(consoles):
    pair, browser_at = consoles
    browser = browser_at(pair.primary)
    assert browser.call("status")[0] == 401
    answers = set()
    wait_until(lambda: answers.add(browser.log_in("guess")[0]) or 429 in answers, "a pause")
    assert answers == {401, 429}
    assert browser.log_in(code_of(pair.primary))[0] == 200  # It never waits for wrong ones.
    assert browser.call("status")[0] == 200

    other = browser_at(pair.standby)
    other.cookie = browser.cookie
    assert other.call("status")[0] == 200
    assert ctl_of(pair.primary).record("console", "--end-sessions")["ended"]
    assert browser.call("status")[0] == 401
    pair.until(lambda: other.call("status")[0] == 401, "the other node to end the session")
    pair.standby.restart()
    assert other.call("status")[0] == 401


def test_a_viewer_only_looks(consoles):
    pair, browser_at = consoles
    viewer = browser_at(pair.primary)
    status, session = viewer.log_in(code_of(pair.primary, "--read-only", "--days=365"))
    assert status == 200 and session["role"] == "viewer"
    assert session["expires_at"] / 1000 - time.time() > 364 * 86400
    with pair.connected(client_id="one"):
        assert [row["client"] for row in viewer.call("clients list")[1]] == ["one"]
        status, answer = viewer.call("clients kick", client="one")
        assert status == 403 and answer["error"]["code"] == "forbidden"
        assert viewer.call("publish", topic="t")[0] == 403
        assert viewer.call("clients list")[0] == 200


def test_a_stream_lasts_and_machines_do_not_wait(consoles):
    pair, browser_at = consoles
    browser = browser_at(pair.primary)
    browser.log_in(code_of(pair.primary))
    stream = browser.open("POST", "/v1/subscribe", {"filter": ["#"]})
    pair.until(lambda: pair.primary.status()["subscriptions"] == 1, "the subscription")
    hanging = [socket.create_connection(("127.0.0.1", browser.port)) for _ in range(100)]
    for connection in hanging[:50]:
        connection.sendall(b"POST /v1/login HTTP/1.1\r\nContent-Length: 9\r\n\r\n")
    balancer = Browser(browser.port)  # Plain, as a load balancer asks.
    assert balancer.health("primary") == 200
    with pair.connected(client_id="writer") as writer:
        for number in range(20):
            writer.publish("t", str(number), qos=1)
            assert json.loads(stream.readline())["payload"] == str(number)
            assert balancer.health("live") == 200
    for connection in hanging:
        connection.close()


def test_names_are_found_by_a_part_of_them(consoles):
    pair, browser_at = consoles
    browser = browser_at(pair.primary)
    browser.log_in(code_of(pair.primary, "--read-only"))
    with pair.connected(client_id="Press-4") as press, pair.connected(client_id="saw"):
        press.publish("hall/PRESS/4", "21.5", qos=1, retain=True)
        rows = browser.call("find", text="press")[1]
        assert [row.get("client") or row["topic"] for row in rows] == ["Press-4", "hall/PRESS/4"]
        assert len(browser.call("find", text="press", limit=1)[1]) == 1
        assert browser.call("find", text="lathe")[1] == []
        assert browser.call("topics list", branch="+/PRESS")[0] == 409  # It would scan all topics.


def test_the_status_comes_each_second_until_the_session_ends(consoles):
    pair, browser_at = consoles
    browser = browser_at(pair.primary)
    browser.log_in(code_of(pair.primary))
    since = time.monotonic()
    stream = browser.open("POST", "/v1/watch", {})
    states = [json.loads(stream.readline()) for _ in range(3)]
    assert time.monotonic() - since > 1.5
    assert all(state["role"] == "primary" and state["peer"]["in_sync"] for state in states)
    assert ctl_of(pair.primary).record("console", "--end-sessions")["ended"]
    wait_until(lambda: not stream.readline(), "the stream to end with its session")


def test_a_command_whose_body_arrives_after_the_end_of_the_session_is_refused(consoles):
    pair, browser_at = consoles
    browser = browser_at(pair.primary)
    browser.log_in(code_of(pair.primary))
    body = b"{}".ljust(8_000)
    head = (f"POST /v1/status HTTP/1.1\r\nHost: 127.0.0.1\r\nExpect: 100-continue\r\n"
            f"Cookie: {browser.cookie}\r\nX-Tandemq: 1\r\nContent-Length: {len(body)}\r\n\r\n")
    tls = ssl.create_default_context(cafile=str(browser.cert))
    with tls.wrap_socket(socket.create_connection(("127.0.0.1", browser.port), TIMEOUT_S),
                         server_hostname="127.0.0.1") as line:
        line.sendall(head.encode())
        assert line.recv(100).startswith(b"HTTP/1.1 100")  # The cookie has been accepted.
        assert ctl_of(pair.primary).record("console", "--end-sessions")["ended"]
        line.sendall(body)
        assert line.recv(100).startswith(b"HTTP/1.1 401")


def test_the_audit_trail_keeps_nothing_of_an_unknown_path(consoles, tmp_path):
    pair, browser_at = consoles
    browser = browser_at(pair.primary)
    browser.log_in(code_of(pair.primary, "--read-only"))
    assert browser.call("q" * 8_000)[0] == 404
    audit = tmp_path / f"{pair.primary.name}.audit"
    pair.until(lambda: "(unknown)" in audit.read_text(), "the command in the audit trail")
    assert "qqq" not in audit.read_text()


def test_the_history_goes_on_after_a_failover(consoles):
    pair, browser_at = consoles
    browser = browser_at(pair.standby)
    browser.log_in(code_of(pair.primary))
    pair.until(lambda: pair.standby.ask("history"), "a sample at the standby")
    sample = browser.call("history", minutes=1440, limit=8640)[1][0]
    assert sample["memory_bytes"] > 1_000_000 and len(sample) == 15
    pair.switch_over(pair.primary)
    assert browser.call("history", minutes=1440, limit=8640)[1][0] == sample


def test_beyond_loopback_the_console_wants_tls(daemon, tmp_path):
    token = tmp_path / "token"
    token.write_text("0123456789abcdef\n")
    port = free_port()
    node = daemon(f"--admin.http=0.0.0.0:{port}", f"--admin.http_token_file={token}")
    browser = Browser(port)
    wait_until(lambda: browser.open("GET", "/health/live").status == 200, "the node to be alive")
    assert "needs TLS" in ctl_of(node).refused("console")
    status, answer = browser.log_in("any code")
    assert status == 403 and "needs TLS" in answer["error"]["text"]
    assert browser.open("GET", "/", headers={"Accept": "text/html"}).status == 403
    assert browser.open("GET", "/metrics").status == 401
    browser.token = "0123456789abcdef"
    assert browser.open("GET", "/metrics").status == 200
