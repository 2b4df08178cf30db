"""A directory of tests/data/mosquitto-conf: a mosquitto.conf with its files, and a table of probes.

A line of `probes` is LISTENER USER [KEY=VALUE ...] ACTION ..., and what the report of the import
says of it behind a `|`, if it fails here and succeeds in Mosquitto. LISTENER is the number of a port
or unix:FILE; USER is - for none, and its password is USER-pw. KEY is id, password, version, cert, or
user=empty. An action is connect, publish:TOPIC or read:TOPIC. The first line names the writer, who
leaves a retained message in each topic that is read.
"""

import base64
import contextlib
import getpass
import hashlib
import json
import os
import shutil
import socket
import ssl
import subprocess

from support import profile, wire
from support.certificates import Authority, openssl
from support.client import TIMEOUT_S, Client
from support.daemon import Daemon
from support.paths import DAEMON, LIBRARIES, ROOT, TOOLS, UNPACKED
from support.ports import free_port, is_listening
from support.tls_client import context
from support.wait import wait_until

DATA = ROOT / "tests/data/mosquitto-conf"
MOSQUITTO = TOOLS / "mosquitto"
PLUGINS = UNPACKED / LIBRARIES
VERSIONS = {"3.1.1": wire.V311, "5": wire.V5}
ITERATIONS = 101


def hashed(password):
    """Salt and hash as mosquitto_passwd writes them."""
    salt = hashlib.sha256(password.encode()).digest()[:12]
    made = hashlib.pbkdf2_hmac("sha512", password.encode(), salt, ITERATIONS)
    return base64.b64encode(salt).decode(), base64.b64encode(made).decode()


def encoded(password):
    return "$7$" + str(ITERATIONS) + "$" + "$".join(hashed(password))


class Pki:
    """A root, an authority below it that has signed the server, and machines."""

    def __init__(self, directory):
        root, between = Authority(directory / "root"), Authority(directory / "between")
        request, extensions = directory / "between.csr", directory / "between.ext"
        openssl("req", "-new", "-key", between.directory / "ca.key", "-subj", "/CN=between",
                "-out", request)
        extensions.write_text("basicConstraints = critical,CA:TRUE\n")
        root._ca("-in", request, "-out", between.pem, "-notext", "-extfile", extensions)
        self.directory, self.trusted = directory, root
        server = between.issue("server")
        chain = between.pem.read_text() + root.pem.read_text()
        for name, text in (("server.pem", server.cert.read_text()),
                           ("full.pem", server.cert.read_text() + between.pem.read_text()),
                           ("server.key", server.key.read_text()), ("chain.pem", chain),
                           ("ca.pem", root.pem.read_text())):
            (directory / name).write_text(text)
        self.machines = {name: root.issue(name) for name in ("press1", "robot", "revoked")}
        self.machines["stranger"] = Authority(directory / "others").issue("press1")
        root.revoke(self.machines["revoked"])
        shutil.copy(root.crl(), directory / "crl.pem")


