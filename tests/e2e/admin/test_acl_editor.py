"""The commands behind the console's pages Access rules and Devices, through HTTP."""

from support import profile
from support.ctl import ctl_of
from support.logins import written
from support.wait import wait_until
from support.wire import V5

PERSISTENT = {"clean": False, "props": {"session_expiry": 3600}}


def totals(rows):
    return {row["effect"]: (row["count"], row["clients"]) for row in rows if "count" in row}


def test_a_draft_is_checked_tested_previewed_and_saved(daemon):
    broker = daemon()
    shown = broker.ask("acl show")
    assert (shown["rules"], shown["set"], shown["items"]) == (profile.RULES, True, ["acl"])
    findings = broker.ask_rows("acl check", rules="user nobody\ntopic reed a\nfoo\n")
    assert [(row["line"], row["severity"]) for row in findings] == [
        (1, "warning"), (2, "error"), (3, "error")]
    assert broker.ask_rows("acl set", rules="foo\n") is None
    assert broker.ask_rows("acl set") is None

    draft = f"user {profile.USER}\ntopic readwrite hall/#\ntopic deny hall/secret\n"
    query = {"action": "receive", "topic": "hall/secret", "user": profile.USER}
    verdict = broker.ask("acl test", rules=draft, **query)
    assert (verdict["allowed"], verdict["line"], verdict["uses_draft"]) == (False, 3, True)
    with broker.connected(V5, "panel") as panel, broker.connected(V5, "press") as press:
        panel.subscribe("hall/#", "yard/#", "hall/open")
        press.publish("gate/1", b"x", 1)
        rows = broker.ask_rows("acl preview", rules=draft)
        assert totals(rows) == {"stops": (1, 1), "less": (1, 1), "publish_refused": (1, 1)}
        assert "1 subscription of 1 client would stop receiving." in [r.get("note") for r in rows]
        assert [row["topic"] for row in rows if row.get("filter") == "hall/#"] == ["hall/secret"]
        assert (rows[-1]["checked"], rows[-1]["complete"]) == (3, True)

        version = shown["version"]
        assert broker.ask_rows("acl set", rules=draft, dry_run=True)[-1]["version"] == version
        assert broker.ask_rows("acl set", rules=draft, if_version=version + 1) is None
        assert broker.ask("acl test", **query)["allowed"]
        saved = broker.ask_rows("acl set", rules=draft, if_version=version)
        assert saved[-1]["version"] == version + 1
        assert press.publish("gate/1", b"x", 1).reason == 0x87
    assert ctl_of(broker).text("acl", "show") == draft


def test_the_first_rules_come_with_a_warning_and_deny_everything_else(daemon, tmp_path):
    broker = daemon(profile.OPEN)
    assert broker.ask("acl show")["set"] is False
    draft = written(tmp_path / "draft", "pattern readwrite own/%c\n")
    ctl = ctl_of(broker)
    for command, key in (("check --preview", "note"), ("set", "change")):
        rows = ctl.rows("acl", *command.split(), f"--file={draft}")
        assert any("do not allow is denied" in row[key] for row in rows), rows
    with broker.connected(V5, "press") as press:
        assert press.subscribe("own/press", "other").codes == [0, 0x87]
    assert ctl.run("acl", "check", "--rules=foo").returncode == 1


def test_devices_are_listed_once_with_the_reason_why_they_left(daemon):
    broker = daemon()
    with broker.connected(V5, "away", **PERSISTENT) as away:
        away.subscribe(("orders", 1))
        away.drop()
    with broker.connected(V5, "visitor") as visitor:
        visitor.disconnect()
    wait_until(lambda: len(broker.ask_rows("devices list", state="offline")) == 2, "both to leave")
    with broker.connected(V5, "here") as here:
        here.publish("orders", b"x", 1)
        rows = broker.ask_rows("devices list", sort="queued")
        assert rows[0]["client"] == "away"
        assert sorted((row["client"], row["state"], row["queued"]) for row in rows) == [
            ("away", "offline", 1), ("here", "connected", 0), ("visitor", "offline", 0)]
        (found,) = broker.ask_rows("devices list", search="VISIT")
        assert found["reason"] == "It disconnected normally"
        assert len(broker.ask_rows("devices list", limit=2)) == 2
        last = broker.ask_rows("devices list", sort="client", reverse=True, limit=2)
        assert [row["client"] for row in last] == ["visitor", "here"]
