"""Every role against every command, and no stored secret in anything that a role can read."""

import hashlib
import json
import re

from support import profile
from support.console import Browser, linked_browser, make_certificate
from support.ctl import ctl_of
from support.monitoring import ANY_PORT, http_port
from support.paths import ROOT
from support.ports import free_port
from support.wait import wait_until
from support.wire import Will

# The lowest role of each command of the API. Think before you add one: a viewer gets no payloads or
# settings, and an operator neither configures nor weakens the safety of a failover.
COMMANDS_OF = {
    "viewer": """status, problems, events, history, health, watch, find, clients list,
        clients show, clients top, devices list, topics list, topics watch, sparkplug,
        sessions list, subscriptions list, retained list, queue list,
        drops, bridge list, bridge show, tls list, tls ca, vip list, diverged list,
        store info""",
    "operator": """clients kick, sessions delete, retained get, retained delete, queue peek,
        queue purge, publish, subscribe, topics values, topics follow, explain, trace,
        trace stop, bridge test, bridge pause, bridge resume, bridge retry, switchover, verify,
        diverged show, config version, alert list, alert test""",
    "admin": """admin list, admin add, admin set, admin delete, token list, token add,
        token delete, passwd list, passwd set, passwd generate, passwd import, passwd delete,
        acl show, acl test, acl check, acl preview, acl set, config show, config set, config unset,
        config reload, config diff, config history, config rollback, tls set,
        log level, bridge set, bridge try, bridge settings, bridge delete,
        bridge rename-site, promote, demote, fence, witness init, diverged replay,
        diverged dismiss, diverged delete, backup status, backup download, export, alert set""",
}
ROLES = list(COMMANDS_OF)
LOWEST_ROLE = {name.strip(): role for role, names in COMMANDS_OF.items()
               for name in names.split(",")}
# The last words of the commands with which an admin only reads.
READING = ("list", "show", "history", "diff", "settings", "status", "export")
VALUES = {"client": "device", "topic": "state", "name": "west", "text": "e"}


def all_commands():
    """Returns the names in the command table, including internal ones."""
    sources = (ROOT / "src/admin/commands").glob("*_commands.cpp")
    return {name for path in sources for name in re.findall(r'\.name = "(.*?)"', path.read_text())}


def with_token(broker, role):
    token = broker.ask_rows("token add", name=role, role=role)[-1]["token"]
    return Browser(http_port(broker), token=token)


def read_everything(browser, role, versions=(1,)):
    """Runs each command of the role that reads and ends. Returns the responses by command."""
    responses = {}
    for command in browser.commands():
        name = command["name"]
        reads = not command["changes"] or name.split()[-1] in READING
        # `clients top` and `bridge show` measure for a second; the first shows only counts.
        if (not reads or command["response"] == "live" or name == "clients top"
                or ROLES.index(command["role"]) > ROLES.index(role)):
            continue
        arguments = {argument["name"]: VALUES.get(argument["name"], "x")
                     for argument in command["arguments"]
                     if argument["required"] or (name, argument["name"]) == ("explain", "client")}
        calls = [arguments] + [{"version": version} for version in versions
                               if name == "config history"]
        responses[name] = json.dumps([browser.call(name, **call) for call in calls])
    return responses


def test_every_role_against_every_command(daemon):
    broker = daemon(ANY_PORT)
    browsers = {role: with_token(broker, role) for role in ROLES}
    stranger = Browser(http_port(broker))
    assert {command["name"]: command["role"] for command in stranger.commands()} == LOWEST_ROLE
    names = all_commands()
    assert names > {*LOWEST_ROLE, "config items", "import lines", "doctor submit", "console"}
    for name in sorted(names):
        assert stranger.call(name)[0] == 401, name
        for role, browser in browsers.items():
            # The role is checked before the arguments, so no command runs.
            status, _ = browser.call(name, no_such_argument=True)
            if name not in LOWEST_ROLE:
                assert status in (403, 404), (role, name)
            else:
                is_allowed = ROLES.index(role) >= ROLES.index(LOWEST_ROLE[name])
                assert status == (400 if is_allowed else 403), (role, name)


def test_a_viewer_sees_no_payload(daemon):
    broker = daemon(ANY_PORT)
    with broker.connected(client_id="device", will=Will("gone", b"planted-will")) as client:
        client.publish("state", b"planted-payload", qos=1, retain=True)
        seen = read_everything(with_token(broker, "viewer"), "viewer")
    assert "state" in seen["retained list"] and "device" in seen["clients show"]
    assert [name for name, text in seen.items() if "planted" in text] == []


def test_no_stored_secret_is_in_a_response_the_audit_trail_or_the_log(daemon, tmp_path):
    cert, key = make_certificate(tmp_path)
    audit, nobody = tmp_path / "audit", f"127.0.0.1:{free_port()}"
    broker = daemon(ANY_PORT, f"--audit.destination={audit}", "--log.level=debug",
                    f"--listener=mqtts://0.0.0.0:{free_port()}?cert={cert}&key={key}",
                    f"--alert.webhook=http://{nobody}/planted-webhook",
                    f"--alert.heartbeat_url=http://{nobody}/planted-heartbeat",
                    "--alert.smtp_password=planted-smtp")
    ctl_of(broker).text("passwd", "set", "carl", input=b"planted-mqtt\n")
    linked = linked_browser(broker)
    assert linked.call("admin add", name="anna", new_password="planted-first")[0] == 200
    anna = Browser(linked.port)
    assert anna.call("login", user="planted-typo", password="planted-wrong")[0] == 401
    assert anna.call("login", user="anna", password="planted-first")[0] == 200
    assert anna.call("password", old="planted-first", new="planted-second")[0] == 200
    token = anna.call("token add", name="ci", role="admin",
                      password="planted-second")[1][-1]["token"]
    bridge = f"[west]\naddress = mqtt://{nobody}\nuser = u\npassword = planted-bridge\n"
    status, saved = anna.call("bridge set", text=bridge + "topic = a out 1\n")
    assert status == 200, saved

    versions = [row["version"] for row in anna.call("config history")[1]]
    seen = read_everything(Browser(anna.port, token=token), "admin", versions)
    assert "added anna (admin)" in seen["config history"] and "carl" in seen["passwd list"]
    assert "west" in seen["bridge settings"] and "alert.webhook" in seen["config show"]
    seen["bridge set"] = json.dumps(saved)
    seen["config rollback"] = json.dumps(anna.call("config rollback", version=1, dry_run=True))
    wait_until(lambda: "config rollback" in audit.read_text(), "the last line of the audit trail")
    seen.update({"the audit trail": audit.read_text(), "the log": broker.log.read_text()})
    secrets = ["planted", "$argon2id$v", profile.PASSWORDS.strip().split("$")[-1], token,
               hashlib.sha256(token.encode()).hexdigest(), anna.cookie.partition("=")[2],
               key.read_text().splitlines()[1]]
    assert [(name, secret) for name, text in seen.items() for secret in secrets
            if secret in text] == []