class Moved(Daemon):
    """Only the settings that the import has written."""

    def __init__(self, conf, case):
        self.conf, self.case = conf, case
        super().__init__([])

    def launch(self):
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(
                [DAEMON, f"--config={self.conf}", f"--data.dir={self.directory / 'data'}",
                 f"--admin.socket={self.directory / 'admin.sock'}", "--admin.http=", "--node.id=a",
                 *profile.thread_options()],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def await_port(self):
        wait_until(lambda: self.process.poll() is not None or self.case.listens(),
                   "the listeners", self.text)
        assert self.process.poll() is None, self.text()


class Case:
    def __init__(self, name, directory, pki):
        self.source, self.directory, self.pki = DATA / name, directory, pki
        shutil.copytree(self.source, directory, dirs_exist_ok=True)
        self.ports = {str(n): free_port() for n in range(1, 5)}
        self.plugins = os.environ.get("MOSQUITTO_PLUGINS", PLUGINS)
        for path in directory.rglob("*"):
            if path.is_file():
                path.write_text(self.filled(path))
                path.chmod(0o600)
        self.conf = directory / "mosquitto.conf"
        lines = (directory / "probes").read_text().splitlines()
        self.writer = lines[0].removeprefix("writer ")
        self.probes = lines[1:]

    def filled(self, path):
        text = path.read_text()
        for mark, value in (("DIR", self.directory), ("PKI", self.pki.directory),
                            ("PLUGINS", self.plugins)):
            text = text.replace(f"@{mark}@", str(value))
        for number, port in self.ports.items():
            text = text.replace(f"@PORT{number}@", str(port))
        if path.name == "dynamic-security.json":
            return self.with_hashes(text)
        return "".join(self.with_hash(line) + "\n" for line in text.splitlines())

    @staticmethod
    def with_hash(line):
        """"ann:@" gets the password ann-pw, "ann:@other" the password other."""
        user, mark, password = line.partition(":@")
        return f"{user}:{encoded(password or user + '-pw')}" if mark else line

    @staticmethod
    def with_hashes(text):
        settings = json.loads(text)
        for client in settings["clients"]:
            password = client["username"] + "-pw"
            if "salt" in client:
                client["salt"], client["password"] = hashed(password)
            else:
                client["encoded_password"] = encoded(password)
        return json.dumps(settings)

    # --- what a broker answers

    def connected(self, line):
        """A client, or None if the broker does not let it in; and its actions."""
        where, user, *words = line.split()
        options = dict(word.split("=", 1) for word in words if "=" in word and ":" not in word)
        actions = [word for word in words if "=" not in word or ":" in word]
        login = {}
        if user == "user=empty":
            login = {"user": ""}
        elif user != "-":
            login = {"user": user,
                     "password": options.get("password", f"{user}-pw").encode()}
        client = self.reached(where, VERSIONS[options.get("version", "5")], options.get("cert"))
        if client is None:
            return None, actions
        try:  # A certificate is refused after the handshake of TLS 1.3.
            client.send(wire.connect(options.get("id", "probe"), client.version, login=None,
                                     **login))
            answer = client.receive()
        except (OSError, ssl.SSLError):
            answer = None
        if answer is not None and answer.type == wire.CONNACK and answer.reason == 0:
            return client, actions
        client.drop()
        return None, actions

    def reached(self, where, version, cert):
        client = Client.__new__(Client)
        client.version, client.client_id, client.buffer, client.early = version, None, b"", []
        if where.startswith("unix:"):
            client.socket = socket.socket(socket.AF_UNIX)
            client.socket.settimeout(TIMEOUT_S)
            client.socket.connect(str(self.directory / where.removeprefix("unix:")))
            return client
        plain = socket.create_connection(("127.0.0.1", self.ports[where]), timeout=TIMEOUT_S)
        if not self.uses_tls(where):
            client.socket = plain
            return client
        machine = self.pki.machines[cert] if cert else None
        try:
            client.socket = context(self.pki.trusted, machine).wrap_socket(
                plain, server_hostname="localhost")
        except (OSError, ssl.SSLError):
            plain.close()
            return None
        return client

    def uses_tls(self, number):
        """The certfile of the listener, if it has one, stands below its line."""
        text = self.conf.read_text().split(f"listener {self.ports[number]}")
        return len(text) > 1 and "certfile" in text[1].split("\nlistener")[0]

    def answers(self):
        """One letter for each action of each probe: y or n."""
        self.write_retained()
        return [" ".join(self.answer(line.split("|")[0])) for line in self.probes]

    def write_retained(self):
        topics = {word.removeprefix("read:") for line in self.probes for word in line.split()
                  if word.startswith("read:") and "#" not in word and "$" not in word}
        client, _ = self.connected(self.writer)
        assert client, f"the writer does not get in: {self.writer}"
        with client:
            for topic in sorted(topics):
                assert client.publish(topic, b"kept", 1, retain=True).reason < 0x80, topic
            client.disconnect()  # Until then its client id is closed to other users.

    def answer(self, line):
        client, actions = self.connected(line)
        for action in actions:
            if client is None:
                yield "n"
                continue
            yield "y" if self.can(client, action) else "n"
            with contextlib.suppress(OSError):
                client.ping()
                continue
            client, _ = self.connected(line)
        if client:
            with client:
                client.disconnect()

    @staticmethod
    def can(client, action):
        kind, _, topic = action.partition(":")
        if kind == "connect":
            return True
        if kind == "publish":
            return client.publish(topic, b"probe", 1).reason < 0x80
        client.send(wire.subscribe([(topic, 0)], 7, None, client.version))
        received = False
        while (packet := client.receive()).type != wire.PINGRESP:
            if packet.type == wire.SUBACK:  # An earlier PINGRESP could overtake the message.
                client.send(wire.pingreq())
            received = received or packet.type == wire.PUBLISH
        return received

    # --- Mosquitto

    def ask_mosquitto(self, program=MOSQUITTO):
        text = self.conf.read_text()
        own = self.directory / "own.conf"
        own.write_text(text if "\nuser " in text else f"user {getpass.getuser()}\n" + text)
        with (self.directory / "mosquitto.err").open("wb") as log:
            process = subprocess.Popen([program, "-c", str(own)], stdout=log, stderr=log)
        try:
            wait_until(lambda: process.poll() is not None or self.listens(), "Mosquitto to listen")
            assert process.poll() is None, (self.directory / "mosquitto.err").read_text()
            return self.answers()
        finally:
            process.kill()
            process.wait()

    def listens(self):
        """All ports that the configuration names."""
        text = "".join(path.read_text() for path in self.directory.rglob("*.conf"))
        return all(is_listening(port) for port in self.ports.values() if str(port) in text)
