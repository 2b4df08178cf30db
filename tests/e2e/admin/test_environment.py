"""Configuration as a container gets it: variables, first users, and files that a tool owns."""

import pathlib
import re
import shutil
import ssl
import tempfile

import pytest

from support import wire
from support.bridges import write_bridge
from support.certificates import Authority
from support.ctl import ctl_of
from support.daemon import CHECK_CONFIG, run_daemon
from support.logins import as_user, lets_in
from support.paths import ROOT
from support.ports import free_port

LOGINS = ("--auth.anonymous=false", "--auth.max_failures=0")
ANNA, CARL = "anna:anna-password\n", "carl:carl-password\n"
OPEN_RULES = "pattern readwrite #\n"


def logs_in(node, user):
    return lets_in(node, user, f"{user}-password")


def value(node, key):
    return next(row["value"] for row in node.ask_rows("config show") if row["key"] == key)


def authors(node):
    return [row["author"] for row in node.ask_rows("config history")]


def reload(node):
    return ctl_of(node).text("config", "reload")


def mount(directory, **files):
    """Replaces the files as the kubelet does, by swapping the link ..data."""
    directory.mkdir(exist_ok=True)
    version = pathlib.Path(tempfile.mkdtemp(prefix="..", dir=directory))
    for name, text in files.items():
        (version / name).write_text(text)
        if not (directory / name).is_symlink():
            (directory / name).symlink_to(f"..data/{name}")
    (directory / "..next").symlink_to(version.name)
    (directory / "..next").replace(directory / "..data")


@pytest.mark.once
def test_wrong_variables_are_named_and_their_passwords_are_not(monkeypatch):
    monkeypatch.setenv("TANDEMQ_USERS", "anna:top secret")
    monkeypatch.setenv("TANDEMQ_USER", "bob:secret")
    monkeypatch.setenv("TANDEMQ_PORT", "tcp://10.96.0.7:1883")
    done = run_daemon(*CHECK_CONFIG)
    assert done.returncode == 1
    assert done.stderr.splitlines() == [
        "warning: the variable TANDEMQ_USER is not a setting and is ignored; did you mean "
        "TANDEMQ_USERS?", "error: TANDEMQ_USERS, entry 2: expected NAME:PASSWORD"]


@pytest.mark.once
def test_the_placeholder_password_of_compose_stops_only_a_new_broker(daemon, monkeypatch, tmp_path):
    example = (ROOT / "packaging/compose/two-hosts/env.example").read_text()
    users = re.search("TANDEMQ_USERS='(.*)'", example)[1]
    path = tmp_path / "users"
    path.write_text(users)
    existing = daemon()
    assert "the placeholder" in ctl_of(existing).refused("passwd", "import", str(path))
    # The chart passes its users as a file.
    for variable, text in (("TANDEMQ_USERS", users), ("TANDEMQ_USERS_FILE", str(path))):
        monkeypatch.setenv(variable, text)
        existing.restart()
        done = run_daemon("--config=/dev/null", f"--data.dir={tmp_path / variable}",
                          f"--admin.socket={tmp_path / 'new.sock'}", "--admin.group=",
                          "--admin.http=", f"--listener=mqtt://127.0.0.1:{free_port()}")
        assert done.returncode != 0 and "the placeholder" in done.stderr, done.stderr
        monkeypatch.delenv(variable)


def test_the_first_users_are_used_once(pair, monkeypatch):
    monkeypatch.setenv("TANDEMQ_USERS", ANNA + CARL)
    nodes = pair(*LOGINS)
    a, b = nodes.nodes
    nodes.await_equal()
    assert b"anna-password" not in pathlib.Path(f"/proc/{a.process.pid}/environ").read_bytes()
    ctl_of(b).text("passwd", "delete", "carl")
    reload(a)
    b.stop()
    shutil.rmtree(b.directory / "data")
    b.launch()
    nodes.await_sync()
    nodes.kill()
    nodes.launch()
    nodes.await_sync()
    assert logs_in(b, "anna") and not logs_in(b, "carl")
    assert [row["user"] for row in ctl_of(a).rows("passwd", "list")] == ["anna"]
    assert a.says("TANDEMQ_USERS are ignored") == 1 and len(authors(b)) == 2
    assert not a.says("anna-password") and not a.says("no client can connect")


