"""Verified logins survive a restart, in a private file on a tmpfs."""

import os
import pathlib
import tempfile

import pytest

from support.ctl import ctl_of
from support.fleet import password_file
from support.logins import lets_in, scram_line
from support.paths import LOGIN_CACHE


@pytest.fixture(name="cache")
def cache_directory(monkeypatch):
    with tempfile.TemporaryDirectory(dir=LOGIN_CACHE.name) as directory:
        monkeypatch.setenv("TANDEMQ_LOGIN_CACHE_DIR", directory)
        yield pathlib.Path(directory)


@pytest.fixture(name="users")
def users_option(tmp_path):
    path = tmp_path / "passwords"
    path.write_text(scram_line("anna", "right") + scram_line("bob", "right"))
    return f"--auth.password_file={path}"


def hashes(broker):
    return broker.ask("status")["logins"]["checked"]


@pytest.mark.usefixtures("cache")
def test_logins_need_no_hash_after_a_crash_or_a_stop(daemon, tmp_path):
    broker = daemon(f"--auth.password_file={password_file(tmp_path / 'passwords', ['anna'])}")
    assert lets_in(broker, "anna", "right") and hashes(broker) == 1
    for end in (broker.kill, broker.stop):
        end()
        broker.start()
        assert lets_in(broker, "anna", "right") and hashes(broker) == 0
    assert not lets_in(broker, "anna", "wrong")


@pytest.mark.usefixtures("cache")
def test_a_changed_or_removed_password_is_refused_after_a_restart(daemon, users):
    broker = daemon(users)
    assert lets_in(broker, "anna", "right") and lets_in(broker, "bob", "right")
    ctl_of(broker).text("passwd", "set", "anna", input=b"new\n")
    ctl_of(broker).text("passwd", "delete", "bob")
    broker.restart()
    assert broker.ask("status")["logins"]["known"] == 2
    assert not lets_in(broker, "anna", "right") and not lets_in(broker, "bob", "right")
    assert lets_in(broker, "anna", "new")


def test_each_broker_has_a_private_file_from_its_first_login_on(daemon, users, cache):
    brokers = [daemon(users), daemon(users)]
    assert not list(cache.iterdir())
    for broker in brokers:
        assert lets_in(broker, "anna", "right")
        assert hashes(broker) == 1
    assert [file.stat().st_mode & 0o777 for file in cache.iterdir()] == [0o600, 0o600]


@pytest.mark.parametrize("flaw", ["readable", "symlink", "hard link", "pipe"])
def test_a_file_that_others_could_have_planted_is_replaced(daemon, users, cache, flaw):
    broker = daemon(users)
    assert lets_in(broker, "anna", "right")
    broker.kill()
    (file,), other = cache.iterdir(), cache / "other"
    before = file.read_bytes()
    file.rename(other)
    if flaw == "readable":
        file.write_bytes(before)
        file.chmod(0o640)
    else:
        {"symlink": file.symlink_to, "hard link": file.hardlink_to,
         "pipe": lambda _: os.mkfifo(file, 0o600)}[flaw](other)
    broker.start()
    assert lets_in(broker, "anna", "right") and hashes(broker) == 1
    assert other.read_bytes() == before and file.lstat().st_mode == 0o100600


def test_a_directory_that_is_no_tmpfs_is_not_used(daemon, users):
    broker = daemon(users, "--memory.login_cache_dir=/proc")
    assert lets_in(broker, "anna", "right")
    broker.await_text("memory.login_cache_dir = /proc: /proc is not on a tmpfs")


def test_an_empty_setting_removes_the_file(daemon, users, cache):
    broker = daemon(users)
    assert lets_in(broker, "anna", "right") and list(cache.iterdir())
    broker.options = (*broker.options, "--memory.login_cache_dir=")
    broker.restart()
    assert lets_in(broker, "anna", "right") and hashes(broker) == 1
    assert not list(cache.iterdir())


@pytest.mark.usefixtures("cache")
def test_the_standby_keeps_the_logins_of_its_primary_across_a_crash_of_both(pair, users):
    nodes = pair(users)
    nodes.await_sync()
    with nodes.connected(user="anna", password="right") as client:
        client.publish("t", b"x", qos=1, retain=True)  # The record follows the digest.
    for node in nodes.nodes:
        node.kill()
    nodes.standby.launch()
    nodes.promote(nodes.standby, "--force")
    assert lets_in(nodes.primary, "anna", "right") and hashes(nodes.primary) == 0
