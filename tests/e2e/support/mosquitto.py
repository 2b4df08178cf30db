"""Debian's Mosquitto, and the move of its sessions to a daemon."""

import contextlib
import getpass
import socket
import subprocess

import pytest

from support import wire
from support.client import TIMEOUT_S, Client
from support.paths import CTL, TOOLS
from support.ports import free_port, is_listening
from support.sessions import keep, resume
from support.wait import wait_until


def await_main_loop(port):
    """Returns when Mosquitto has closed a connection. Version 2.0.11 listens before it enters its
    main loop, and until then SIGTERM either kills the process or is forgotten."""
    with socket.create_connection(("127.0.0.1", port), TIMEOUT_S) as probe:
        probe.shutdown(socket.SHUT_WR)
        with contextlib.suppress(ConnectionResetError):
            probe.recv(1)


class Mosquitto:
    """Listens on a free port and persists into `directory`. `lines` are further settings."""

    def __init__(self, directory, *lines, command=(TOOLS / "mosquitto", "-v")):
        self.directory, self.port, self.command = directory, free_port(), command
        self.conf, self.log = directory / "mosquitto.conf", directory / "mosquitto.log"
        self.conf.write_text("\n".join([
            f"listener {self.port} 127.0.0.1", "persistence true",
            f"persistence_location {directory}/", f"user {getpass.getuser()}", *lines]) + "\n")
        self.start()

    def start(self):
        with self.log.open("ab") as log:
            self.process = subprocess.Popen([*self.command, "-c", self.conf],
                                            stdout=log, stderr=log)
        wait_until(lambda: is_listening(self.port), "Mosquitto to listen", self.text)
        await_main_loop(self.port)

    def connected(self, version, name=None, **options):
        client = Client(self.port, version)
        client.connect(name, **options)
        return client

    def stop(self):
        """Mosquitto then writes its mosquitto.db."""
        if self.process.poll() is None:
            self.process.terminate()
            assert self.process.wait(TIMEOUT_S) == 0, self.text()

    def kill(self):
        self.process.kill()
        self.process.wait()

    def restart(self):
        self.stop()
        self.start()

    def text(self):
        return self.log.read_text(errors="replace")[-4000:]


@pytest.fixture
def mosquitto(tmp_path):
    started = []

    def start(*lines):
        started.append(Mosquitto(tmp_path, *lines))
        return started[-1]

    yield start
    for process in started:
        process.kill()


def move_sessions(daemon, mosquitto, sessions, messages=4):
    """Every session, message and retained value of a real Mosquitto, as its clients find them."""
    old = mosquitto("allow_anonymous true")
    with old.connected(wire.V5) as sender:
        for number in range(sessions):
            with old.connected(wire.V5, f"s{number}", **keep(wire.V5, 100_000)) as client:
                client.subscribe((f"to/{number}/#", 2))
        for number in range(sessions):
            sender.publish(f"state/{number}", str(number), 1, 1, retain=True)
            for n in range(messages):
                sender.publish(f"to/{number}/{n}", f"{number} {n}", 1 + n % 2, 2)
    old.stop()
    broker = daemon()
    broker.stop()
    conf = old.directory / "tandemq.conf"
    conf.write_text(f"data.dir = {broker.directory / 'data'}\n")
    done = subprocess.run([CTL, "import", "mosquitto", f"--db={old.directory / 'mosquitto.db'}",
                           f"--config={conf}"], capture_output=True)
    assert done.returncode == 0, done.stderr
    broker.start()
    for number in range(sessions):
        with resume(broker, wire.V5, f"s{number}") as client:
            for n in range(messages):
                client.take(f"{number} {n}", topic=f"to/{number}/{n}", qos=1 + n % 2, dup=False)
            client.subscribe((f"state/{number}", 1))
            client.take(str(number), retain=True)