def test_users_and_rules_need_no_file(daemon, tmp_path):
    broker = daemon(*LOGINS)
    ctl = ctl_of(broker)
    assert "add a user with 'tandemqctl passwd set NAME'" in broker.text()
    ctl.text("passwd", "set", "anna", "--kind=scram", input=b"anna-password")
    (tmp_path / "acl").write_text(OPEN_RULES)
    ctl.text("config", "apply", tmp_path)
    broker.stop()
    broker.log.write_text("")
    broker.start()
    assert logs_in(broker, "anna") and value(broker, "auth.acl_file") == "log:acl"
    assert not [words for words in ("no client can connect", "outdated", "is not used", "names no")
                if words in broker.text()]


def test_a_rolling_update_changes_and_removes_a_variable(pair, monkeypatch):
    nodes = pair()
    a, b = nodes.nodes
    nodes.await_equal()
    monkeypatch.setenv("TANDEMQ_LIMITS_MAX_INFLIGHT", "7")
    b.restart()
    nodes.until(lambda: value(a, "limits.max_inflight") == "7", "the variable to reach a")
    nodes.await_sync()
    nodes.switch_over(a)
    nodes.await_sync()
    assert "TANDEMQ_LIMITS_MAX_INFLIGHT" in ctl_of(a).text("config", "rollback", "1", input=b"")
    assert value(b, "limits.max_inflight") == "7"
    a.restart()
    nodes.await_sync()
    reload(a)  # Returns when a has compared its variable with the log.
    monkeypatch.delenv("TANDEMQ_LIMITS_MAX_INFLIGHT")
    a.restart()
    nodes.until(lambda: value(b, "limits.max_inflight") == "100", "the default to reach b")
    reload(b)  # b still has the variable.
    assert value(b, "limits.max_inflight") == "100"


def test_a_secret_that_reaches_the_nodes_one_after_the_other(pair, tmp_path):
    for name in "ab":
        mount(tmp_path / name, users=ANNA + CARL, acl=OPEN_RULES)
    nodes = pair(*LOGINS, "--config.managed=passwd acl", own=lambda name: (
        f"--users.file={tmp_path / name}/users", f"--auth.acl_file={tmp_path / name}/acl"))
    a, b = nodes.nodes
    nodes.await_equal()
    assert "is not in effect" not in reload(b)
    with as_user(a, "carl") as carl, as_user(a, "anna") as anna:
        mount(tmp_path / "b", users=ANNA, acl=OPEN_RULES)
        carl.expect(wire.DISCONNECT, reason=0x98)
        anna.publish("hall/1", b"still here", qos=1)
    assert "is not in effect" in reload(a) and not logs_in(a, "carl")
    mount(tmp_path / "a", users="# The same users.\n" + ANNA, acl=OPEN_RULES)
    reload(a)
    assert authors(a) == ["start of a", "managed files of b"]
    assert f"{tmp_path}/a/users" in ctl_of(b).refused("passwd", "delete", "anna")

    # The revert is applied although the ACL is invalid.
    mount(tmp_path / "a", users=CARL + ANNA, acl="nonsense\n")
    nodes.until(lambda: len(authors(a)) == 3, "the revert")
    nodes.until(lambda: any(row.get("kind") == "config_refused" for row in a.ask_rows("problems")),
                "the ACL to be a problem")
    assert logs_in(a, "carl")
    assert f"{tmp_path}/a/acl cannot be applied" in ctl_of(a).refused("config", "reload")
    assert a.says(f"config.managed: {tmp_path}/a/acl cannot be applied") == 1


def test_a_managed_certificate_and_managed_bridges(daemon, tmp_path):
    authority = Authority(tmp_path / "company")
    old, new = authority.issue("old"), authority.issue("new")
    secret, port, there = tmp_path / "secret", free_port(), free_port()
    bridges = write_bridge(tmp_path / "bridges.conf", there, "old out 1")
    mount(secret, crt=old.cert.read_text(), key=old.key.read_text())
    broker = daemon(f"--listener=mqtts://0.0.0.0:{port}?cert={secret}/crt&key={secret}/key",
                    f"--bridge.file={bridges}", f"--config.managed={port}.cert {port}.key bridges")
    ctl = ctl_of(broker)
    assert "config.managed" in ctl.refused("tls", "set", new.cert, new.key)
    assert "config.managed" in ctl.refused("config", "apply", "--bridges", bridges)
    broker.stop()
    mount(secret, crt=new.cert.read_text(), key=new.key.read_text())
    write_bridge(bridges, there, "new out 1")
    broker.start()
    broker.await_text("version 3 is in effect")
    assert ssl.get_server_certificate(("127.0.0.1", port)) == new.cert.read_text()
    assert "topic = new out 1" in ctl.text("bridge", "show", "--settings")
