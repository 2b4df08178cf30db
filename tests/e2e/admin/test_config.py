"""The shared configuration is in the log: one copy of each file, and edits on either node."""

import concurrent.futures
import json
import shutil
import ssl

import pytest

from support import wire
from support.certificates import PAST, Authority
from support.ctl import ctl_of
from support.doctor import OK, await_finding
from support.followed import Sites
from support.logins import as_user, lets_in, mosquitto_lines, scram_line, written
from support.ports import free_port
from support.wait import wait_until

OPEN_RULES = "pattern readwrite #\n"
STRICT_RULES = "user anna\ntopic readwrite hall/#\n"


def login(user):
    return scram_line(user, f"{user}-password")


def logs_in(node, user):
    return lets_in(node, user, f"{user}-password")


def may_publish(node, user, topic):
    with as_user(node, user) as client:
        client.send(wire.publish(topic, b"x", qos=1, packet_id=1))
        return client.expect(wire.PUBACK).reason != 0x87


def value(node, key):
    return next(row["value"] for row in node.ask_rows("config show") if row["key"] == key)


def versions(node):
    return ctl_of(node).rows("config", "history")


def states(node):
    return {row["item"]: row["state"] for row in ctl_of(node).rows("config", "diff")
            if "item" in row}


def refusals(node):
    return [row for row in node.ask_rows("problems")
            if row.get("kind") == "config_refused" and not row.get("resolved")]


def append(path, text):
    with path.open("a") as file:
        file.write(text)


def reload(node, *words):
    return ctl_of(node).text("config", "reload", *words)


class Plant:
    """A pair whose nodes have directories of their own, as /etc/tandemq is."""

    def __init__(self, start, top, options=lambda etc: (), **how):
        self.etc = {name: top / f"etc-{name}" for name in "ab"}
        for etc in self.etc.values():
            etc.mkdir()
            (etc / "passwd").write_text(login("anna") + login("carl"))
            (etc / "acl").write_text(OPEN_RULES)
            (etc / "tandemq.conf").write_text(
                f"auth.password_file = {etc}/passwd\nauth.acl_file = {etc}/acl\n"
                "auth.anonymous = false\nauth.max_failures = 0\n")
        self.pair = start(own=lambda name: (f"--config={self.etc[name]}/tandemq.conf",
                                            *options(self.etc[name])), **how)
        self.pair.await_equal()
        self.a, self.b = self.pair.nodes
        assert states(self.b) == {}

    def file(self, node, name):
        return self.etc[node.name] / name

    def switch_over(self):
        self.pair.await_sync()
        self.pair.switch_over(self.pair.primary)
        self.pair.await_sync()


@pytest.fixture
def plant(pair, tmp_path):
    return Plant(pair, tmp_path)


def test_an_edit_of_an_outdated_acl_is_refused_until_it_is_repeated_on_the_current_one(plant):
    a, b = plant.a, plant.b
    plant.file(a, "acl").write_text(STRICT_RULES)
    assert "- 1: pattern readwrite #" in ctl_of(a).text("config", "diff")
    assert "version 2 is in effect on a and b" in reload(a)
    assert states(b) == {"acl": "outdated"}
    assert "is outdated" in reload(b)
    plant.pair.until((b.directory / "config-outdated").exists, "the request for a pull")

    rule = "user carl\ntopic readwrite yard/#\n"
    append(plant.file(b, "acl"), rule)
    refusal = ctl_of(b).refused("config", "reload")
    assert "was edited, but the current version has changed" in refusal
    assert states(b) == {"acl": "conflict"} and not may_publish(a, "carl", "hall/1")
    plant.pair.until(lambda: refusals(b), "the refusal to be a problem")
    ctl_of(b).text("config", "pull", "--keep-edits")
    assert plant.file(b, "acl").read_text() == OPEN_RULES + rule

    ctl_of(b).text("config", "pull")
    assert plant.file(b, "acl.old").read_text() == OPEN_RULES + rule
    plant.pair.until(lambda: not refusals(b), "the problem to end")
    append(plant.file(b, "acl"), rule)
    assert "version 3 is in effect on a and b" in reload(b)
    for _ in range(2):
        primary = plant.pair.primary
        assert may_publish(primary, "carl", "yard/1") and not may_publish(primary, "carl", "hall/1")
        plant.switch_over()
    assert [row["author"] for row in versions(b)] == ["start of a", "reload on a", "reload on b"]


