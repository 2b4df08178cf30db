"""`tandemqctl passwd`: the users of a password file, and that the broker lets them in."""

import json
import re
import subprocess

import pytest

from support import wire
from support.client import TIMEOUT_S
from support.ctl import ctl_of
from support.logins import lets_in, mosquitto_lines, reload, scram_line
from support.paths import CTL
from support.real_clients import Sub, pub


@pytest.fixture
def users(tmp_path):
    """A function that runs a command on the file; and the file."""
    path = tmp_path / "passwords"

    def passwd(*words, password="", status=0):
        done = subprocess.run([CTL, "passwd", *words, f"--password-file={path}", "--json"],
                              input=password, capture_output=True, text=True, timeout=TIMEOUT_S)
        assert done.returncode == status, done.stderr
        return done.stderr if status else [json.loads(line) for line in done.stdout.splitlines()]

    return passwd, path


def test_a_user_comes_changes_and_goes(daemon, users):
    passwd, path = users
    assert passwd("set", "anna", password="first\nignored\n") == [
        {"user": "anna", "kind": "argon2id", "done": "added"}]
    assert path.stat().st_mode & 0o777 == 0o600
    path.chmod(0o640)
    broker = daemon(f"--auth.password_file={path}", "--auth.max_failures=0")
    assert lets_in(broker, "anna", "first") and not lets_in(broker, "anna", "first\nignored")
    assert passwd("set", "anna", password="second") == [
        {"user": "anna", "kind": "argon2id", "done": "replaced"}]
    assert path.stat().st_mode & 0o777 == 0o640
    reload(broker)
    assert lets_in(broker, "anna", "second") and not lets_in(broker, "anna", "first")
    assert passwd("delete", "anna") == [{"user": "anna", "done": "deleted"}]
    reload(broker)
    assert not lets_in(broker, "anna", "second")
    assert "is not in" in passwd("delete", "anna", status=1)


@pytest.mark.once
def test_lines_of_others_stay(users, tmp_path):
    passwd, path = users
    before = "# ours\n\n" + mosquitto_lines(tmp_path, [("old", "x", "sha512")])
    path.write_text(before + scram_line("scram", "scram-password", b"salt" * 4))
    passwd("set", "new user", "--kind=scram", password="secret")
    assert path.read_text().startswith(before)
    assert [(row["user"], row["kind"]) for row in passwd("list")] == [
        ("old", "sha512"), ("scram", "scram-sha-256"), ("new user", "scram-sha-256")]


@pytest.mark.once
def test_what_is_wrong_is_said_and_nothing_changes(users):
    passwd, path = users
    assert "Give it on the standard input" in passwd("set", "anna", password="", status=1)
    assert "The password is empty" in passwd("set", "anna", password="\n", status=1)
    assert "cannot be used in a password file" in passwd("set", "a:b", password="x", status=1)
    assert "cannot be read" in passwd("list", status=1)
    assert not path.exists()
    path.write_text("anna:plain\n")
    assert "line 1" in passwd("set", "bob", password="x", status=1)
    assert "line 1" in passwd("delete", "anna", status=1)
    assert "line 1" in passwd("generate", "bob", status=1)
    assert path.read_text() == "anna:plain\n"


def test_a_real_client_logs_in_with_argon2id(daemon, users):
    passwd, path = users
    passwd("set", "anna", password="Wonder land!")
    broker = daemon(f"--auth.password_file={path}", "--auth.anonymous=false")
    who = ("-u", "anna", "-P", "Wonder land!")
    sub = Sub(broker, wire.V311, "-t", "t", "-C", 1, *who)
    pub(broker, wire.V5, "-t", "t", "-q", 1, "-m", "in", *who)
    assert sub.lines() == ["in"]


def test_generated_passwords_are_random_and_replace_others_only_on_request(daemon, users):
    passwd, path = users
    first = {row["user"]: row["password"] for row in passwd("generate", "pump", "valve")}
    assert all(re.fullmatch("[0-9a-f]{32}", password) for password in first.values())
    assert first["pump"] != first["valve"] and first["pump"] not in path.read_text()
    before = path.read_text()
    assert "--replace" in passwd("generate", "new", "pump", status=1)
    assert "twice" in passwd("generate", "new", "new", status=1)
    assert "No user" in passwd("generate", status=1)
    assert path.read_text() == before
    (second,) = passwd("generate", "pump", "--replace")
    broker = daemon(f"--auth.password_file={path}")
    assert lets_in(broker, "pump", second["password"]) and lets_in(broker, "valve", first["valve"])
    assert not lets_in(broker, "pump", first["pump"])


@pytest.mark.once
def test_generated_passwords_that_cannot_be_printed_are_an_error(tmp_path):
    with open("/dev/full", "w") as full:
        done = subprocess.run([CTL, "passwd", "generate", "pump", f"--password-file={tmp_path}/users"],
                              stdout=full, stderr=subprocess.PIPE, text=True, timeout=TIMEOUT_S)
    assert done.returncode == 1 and "--replace" in done.stderr


def test_thousands_of_devices_get_their_passwords_in_one_version(pair):
    nodes = pair()
    nodes.await_sync()
    ctl = ctl_of(nodes.standby)
    versions = len(ctl.rows("config", "history"))
    names = [f"device-{i}" for i in range(3000)]
    printed = ctl.text("--json", "passwd", "generate", input="\n".join(names).encode())
    rows = [json.loads(line) for line in printed.splitlines()]
    assert [row["user"] for row in rows] == names
    assert len(ctl.rows("config", "history")) == versions + 1
    assert lets_in(nodes.primary, **rows[-1]) and lets_in(nodes.primary, *wire.LOGIN)


@pytest.mark.once
@pytest.mark.parametrize("words, text, outcome", [
    (("set", "anna"), "secret", ("done", "unchanged")),
    (("set", "anna", "--kind=scram"), "secret", ("done", "unchanged")),
    (("import", "-", "--replace"), "anna:secret", ("changed", False))])
def test_a_repeated_command_changes_nothing_and_says_so(daemon, users, words, text, outcome):
    passwd, path = users
    assert outcome not in passwd(*words, password=text)[-1].items()
    before = path.read_text(), path.stat().st_ino
    assert outcome in passwd(*words, password=text)[-1].items()
    assert (path.read_text(), path.stat().st_ino) == before

    ctl = ctl_of(daemon(f"--auth.password_file={path}"))

    def last_row(given, *options):
        printed = ctl.text("--json", "passwd", *words, *options, input=given.encode())
        return json.loads(printed.splitlines()[-1]).items()

    assert outcome in last_row(text, "--dry-run") and outcome in last_row(text)
    assert path.read_text() == before[0]
    assert outcome not in last_row(text + "2")
