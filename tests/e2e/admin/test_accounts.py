"""Accounts, API tokens and the sessions of the web console."""

import http.client
import json
import time

from support.client import TIMEOUT_S
from support.console import Browser, linked_browser, make_certificate
from support.ctl import ctl_of
from support.monitoring import ANY_PORT, http_port
from support.ports import free_port
from support.wait import wait_until

PASSWORD = "correct horse"


def add_account(node, name, role="admin"):
    assert node.ask("admin add", name=name, role=role, new_password=PASSWORD)


def logged_in(node, user, password=PASSWORD):
    browser = Browser(http_port(node))
    status, session = browser.call("login", user=user, password=password)
    assert status == 200 and session["user"] == user and session["account"], session
    return browser


def test_a_login_survives_a_failover_and_a_logout_ends_it_on_both_nodes(pair):
    both = pair(ANY_PORT)
    both.await_sync()
    first, second = both.primary, both.standby
    assert Browser(http_port(first)).call("login", user="admin", password="admin")[0] == 401
    ctl_of(second).text("admin", "add", "anna", input=b"first password\n")  # It is forwarded.
    both.until(lambda: second.ask("admin list"), "the account on the standby")

    anna = logged_in(second, "anna", "first password")
    before = anna.at(first)
    assert anna.call("password", old="a wrong one", new=PASSWORD)[0] == 403
    assert anna.call("password", old="first password", new="short")[0] == 409
    assert anna.call("password", old="first password", new=PASSWORD)[0] == 200
    assert before.call("status")[0] == 401
    assert anna.at(first).call("status")[0] == 200  # She has a new cookie.
    assert first.ask_rows("config history")[-1]["author"] == "anna, own password"

    leaving = logged_in(first, "anna")
    stolen = leaving.at(second)
    assert stolen.call("status")[0] == 200
    assert leaving.call("logout")[0] == 200 and leaving.cookie is None
    assert stolen.at(first).call("status")[0] == 401
    both.until(lambda: stolen.call("status")[0] == 401, "the logout on the standby")

    first.kill()
    assert anna.call("status")[1]["role"] == "standby"
    logged_in(second, "anna")  # Neither needs a primary.
    both.promote(second)
    assert anna.call("token add", name="ci", role="viewer", password=PASSWORD)[0] == 200
    first.launch()
    both.await_sync()
    assert anna.at(first).call("status")[0] == 200
    assert stolen.at(first).call("status")[0] == 401


def test_a_revocation_ends_sessions_and_streams_and_no_rollback_undoes_it(daemon, tmp_path):
    broker = daemon(ANY_PORT)
    ctl = ctl_of(broker)
    add_account(broker, "ben")
    token = ctl.text("token", "add", "ci", "--role=viewer", "--days=2").strip()
    [listed] = ctl.rows("token", "list")
    assert listed["expires_at"] - listed["created_at"] == 2 * 86_400_000
    version = broker.ask("config version")["version"]
    ctl.text("config", "export", "--secrets", str(tmp_path / "export"))
    assert not (tmp_path / "export/accounts").exists()

    callers = [logged_in(broker, "ben"), Browser(http_port(broker), token=token)]
    streams = [caller.open("POST", "/v1/watch", {}) for caller in callers]
    assert all(json.loads(stream.readline())["role"] == "primary" for stream in streams)
    add_account(broker, "anna")
    ctl.text("admin", "delete", "ben")
    ctl.text("token", "delete", "ci")
    assert [caller.call("status")[0] for caller in callers] == [401, 401]
    for stream in streams:
        wait_until(lambda s=stream: not s.readline(), "the stream to end")

    assert "never rolled back" in ctl.text("config", "rollback", str(version))
    (tmp_path / "export/accounts").write_text("")
    ctl.text("config", "apply", str(tmp_path / "export"))
    assert [row["name"] for row in ctl.rows("admin", "list")] == ["anna"]
    assert [caller.call("status")[0] for caller in callers] == [401, 401]


