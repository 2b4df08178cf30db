"""With default settings, every change is audited, and no secret enters the trail."""

import json
import os
import re
import signal

import pytest

from support import profile
from support.client import unique
from support.console import Browser, linked_browser
from support.ctl import ctl_of
from support.monitoring import ANY_PORT, http_port
from support.wait import wait_until

URLS = ("mqtt://user:planted@host", "https://host/planted?key=planted")
CONTENTS = ("payload", "payload_base64", "rules", "text")
# The last words of the commands that need an admin, but only read.
READING = ("list", "show", "history", "diff", "settings", "status", "check", "preview")


def trail(node):
    return re.findall(r"^\S+ \S+Z info audit: (.*)\n", node.log.read_text(), re.MULTILINE)


def await_line(node, *parts):
    wait_until(lambda: any(all(part in line for part in parts) for line in trail(node)),
               f"an audit line with {parts}", node.text)


def leaks(*nodes):
    """Waits until all earlier lines are written, and returns those with a planted secret."""
    for node in nodes:
        last = unique("last")
        node.ask("clients kick", client=last)
        await_line(node, last)
    return [line for node in nodes for line in trail(node) if "planted" in line]


@pytest.fixture
def nodes(pair):
    both = pair(ANY_PORT)
    both.await_sync()
    return both.primary, both.standby


def test_both_nodes_name_who_changed_what(nodes, monkeypatch, tmp_path):
    primary, standby = nodes
    monkeypatch.setenv("SUDO_USER", "carl")
    for node in nodes:
        node.ask("log level", level="error")
    ctl = ctl_of(standby)
    ctl.text("retained", "delete", "#")
    deleted = ("user=carl", f"uid={os.getuid()}", "retained delete", '"filter":"#"', "result=ok")
    await_line(standby, *deleted)
    await_line(primary, "forwarded_by=b", *deleted)
    ctl.text("config", "export", "--secrets", str(tmp_path / "export"))
    await_line(standby, "user=carl", "config items")
    ctl.text("backup", "create", "--store-only", str(tmp_path / "backup.tar"))
    await_line(standby, "user=carl", "backup stream")

    assert primary.ask_rows("admin add", name="anna", new_password="planted long password")
    anna = Browser(http_port(primary))
    assert anna.call("login", user="anna", password="planted long password")[0] == 200
    assert anna.call("config set", key="limits.max_inflight", value=["77"])[0] == 200
    assert anna.call("logout")[0] == 200
    assert anna.call("login", user="anna", password="planted but wrong")[0] == 401
    for part in ("login arguments={} result=ok", '"limits.max_inflight","value":["77"]', "logout",
                 "login arguments={} result=failed"):
        await_line(primary, "user=anna", "address=127.0.0.1:", part)
    await_line(primary, "config_changed", "anna, console", "limits.max_inflight: ", "to '77'")

    token = primary.ask_rows("token add", name="robot", role="admin")[-1]["token"]
    bridge = "[west]\naddress = ws://127.0.0.1:1/planted\nuser = u\npassword = planted\n"
    robot = Browser(http_port(primary), token=token)
    assert robot.call("bridge set", text=bridge + "topic = a out 1\n")[0] == 200
    await_line(primary, "token:robot", "added west", "ws://127.0.0.1:1")
    assert leaks(*nodes) == [] and token not in primary.log.read_text()
    assert not any("command=status" in line for line in trail(primary))


def test_edits_are_audited_at_a_sighup_and_at_a_start(daemon, tmp_path):
    path = tmp_path / "tandemq.conf"
    path.write_text("limits.max_inflight = 5\n")
    broker = daemon(f"--config={path}", profile.OPEN)
    path.write_text("limits.max_inflight = 6\nlog.level = error\n"
                    "alert.webhook = http://127.0.0.1:1/planted\n")
    broker.process.send_signal(signal.SIGHUP)
    await_line(broker, "via=SIGHUP", "config reload", "result=ok")
    for change in ("max_inflight: '5' to '6'", "log.level: 'info' to 'error'", "alert.webhook: "):
        await_line(broker, "config_changed", change)
    path.write_text(f"listener = {URLS[0]}\n")
    broker.process.send_signal(signal.SIGHUP)
    await_line(broker, "via=SIGHUP", "result=failed")
    ctl_of(broker).refused("config", "reload")
    path.write_text("limits.max_inflight = 7\n")
    broker.stop()
    broker.start()
    await_line(broker, "config_changed", "max_inflight: '6' to '7'")
    assert leaks(broker) == []


def planted_calls(command):
    """Yields malformed arguments, and arguments with a secret in each text in turn."""
    def typed(argument, text):
        return 1 if argument["type"] == "number" else [text] if argument["kind"] == "words" else text

    yield {"planted": "planted"}
    yield ["planted"]
    valid = {argument["name"]: typed(argument, argument.get("allowed", ["x"])[0])
             for argument in command["arguments"] if argument["required"]}
    for argument in command["arguments"]:
        name = argument["name"]
        if argument["type"] == "text":
            contents = ("planted", f"[west]\naddress = {URLS[0]}\n")
            for text in URLS + (contents if argument.get("secret") or name in CONTENTS else ()):
                yield {**valid, name: typed(argument, text)}


