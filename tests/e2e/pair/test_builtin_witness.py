"""A pair with the built-in witness, as three processes on loopback."""

import contextlib
import os
import select
import shutil
import socket
import subprocess
import time

import pytest

from support.daemon import Daemon, stop_and_remove
from support.pair import Pair
from support.paths import CTL
from support.ports import free_port, is_listening
from support.wait import wait_until

GREETING_TIMEOUT_S = 3


class Witness(Daemon):
    def __init__(self, keys):
        self.witness_port = free_port()
        self.key = keys / "east.key"
        self.settings = {"witness.listen": f"127.0.0.1:{self.witness_port}",
                         "witness.keys_dir": str(keys)}
        super().__init__([f"--{key}={value}" for key, value in self.settings.items()])
        self.record = self.directory / "data/witness/east.record"

    def await_port(self):
        wait_until(lambda: self.check() or is_listening(self.witness_port), "the witness",
                   self.text)

    def status(self):
        settings = {**self.settings, "data.dir": str(self.directory / "data"),
                    "socket": str(self.directory / "admin.sock")}
        variables = {"TANDEMQ_" + key.upper().replace(".", "_"): value
                     for key, value in settings.items()}
        return subprocess.run([CTL, "status"], env={**os.environ, **variables}, text=True,
                              capture_output=True)


@pytest.fixture
def trio(tmp_path):
    witness = Witness(tmp_path)
    started = [witness]
    try:
        pair = Pair(tmp_path, f"--witness.address=127.0.0.1:{witness.witness_port}/east",
                    policy="heartbeat", starts_itself=True)
        started.insert(0, pair)
        for node in pair.nodes:
            await_problem(pair, node, "does not accept the key of this pair")
        assert not any(node.leads() for node in pair.nodes)
        witness.key.write_bytes(
            subprocess.check_output([CTL, "pair", "key", "witness", pair.secret]))
        await_whole(pair)
        yield pair, witness
    finally:
        stop_and_remove(started)


def await_problem(pair, node, text):
    pair.until(lambda: text in node.status()["witness"].get("problem", ""), text)


def await_whole(pair):
    def is_whole(status):
        return (len(status["witness"].get("insync", ())) == 2 and status["witness"]["available"]
                and status["failover"]["serves_if_peer_dies"])

    pair.until(lambda: all(is_whole(node.status()) for node in pair.nodes), "both to be listed")
    pair.find_primary()


def fail_over(pair):
    with pair.connected() as client:
        client.publish("hall/1", b"kept", qos=1, retain=True)
    pair.kill()
    pair.launch()
    await_whole(pair)
    with pair.connected() as client:
        client.subscribe(("hall/1", 1))
        assert client.take().payload == b"kept"


def test_the_standby_takes_over_through_the_built_in_witness(trio):
    pair, witness = trio
    fail_over(pair)
    assert f"Pair east: {pair.primary.name} is the primary" in witness.status().stdout
    assert pair.primary.status()["witness"]["address"].endswith("/east")
    assert "the witness responds" in pair.primary.ctl("doctor").stdout
    assert not is_listening(witness.port) and not (witness.directory / "data/store").exists()


def test_no_node_takes_over_while_the_built_in_witness_is_down(trio):
    pair, witness = trio
    witness.kill()
    assert "it does not run" in witness.status().stderr
    await_problem(pair, pair.standby, "Start tandemq on that machine")
    pair.kill()
    pair.until(lambda: not pair.standby.status()["peer"]["connected"], "the end of the link")
    assert not pair.standby.leads()
    witness.start()
    pair.await_takeover()


@pytest.mark.parametrize("flood", ["one silent host", "many silent hosts", "nonsense"])
def test_strangers_neither_displace_the_greeting_of_a_node_nor_pile_up(trio, flood):
    _, witness = trio

    def connect(source):
        caller = sockets.enter_context(socket.create_connection(
            ("127.0.0.1", witness.witness_port), source_address=(source, 0)))
        assert caller.recv(4096).startswith(b"TMQR")
        return caller

    with contextlib.ExitStack() as sockets:
        # The nodes have proved themselves from 127.0.0.1, but a new node may have any address.
        node = connect("127.0.0.2" if flood == "one silent host" else "127.0.0.1")
        began = time.monotonic()
        for number in range(1, 150):
            stranger = connect(f"127.0.1.{number if flood == 'many silent hosts' else 1}")
            if flood == "nonsense":
                stranger.sendall(b"GET / HTTP/1.1\r\n")
        assert len(os.listdir(f"/proc/{witness.process.pid}/fd")) < 100
        is_closed = select.select([node], [], [], 0)[0]
        assert not is_closed or time.monotonic() - began > GREETING_TIMEOUT_S - 1


@pytest.mark.parametrize("fault", ["reinstalled", "damaged", "unreadable", "reverted"])
def test_the_primary_restores_the_record_of_a_witness_that_was(trio, fault):
    pair, witness = trio
    old = witness.record.read_bytes()
    fail_over(pair)
    witness.kill()
    for node in pair.nodes:
        await_problem(pair, node, "the connection is refused")
    if fault == "reinstalled":
        shutil.rmtree(witness.directory / "data")
    elif fault == "unreadable":
        witness.record.unlink()
        witness.record.mkdir()
    else:
        witness.record.write_bytes(old if fault == "reverted" else old[:-9])
    primary = pair.primary
    witness.start()
    await_whole(pair)
    assert pair.primary is primary
    is_damaged = fault in ("damaged", "unreadable")
    assert ("east.record.damaged" in witness.text()) == is_damaged
    assert ("Check its disk" in primary.status()["witness"].get("problem", "")) == is_damaged
    fail_over(pair)