def test_the_console_asks_for_the_password_again_and_keeps_the_last_admin(daemon):
    broker = daemon(ANY_PORT)
    add_account(broker, "anna")
    anna = logged_in(broker, "anna")
    for wrong in ({}, {"password": "a wrong one"}):
        assert anna.call("token add", name="ci", role="admin", **wrong)[0] == 403
    assert anna.call("token list") == (200, [])
    for status, refusal in (anna.call("admin delete", name="anna", author="root"),
                            anna.call("admin set", name="anna", role="viewer", password=PASSWORD)):
        assert status == 409 and "last admin" in refusal["error"]["text"]
    assert linked_browser(broker).call("password", old=PASSWORD, new=PASSWORD)[0] == 403

    assert "no admin is left" in ctl_of(broker).text("admin", "set", "anna", "--role=viewer")
    assert anna.call("status")[0] == 401
    assert logged_in(broker, "anna").call("admin list")[0] == 403


def test_guesses_are_throttled_and_do_not_show_which_accounts_exist(daemon):
    broker = daemon(ANY_PORT, "--auth.max_failures=2")
    add_account(broker, "anna")
    browser = Browser(http_port(broker))
    known, unknown = (browser.call("login", user=user, password="guess") for user in ("anna", "x"))
    assert known == unknown and known[0] == 401
    wait_until(lambda: browser.call("login", user="anna", password="guess")[0] == 429, "a pause")


def test_guesses_from_many_addresses_are_throttled_but_do_not_lock_the_owner_out(daemon):
    broker = daemon(ANY_PORT)
    add_account(broker, "anna")
    logged_in(broker, "anna")

    def guess(user, host):
        line = http.client.HTTPConnection("127.0.0.1", http_port(broker), timeout=TIMEOUT_S,
                                          source_address=(f"127.0.1.{host}", 0))
        line.request("POST", "/v1/login", json.dumps({"user": user, "password": "guess"}))
        response = line.getresponse()
        return response.status, response.read()

    unknown, known = ({guess(user, host) for host in range(1, 21)} for user in ("x", "anna"))
    assert known == unknown and {status for status, _ in known} == {401, 429}
    logged_in(broker, "anna")


def test_a_request_from_another_site_changes_nothing(daemon):
    broker = daemon(ANY_PORT)
    add_account(broker, "anna")
    anna = logged_in(broker, "anna")
    message = {"topic": "state", "payload": "on", "retain": True}
    foreign = [{"Origin": "https://evil.example"}, {"Origin": "null"},
               {"Origin": f"http://127.0.0.1:{anna.port + 1}"},
               {"Sec-Fetch-Site": "cross-site"}, {"Sec-Fetch-Site": "same-site"},
               {"Host": "evil.example", "Origin": "http://evil.example",  # DNS rebinding.
                "Sec-Fetch-Site": "same-origin"}]
    for headers in [*foreign, {"X-Tandemq": None}]:
        for path in ("/v1/publish", "/v1/logout"):
            assert anna.open("POST", path, message, headers).status == 403, headers
    for headers in foreign:
        login = anna.open("POST", "/v1/login", {"user": "anna", "password": PASSWORD}, headers)
        assert login.status == 403 and "Set-Cookie" not in login.headers
    for method in ("GET", "OPTIONS"):
        response = anna.open(method, "/v1/publish", message)
        assert response.status == 405 and "Access-Control-Allow-Origin" not in response.headers
    assert broker.ask("retained get", topic="state") is None

    own = {"Origin": f"http://127.0.0.1:{anna.port}", "Sec-Fetch-Site": "same-origin"}
    assert anna.open("POST", "/v1/publish", message, own).status == 200
    assert broker.ask("retained get", topic="state")["payload"] == "on"


def test_the_cookie_is_protected_and_each_broker_has_its_own(daemon, tmp_path):
    cert, key = make_certificate(tmp_path)
    port = free_port()
    broker = daemon(f"--admin.http=https://127.0.0.1:{port}?cert={cert}&key={key}")
    add_account(broker, "anna", "viewer")
    anna = Browser(port, cert)
    assert anna.open("GET", "/v1/session").status == 401
    login = anna.open("POST", "/v1/login", {"user": "anna", "password": PASSWORD})
    cookie, *attributes = login.headers["Set-Cookie"].split("; ")
    assert cookie.startswith("__Host-tandemq_")
    assert {"HttpOnly", "Secure", "SameSite=Strict", "Path=/"} < set(attributes)
    session = json.loads(login.read())
    assert session["role"] == "viewer" and session["expires_at"] > time.time() * 1000
    assert json.loads(anna.open("GET", "/v1/session").read()) == session
    assert linked_browser(daemon(ANY_PORT)).cookie.partition("=")[0] not in cookie

    stolen = anna.at(broker)
    assert anna.call("logout")[0] == 200
    broker.restart()
    assert stolen.call("status")[0] == 401


