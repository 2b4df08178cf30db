"""Clients on a unix socket: who may, who they are, and what becomes of its file."""

import os
import socket
import stat
import subprocess

import pytest

from support import wire
from support.client import TIMEOUT_S, Client, unique
from support.daemon import refusal
from support.profile import TOOL_LOGIN
from support.real_clients import Sub
from support.wait import wait_until


class UnixClient(Client):
    def __init__(self, path):  # pylint: disable=super-init-not-called
        self.version, self.client_id, self.buffer, self.early = wire.V5, None, b"", []
        self.login = wire.LOGIN
        self.socket = socket.socket(socket.AF_UNIX)
        self.socket.settimeout(TIMEOUT_S)
        self.socket.connect(str(path))


@pytest.fixture
def path(tmp_path):
    return tmp_path / "mqtt.sock"


def option(path, query=""):
    return f"--listener=unix://{path}{query}"


def test_mosquitto_over_a_unix_socket(daemon, path):
    broker = daemon(option(path))
    topic = unique("tools")
    sub = Sub(broker, wire.V5, "--unix", path, "-t", topic, "-q", 1, "-C", 1)
    done = subprocess.run(["mosquitto_pub", "--unix", str(path), "-t", topic, "-q", "1",
                           "-m", "near", *TOOL_LOGIN], capture_output=True, timeout=TIMEOUT_S)
    assert done.returncode == 0, done.stderr
    assert sub.lines() == ["near"]


def test_a_client_is_shown_with_its_user_and_process(daemon, path):
    broker = daemon(option(path))
    with UnixClient(path) as client:
        client.connect()
        row = broker.ask_rows("clients list")[0]
        assert row["address"] == f"unix:uid={os.getuid()},pid={os.getpid()}"
        assert row["listener"] == f"unix://{path}"
        client.publish("large", bytes(300_000), 1)
        client.disconnect()


@pytest.mark.parametrize("query, mode", [("", 0o660), ("?mode=0600", 0o600), ("?mode=666", 0o666)])
def test_the_file_has_the_mode_that_was_asked_for_and_goes_in_the_end(daemon, path, query, mode):
    broker = daemon(option(path, query))
    status = path.stat()
    assert stat.S_ISSOCK(status.st_mode) and stat.S_IMODE(status.st_mode) == mode
    broker.stop()
    assert not path.exists()
    broker.start()


def test_a_file_left_by_a_crash_is_replaced(daemon, path):
    broker = daemon(option(path))
    broker.kill()
    assert path.exists()
    broker.start()
    with UnixClient(path) as client:
        client.connect()
        client.disconnect()


def test_a_socket_in_use_and_another_file_stay_as_they_are(daemon, path, tmp_path):
    daemon(option(path))
    assert f"another process listens on '{path}'" in refusal(tmp_path, option(path))
    with UnixClient(path) as client:
        client.connect()
        client.disconnect()
    letter = tmp_path / "letter"
    letter.write_text("dear")
    assert f"'{letter}' exists and is not a socket" in refusal(tmp_path, option(letter))
    assert letter.read_text() == "dear"


@pytest.mark.parametrize("url, why", [
    ("unix://", "expected unix:///PATH"),
    ("unix://mqtt.sock", "expected unix:///PATH"),
    ("unix:///" + "x" * 107, "at most 107 bytes"),
    ("unix:///s?mode=888", "mode: '888', expected octal digits up to 0777"),
    ("unix:///s?proxy=::1", "'proxy' is not a parameter of unix://"),
    ("unix:///s?cert=c", "'cert' is a parameter of mqtts://"),
    ("mqtt://127.0.0.1?mode=0600", "'mode' is a parameter of unix://"),
])
@pytest.mark.once
def test_a_bad_url_is_told(tmp_path, url, why):
    assert why in refusal(tmp_path, f"--listener={url}")


def test_only_the_primary_of_a_pair_has_the_file(pair, path):
    two = pair()
    node = two.standby
    node.options += (option(path),)
    node.restart()
    two.await_sync()
    assert not path.exists()
    two.switch_over(two.primary)
    two.primary.await_port()
    with UnixClient(path) as client:
        client.connect()
        two.await_sync()
        two.switch_over(two.primary)
        wait_until(lambda: not path.exists(), "the socket file to go")