@pytest.mark.once
def test_a_large_file_is_rewritten_later_and_undoes_nothing_after_a_crash(plant):
    a, b = plant.a, plant.b
    entry = login("")
    append(plant.file(a, "passwd"), "".join(f"device-{i}{entry}" for i in range(9000)))
    reload(a)
    plant.pair.await_equal()
    ctl_of(b).text("config", "pull")
    stale = plant.file(a, "passwd").read_text()
    with as_user(a, "carl") as carl, as_user(a, "anna") as anna:
        ctl_of(a).text("passwd", "delete", "carl")
        carl.expect(wire.DISCONNECT, reason=0x98)
        ctl_of(a).text("passwd", "set", "dora", "--kind=scram", input=b"dora-password")
        anna.publish("hall/1", b"still here", qos=1)
    plant.pair.until((a.directory / "config-outdated").exists, "the deferred request for a pull")
    assert [plant.file(node, "passwd").read_text() == stale for node in (a, b)] == [True, True]

    for _ in range(2):
        plant.pair.await_sync()
        plant.pair.kill()
        plant.pair.launch()
        plant.pair.await_sync()
        for node in (a, b):
            assert "is outdated" in reload(node)
        assert logs_in(plant.pair.primary, "dora") and not logs_in(plant.pair.primary, "carl")
    assert len(versions(a)) == 4
    for node in (a, b):
        ctl_of(node).text("config", "pull", "--keep-edits")
        assert states(node) == {} and "carl" not in plant.file(node, "passwd").read_text()
    append(plant.file(b, "passwd"), login("emil"))
    assert "added emil" in reload(b)
    ctl_of(a).text("passwd", "delete", "device-4500")
    for node in (a, b):
        plant.pair.await_equal()
        ctl_of(node).text("config", "pull", "--keep-edits")
        assert states(node) == {}


@pytest.mark.parametrize("is_emptied", [False, True])
def test_a_user_deleted_while_the_standby_is_off_stays_deleted(plant, is_emptied):
    a, b = plant.a, plant.b
    b.stop()
    with as_user(a, "carl") as carl, as_user(a, "anna") as anna:
        said = ctl_of(a).run("passwd", "delete", "carl").stderr.decode()
        assert "the other node gets it when it is back" in said
        carl.expect(wire.DISCONNECT, reason=0x98)
        anna.publish("hall/1", b"still here", qos=1)
    assert "carl" not in plant.file(a, "passwd").read_text()
    if is_emptied:
        shutil.rmtree(b.directory / "data")
    b.launch()
    plant.pair.await_sync()
    plant.pair.kill()
    plant.pair.promote(b)
    assert not logs_in(b, "carl") and logs_in(b, "anna")
    reload(b)
    b.restart()
    plant.pair.until(b.leads, "b to lead again")
    assert not logs_in(b, "carl") and "carl" in plant.file(b, "passwd").read_text()


def test_commands_on_both_nodes_at_once_lose_no_user(plant):
    def add(number):
        user = f"user{number}"
        ctl_of(plant.pair.nodes[number % 2]).text("passwd", "set", user, "--kind=scram",
                                                  input=f"{user}-password".encode())
        return user

    with concurrent.futures.ThreadPoolExecutor(6) as pool:
        users = list(pool.map(add, range(12)))
    plant.switch_over()
    assert all(logs_in(plant.b, user) for user in users)
    for node in plant.pair.nodes:
        assert len(ctl_of(node).rows("passwd", "list")) == 14
        ctl_of(node).text("config", "pull", "--keep-edits")
    assert plant.file(plant.a, "passwd").read_text() == plant.file(plant.b, "passwd").read_text()
    ctl_of(plant.b).text("verify")