def test_every_route_refuses_a_password_of_fewer_than_12_characters(daemon):
    broker = daemon(ANY_PORT)
    add_account(broker, "anna")
    anna = logged_in(broker, "anna")
    for short in ("x" * 11, "ü" * 11):
        refusals = [anna.call("password", old=PASSWORD, new=short)]
        for verb, name in (("add", "ben"), ("set", "anna")):
            refusals += [
                anna.call(f"admin {verb}", name=name, new_password=short, password=PASSWORD),
                ctl_of(broker).refused("admin", verb, name, input=short.encode())]
        assert all("at least 12 characters" in str(refusal) for refusal in refusals), refusals
    assert anna.call("password", old=PASSWORD, new="ü" * 12)[0] == 200


def test_polling_and_streams_do_not_keep_an_idle_session_alive_on_either_node(pair):
    both = pair(ANY_PORT)
    both.await_sync()
    first, second = both.primary, both.standby
    add_account(first, "anna")
    script = Browser(http_port(first),
                     token=ctl_of(first).text("token", "add", "ci", "--role=viewer").strip())
    active = logged_in(first, "anna")
    ctl_of(first).text("config", "set", "auth.console_idle_timeout_s", "4")
    # A session takes its timeout from the node at which it logs in.
    second.await_text("is in effect: auth.console_idle_timeout_s")
    display = linked_browser(first, "--read-only", "--days=1")
    idle = [linked_browser(second), logged_in(first, "anna")]
    stream = idle[1].open("POST", "/v1/watch", {})
    assert stream.status == 200

    def have_ended():
        assert active.call("renew")[0] == 200
        statuses = {session.at(node).call("status")[0]
                    for session in idle for node in (first, second)}
        return not stream.readline() and statuses == {401}

    wait_until(have_ended, "the idle sessions and their stream to end")
    assert [session.at(second).call("status")[0]
            for session in (active, display, script)] == [200] * 3
    assert [browser.call("renew")[0] for browser in (*idle, script)] == [401, 401, 409]


def test_a_viewers_password_changes_neither_defeat_a_save_nor_fill_the_history(pair):
    both = pair(ANY_PORT)
    both.await_sync()
    add_account(both.primary, "vera", "viewer")
    ctl, vera = ctl_of(both.primary), logged_in(both.primary, "vera")
    before = ctl.rows("config", "history")
    version = before[-1]["version"]
    for node in (both.primary, both.standby, both.primary):
        vera = vera.at(node)
        assert vera.call("password", old=PASSWORD, new=PASSWORD)[0] == 200

    save = ("config", "set", "auth.max_failures", "7")
    for seen in range(version, version + 4):
        ctl.text(*save, f"--if-version={seen}", "--dry-run")
    for wrong in (version - 1, version + 4):
        assert "not the expected one" in ctl.refused(*save, f"--if-version={wrong}")
    ctl.text(*save, f"--if-version={version}")
    assert "not the expected one" in ctl.refused(*save, f"--if-version={version + 3}")
    for node in (both.primary, both.standby):
        added = ctl_of(node).rows("config", "history")[len(before):]
        assert [row["version"] for row in added] == [version + 3, version + 4]
    assert "vera" in ctl.text("config", "history", str(version + 3))
    assert "vera" not in ctl.text("config", "history", str(version + 4))
    assert "'7' to '5'" in ctl.text("config", "rollback", str(version + 1))


def test_a_guesser_keeps_no_admin_out_after_a_failover_or_a_restart(pair):
    strangers = (f"127.0.1.{host}" for host in range(1, 255))

    def guess():
        line = http.client.HTTPConnection("127.0.0.1", http_port(second), TIMEOUT_S,
                                          (next(strangers), 0))
        line.request("POST", "/v1/login", json.dumps({"user": "anna", "password": "a guess"}))
        return line.getresponse().status

    both = pair(ANY_PORT, "--auth.max_failures=1")
    both.await_sync()
    second = both.standby
    add_account(both.primary, "anna")
    both.await_equal()
    logged_in(both.primary, "anna")
    file = second.data("console")
    both.until(lambda: file.exists() and "anna" in file.read_text(), "the address on the standby")
    both.kill()
    for event in (lambda: both.promote(second), second.restart):
        event()
        both.until(lambda: guess() == 429, "the name to be throttled")
        logged_in(second, "anna")
