"""A mistake in a node's files never grants access, and never stops the other node's clients."""

import itertools
import random
import ssl

import pytest

from support import wire
from support.certificates import Authority
from support.client import Client
from support.ctl import ctl_of
from support.logins import scram_line
from support.pair import as_shipped
from support.ports import free_port
from support.wait import wait_until

USERS = ("anna", "carl", "dora")
RULES = "user anna\ntopic readwrite hall/#\n"
SHIPPED = {"mode": "flushed", "policy": "heartbeat", "timing": as_shipped}
EVERYBODY = {None, *USERS}


def passwd(*users):
    return "".join(scram_line(user, "secret") for user in users)


def publishers(port):
    """Returns the users who can publish. None is a stranger."""
    def publishes(user):
        with Client(port) as client:
            client.send(wire.connect(f"probe-{user}", login=user and (user, "secret")))
            return client.expect(wire.CONNACK).reason == 0 and \
                client.publish("hall/1", b"x", 1).reason < 0x80

    return set(filter(publishes, EVERYBODY))


def configure(etc, anonymous, more="", **files):
    """Writes tandemq.conf, which names `files`. A file whose text is None is missing."""
    etc.mkdir(exist_ok=True)
    lines = [f"auth.anonymous = {anonymous}", "auth.max_failures = 0", more]
    for key, text in files.items():
        lines.append(f"auth.{key} = {etc / key}")
        (etc / key).unlink(missing_ok=True)
        if text is not None:
            (etc / key).write_text(text)
    (etc / "tandemq.conf").write_text("\n".join(lines) + "\n")
    return f"--config={etc}/tandemq.conf"


def await_problem(node):
    wait_until(lambda: any(row.get("kind") == "config_refused" for row in node.ask_rows("problems")),
               "the file to be a problem", node.text)


@pytest.mark.parametrize("had_files, faulty, text", itertools.product(
    (False, True), ("password_file", "acl_file"), ("nonsense\n", None)))
def test_a_start_applies_the_restrictions_beside_a_faulty_file(daemon, tmp_path, had_files, faulty,
                                                               text):
    old = {"password_file": passwd(*USERS), "acl_file": "pattern readwrite #\n"}
    new = {"password_file": passwd("anna", "carl"), "acl_file": RULES}
    one = daemon(configure(tmp_path, "true", **(old if had_files else {})))
    configure(tmp_path, "false", **{**new, faulty: text})
    ctl_of(one).refused("config", "reload")
    assert publishers(one.port) == EVERYBODY
    allowed = set() if not had_files else {"anna", "carl"} if faulty == "acl_file" else {"anna"}
    for _ in range(2):
        one.restart()
        assert publishers(one.port) == allowed
    await_problem(one)
    configure(tmp_path, "false", **new)
    ctl_of(one).text("config", "reload")
    assert publishers(one.port) == {"anna"}


def test_a_grant_waits_for_the_faulty_rules_that_would_limit_it(daemon, tmp_path):
    users = passwd("anna")
    one = daemon(configure(tmp_path, "false", password_file=users, acl_file="pattern readwrite #\n"))
    configure(tmp_path, "true", password_file=users + passwd("carl"), acl_file="nonsense\n")
    one.restart()
    assert publishers(one.port) == {"anna"}


def test_a_standby_sends_its_restrictions_and_denies_only_when_it_leads(pair, tmp_path):
    one = pair(own=lambda name: [configure(tmp_path / name, "true")], **SHIPPED)
    one.await_equal()
    standby = one.standby
    configure(tmp_path / standby.name, "false", password_file=passwd("anna"), acl_file="nonsense\n")
    standby.restart()
    standby.await_text("has only the restricting edits")
    assert publishers(one.port) == {"anna"}
    await_problem(standby)
    ctl_of(standby).text("passwd", "set", "dora", input=b"secret")
    ctl_of(standby).text("passwd", "delete", "anna")
    one.await_sync()
    one.switch_over(one.primary)
    assert publishers(one.port) == set()
    ctl_of(standby).text("config", "unset", "auth.acl_file")
    assert publishers(one.port) == {"dora"}


@pytest.mark.parametrize("lost", ["password_file", "acl_file"])
def test_a_node_that_loses_a_line_unsets_nothing(pair, tmp_path, lost):
    files = {"password_file": passwd(*USERS), "acl_file": RULES}
    one = pair(own=lambda name: [configure(tmp_path / name, "false", **files)], **SHIPPED)
    one.await_equal()
    del files[lost]
    for _ in one.nodes:
        configure(tmp_path / one.standby.name, "false", **files)
        one.standby.restart()
        one.await_sync()
        assert f"config unset auth.{lost}" in ctl_of(one.standby).text("config", "reload")
        one.switch_over(one.primary)
        one.await_sync()
        assert publishers(one.port) == {"anna"}


@pytest.mark.parametrize("seed", range(3))
def test_a_deleted_user_stays_deleted_wherever_its_listener_moves(daemon, tmp_path, seed):
    """Commands on the admin socket rewrite no file, as if the files were read-only."""
    choose, ports, file = random.Random(seed), [free_port() for _ in range(3)], tmp_path / "users"
    file.write_text(passwd(*USERS))

    def listen_on(chosen):
        return [f"--listener=mqtt://0.0.0.0:{port}?auth.password_file={file}" for port in chosen]

    one = daemon(configure(tmp_path, "false"), *listen_on(ports[:1]))
    users = set(USERS)
    for step in range(9):
        if step % 3 == 0:
            assert one.ask("passwd delete", user=users.pop())
        chosen = choose.sample(ports, choose.randint(1, 2))
        one.options = [word for word in one.options if "0.0.0.0" not in word] + listen_on(chosen)
        one.restart()
        assert [publishers(port) for port in chosen] == [users] * len(chosen)


def test_a_listener_on_a_lower_port_brings_no_old_certificate_back(daemon, tmp_path):
    authority = Authority(tmp_path / "ca")
    old, new = (authority.issue(name, key="ec") for name in ("old", "new"))
    files = {path: path.read_bytes() for path in (old.cert, old.key)}
    ports = sorted(free_port() for _ in range(2))
    low, high = (f"--listener=mqtts://0.0.0.0:{port}?cert={old.cert}&key={old.key}" for port in ports)
    one = daemon(high)
    assert one.ask("tls set", cert_pem=new.cert.read_text(), key_pem=new.key.read_text())
    one.options = [*one.options, low]
    for _ in range(2):
        one.restart()
        assert all(path.read_bytes() == content for path, content in files.items())
        for port in ports:
            assert ssl.get_server_certificate(("127.0.0.1", port)) in new.cert.read_text()