def test_a_tool_that_reaches_the_second_node_late_brings_no_user_back(plant, tmp_path):
    a, b = plant.a, plant.b
    users = mosquitto_lines(tmp_path, [("dora", "dora-password", "sha512-pbkdf2")]) + login("anna")
    plant.file(a, "passwd").write_text(users)
    assert "removed carl; added dora" in reload(a)
    ctl_of(a).text("passwd", "delete", "dora")
    plant.file(b, "passwd").write_text(users)
    assert "content of version 2" in ctl_of(b).refused("config", "reload")
    assert not logs_in(a, "dora") and len(versions(a)) == 3


def test_only_a_line_that_exists_is_called_overridden_or_outdated(plant):
    a, b, key = plant.a, plant.b, "limits.max_inflight"
    append(plant.file(a, "tandemq.conf"), f"{key} = 7\n")
    place = f"tandemq.conf:{len(plant.file(a, 'tandemq.conf').read_text().splitlines())}"
    reload(a)
    assert place in ctl_of(a).text("config", "set", key, "100")  # This is the default.
    assert "overrides" not in ctl_of(a).text("config", "set", "alert.delay_s", "9")
    assert place in ctl_of(a).text("config", "show", "--changed")
    for text in (reload(a), ctl_of(a).text("config", "diff")):
        assert f"{place}) is overridden by a command" in text and "alert.delay_s" not in text

    plant.pair.until(lambda: value(b, "alert.delay_s") == "9", "b to have the newest version")
    append(plant.file(b, "tandemq.conf"), f"{key} = 8\n")
    assert "outdated" not in reload(b)
    assert f"{key} = 7 of this node is outdated" in reload(a)


def test_settings_are_shared_and_an_edit_applies_at_a_start_too(plant):
    a, b = plant.a, plant.b
    append(plant.file(a, "tandemq.conf"), "limits.max_inflight = 7\nlog.level = debug\n")
    assert "limits.max_inflight: '100' to '7', in effect" in reload(a)
    b.restart()
    plant.pair.await_sync()
    assert (value(b, "limits.max_inflight"), value(b, "log.level")) == ("7", "info")
    assert "limits.max_inflight" not in reload(b)  # No file of b has such a line.

    append(plant.file(b, "tandemq.conf"), "limits.max_inflight = 8\n")
    b.restart()
    plant.pair.until(lambda: value(a, "limits.max_inflight") == "8", "the edit to reach a")
    await_finding(a, "settings", OK, "the same")


def test_a_file_that_only_one_node_names_is_in_force_on_both(plant):
    a, b = plant.a, plant.b
    conf = plant.file(b, "tandemq.conf")
    conf.write_text(conf.read_text().replace("auth.acl_file", "# auth.acl_file"))
    assert "acl stays in effect without a file" in reload(b)
    assert "unset, so all topics are open" in ctl_of(b).text("config", "unset", "auth.acl_file")
    wait_until(lambda: refusals(a), "the unused file to be a problem", a.text)
    assert value(a, "auth.acl_file") == ""
    plant.file(a, "acl").write_text(STRICT_RULES)
    reload(a, "--force")
    plant.switch_over()
    assert value(b, "auth.acl_file") == "log:acl" and not may_publish(b, "carl", "hall/1")


def test_a_broken_or_missing_file_fails_the_reload_and_does_not_stop_a_start(daemon):
    broker = daemon()
    users = (broker.directory / "passwd").read_text()
    for break_it, words in ((lambda path: path.write_text("anna:plain\n"), "line 1"),
                            (lambda path: path.rename(path.with_suffix(".x")) and path.mkdir(),
                             "cannot be read")):
        break_it(broker.directory / "passwd")
        assert words in ctl_of(broker).refused("config", "reload")
        broker.restart()
        assert lets_in(broker, *broker.login)
        wait_until(lambda: refusals(broker), "the file to be a problem", broker.text)
        assert b"configuration is valid" not in ctl_of(broker).run("doctor").stdout
    (broker.directory / "passwd").rmdir()
    ctl_of(broker).text("config", "pull")
    assert (broker.directory / "passwd").read_text() == users
    wait_until(lambda: not refusals(broker), "the problem to end", broker.text)