def test_every_command_is_audited_without_its_secrets(nodes):
    admin = linked_browser(nodes[1])
    for command in admin.commands():
        name = command["name"]
        if not command["changes"] or name.split()[-1] in READING or name == "acl test":
            continue
        calls = list(planted_calls(command))
        for arguments in calls:
            admin.open("POST", "/v1/" + name.replace(" ", "/"), arguments).read()
        field = f"command={json.dumps(name) if ' ' in name else name} "
        wait_until(lambda: sum(field in line for line in trail(nodes[1])) == len(calls),
                   f"a line for each call of {name}", nodes[1].text)
    assert leaks(*nodes) == []


def test_no_setting_takes_a_secret_to_the_trail(daemon, tmp_path):
    path = tmp_path / "audit"
    broker = daemon(f"--audit.destination={path}")
    keys = [row["key"] for row in broker.ask_rows("config show")]
    for key in keys:
        for url in URLS:
            broker.ask_rows("config set", key=key, value=[url.replace("host", "127.0.0.1:1")])
    assert broker.ask_rows("config set", key="alert.smtp_password", value=["planted"])
    broker.ask_rows("config unset", key="alert.smtp_password=planted")
    broker.ask_rows("passwd set anna planted")
    assert broker.ask_rows("config rollback", version=1)
    wait_until(lambda: "config rollback" in path.read_text(), "the last line", broker.text)
    assert path.read_text().count('"config set"') == len(keys) * len(URLS) + 1
    assert [line for line in path.read_text().splitlines() if "planted" in line] == []


def test_an_unwritable_trail_is_a_problem_and_changes_go_to_the_log(daemon, tmp_path):
    path = tmp_path / "audit"
    broker = daemon(f"--audit.destination={path}")
    (tmp_path / "full").symlink_to("/dev/full")
    (tmp_path / "full").replace(path)
    wait_until(lambda: "No space left" in broker.problem("audit_failed"), "the problem",
               broker.text)
    assert broker.ask("publish", topic="hall/1", payload="on") is not None
    await_line(broker, "publish", "hall/1")
    path.unlink()
    wait_until(lambda: not broker.problem("audit_failed"), "the end of the problem", broker.text)
    assert json.loads(path.read_text().splitlines()[0])["lost"] > 0


def test_neither_a_viewers_refusals_nor_automatic_pulls_fill_the_trail(daemon):
    broker = daemon(ANY_PORT)
    viewer, admin, ctl = linked_browser(broker,
                                        "--read-only"), linked_browser(broker), ctl_of(broker)
    for number in range(10):
        assert viewer.call("retained delete", filter=f"t/{number}")[0] == 403
        assert admin.call("retained delete", filter="#")[0] == 200
    ctl.text("config", "pull", "--keep-edits")
    ctl.text("config", "pull")  # This one may discard edits.
    assert leaks(broker) == []
    counts = {"role=viewer": 1, "role=admin": 10, "config outdated": 1}
    lines = [line for line in trail(broker) if "command=login" not in line]
    assert {part: sum(part in line for line in lines) for part in counts} == counts


def test_a_failed_reload_takes_no_secret_to_the_log_or_the_problems(daemon, tmp_path):
    conf, bridges = tmp_path / "tandemq.conf", tmp_path / "bridges"
    conf.touch()
    bridges.touch()
    broker = daemon(f"--config={conf}", f"--bridge.file={bridges}")
    urls = [f"{scheme}user:{password}@host:1" for scheme in ("", "mqtt://", "https://", "typo://")
            for password in ("planted", "planted=/planted", "planted' @planted", "planted?planted")]
    slips = [" planted", ": planted", " planted==", " https://host/planted?key=planted"]
    faults = [(conf, f"{key} = {url}") for url in urls
              for key in ("listener", "auth.http_url", "witness.etcd", "replication.peer")]
    faults += [(conf, f"auth.http_url = {start}/planted") for start in ("h", "ftp://h", "http://h:x")]
    faults += [(conf, f"{key} = {program} -P planted") for program in ("ipmi", "/bin/true $A")
               for key in ("vip.command", "failover.fence_command")]
    faults += [(conf, "alert.smtp_password" + slip) for slip in slips]
    faults += [(bridges, f"[west]\naddress = {url}") for url in urls]
    faults += [(bridges, "[west]\naddress = mqtt://user:planted?a=planted@host")]
    faults += [(bridges, "[west]\npasword" + slip) for slip in slips]
    for file, text in faults:
        file.write_text(text + "\n")
        broker.ask_rows("config reload")  # Only a restart refuses some of these.
        file.write_text("")
    assert leaks(broker) == [] and "reload failed" in broker.text()
    assert [line for line in broker.log.read_text().splitlines() if "planted" in line] == []
    assert "planted" not in wait_until(lambda: broker.problem("config_refused"), "the problem")