def test_export_apply_history_and_rollback(plant, tmp_path):
    ctl, exported = ctl_of(plant.b), tmp_path / "git"
    assert "passwd: left out" in ctl.text("config", "export", exported)
    assert sorted(path.name for path in exported.iterdir()) == ["acl", "settings.conf"]
    assert "unchanged" in ctl.text("config", "apply", exported)
    (exported / "passwd").write_text(login("deleted"))  # From an earlier export with --secrets.
    assert "add --secrets" in ctl.refused("config", "export", exported)
    assert "anna:" not in (exported / "passwd").read_text()
    ctl.text("config", "export", exported, "--secrets")
    assert "unchanged" in ctl.text("config", "apply", exported)

    (exported / "acl").write_text(STRICT_RULES)
    append(exported / "settings.conf", "queue_full = block topic orders/#\n")
    assert "+ 2: topic readwrite hall/#" in ctl.text("config", "apply", exported, "--dry-run")
    assert "version 1 is in effect" in ctl.refused("config", "apply", exported, "--if-version=7")
    assert ctl.rows("config", "apply", exported, "--if-version=1", "--author=anna")[-1]["changed"]
    assert versions(plant.a)[-1]["author"] == "anna"
    assert plant.file(plant.b, "acl").read_text() == STRICT_RULES
    assert value(plant.a, "queue_full") == "block topic orders/#, drop_oldest"

    for name, text, words in (("settings.conf", "vip.command = /bin/true\n", "not a shared setting"),
                              ("acl", "topic maybe\x01\nnonsense\n", "line"),
                              ("9.cert", "x", "no listener")):
        wrong = tmp_path / f"wrong-{name}"
        wrong.mkdir()
        (wrong / name).write_text(text)
        assert words in ctl.refused("config", "apply", wrong)
    assert "There is no version 9" in ctl.refused("config", "rollback", "9")
    assert "version 3 is in effect" in ctl.text("config", "rollback", "1")
    assert may_publish(plant.a, "carl", "hall/1") and value(plant.a, "queue_full") == "drop_oldest"


@pytest.mark.parametrize("flags", [(), ("--secrets",)])
def test_no_earlier_export_undoes_a_renewal(daemon, tmp_path, flags):
    authority, port = Authority(tmp_path / "company"), free_port()
    first = authority.issue("first")
    ctl = ctl_of(daemon(f"--listener=mqtts://0.0.0.0:{port}?cert={first.cert}&key={first.key}"))

    def export(name, certificate=None):
        ctl.text("config", "export", tmp_path / name, *flags)
        if certificate:
            shutil.copy(certificate.cert, tmp_path / name / f"{port}.cert")
            shutil.copy(certificate.key, tmp_path / name / f"{port}.key")
        return tmp_path / name

    # The history does not have this certificate, so only its date shows that it is old.
    exports = [export("old", authority.issue("old", dates=(PAST[0], "20490101000000Z")))]
    for number in range(3):
        exports.append(export(f"before-{number}"))
        renewed = authority.issue(f"renewed-{number}")
        ctl.text("config", "apply", export(f"renewal-{number}", renewed))
        for directory in exports:
            done = ctl.run("config", "apply", directory)
            assert done.returncode == 0 and b"has since been replaced" in done.stderr, done
            assert ssl.get_server_certificate(("127.0.0.1", port)) == renewed.cert.read_text()


def test_a_certificate_reaches_both_nodes_and_no_output_shows_a_secret(pair, tmp_path):
    authority = Authority(tmp_path / "company")
    old = authority.issue("old", san="DNS:localhost,DNS:old.example,IP:127.0.0.1")
    port = free_port()  # Only the primary listens.

    def listener(etc):
        cert, key = shutil.copy(old.cert, etc / "tls.crt"), shutil.copy(old.key, etc / "tls.key")
        return (f"--listener=mqtts://0.0.0.0:{port}?cert={cert}&key={key}",)

    plant = Plant(pair, tmp_path, listener)
    a, b = plant.a, plant.b

    def serves(certificate):
        return ssl.get_server_certificate(("127.0.0.1", port)) == certificate.cert.read_text()

    copied, by_command = authority.issue("copied"), authority.issue("by-command")
    shutil.copy(copied.cert, plant.file(a, "tls.crt"))
    assert "does not match" in ctl_of(a).refused("config", "reload")
    shutil.copy(copied.key, plant.file(a, "tls.key"))
    said = reload(a)
    assert "no longer valid for old.example" in said
    plant.pair.kill()
    plant.pair.launch()
    plant.pair.await_sync()
    assert serves(copied)

    expired = authority.issue("expired", dates=PAST)
    assert "has expired" in ctl_of(a).refused("tls", "set", expired.cert, expired.key)
    assert "does not match" in ctl_of(a).refused("tls", "set", by_command.cert, old.key)
    both = written(tmp_path / "both.pem", by_command.key.read_text() + by_command.cert.read_text())
    said += ctl_of(a).text("tls", "set", both, both)
    assert serves(by_command)
    assert plant.file(a, "tls.crt").read_text() == by_command.cert.read_text()

    append(plant.file(b, "passwd"), login("dora"))
    shutil.copy(expired.key, plant.file(b, "tls.key"))
    ctl_of(b).text("config", "export", tmp_path / "git")
    said += "".join(path.read_text() for path in (tmp_path / "git").iterdir())
    for words in (("config", "diff"), ("config", "history"), ("config", "show"), ("problems",),
                  ("config", "rollback", "1", "--dry-run")):
        said += json.dumps(ctl_of(b).rows(*words))
    said += a.log.read_text() + b.log.read_text()
    secrets = [issued.key.read_text().splitlines()[1]
               for issued in (old, copied, by_command, expired)]
    secrets += [login(user).strip().rpartition("$")[2] for user in ("anna", "dora")]
    assert not [secret for secret in secrets if secret in said]


def test_a_standby_without_a_primary_refuses_an_edit_and_keeps_it(plant):
    b = plant.b
    plant.a.stop()
    append(plant.file(b, "passwd"), login("dora"))
    assert "Only the primary changes passwd" in ctl_of(b).refused("config", "reload")
    plant.pair.promote(b)
    assert not logs_in(b, "dora")
    reload(b)
    assert logs_in(b, "dora")


def test_a_change_survives_the_loss_of_the_primary_in_async_mode(pair, tmp_path):
    plant = Plant(pair, tmp_path, mode="async")
    ctl_of(plant.a).text("passwd", "delete", "carl")
    plant.pair.kill()
    plant.pair.promote(plant.b, "--force")
    assert not logs_in(plant.b, "carl")


def test_a_follower_gets_the_users_and_changes_none(tmp_path):
    with Sites(tmp_path) as site:
        site.await_follower()
        ctl_of(site.pair.primary).text("passwd", "set", "dora", "--kind=scram",
                                       input=b"dora-password")
        site.await_equal()
        (site.far.directory / "acl").write_text(OPEN_RULES)
        assert "Only the primary changes acl" in ctl_of(site.far).refused("config", "reload")
        site.lose_site()
        ctl_of(site.far).text("promote", "--force")
        assert logs_in(site.far, "dora") and not may_publish(site.far, "dora", "hall/1")


@pytest.mark.parametrize("victim", ["primary", "standby"])
def test_a_crash_in_the_middle_of_a_large_change_leaves_one_whole_version(plant, victim):
    a, b = plant.a, plant.b
    entry = scram_line("", "password")
    before = a.status()["lsn"]
    plant.file(a, "passwd").write_text("".join(f"u{i}{entry}" for i in range(30_000)))
    reloading = ctl_of(a).stream("config", "reload")
    plant.pair.until(lambda: b.status()["lsn"] > before + 2, "the first blocks")
    if victim == "primary":
        plant.pair.kill()
        plant.pair.launch()  # a applies its edit when it is in sync again.
    else:
        b.kill()
        b.launch()
    reloading.communicate()
    plant.pair.until(lambda: len(versions(b)) == 2, "the new version")
    plant.switch_over()
    primary = plant.pair.primary
    assert lets_in(primary, "u0", "password") and lets_in(primary, "u29999", "password")
    assert not logs_in(primary, "carl") and len(versions(primary)) == 2
    ctl_of(primary).text("verify")
