"""Subscribers of other makers with default settings, which have to reconnect by themselves."""

import contextlib
import os
import pathlib
import select
import socket
import socketserver
import subprocess
import threading

from support.client import unique
from support.paths import ROOT
from support.ports import free_port
from support.wait import wait_until

TOPIC = "returning"


def mosquitto_sub(port, login, version):
    return ["mosquitto_sub", "-h", "127.0.0.1", "-p", port, "-u", login[0], "-P", login[1],
            "-V", {4: "311", 5: "5"}[version], "-t", TOPIC]


def mqttjs(port, login, version):
    return ["node", pathlib.Path(__file__).with_name("subscriber.js"),
            ROOT / "src/admin/console/node_modules/mqtt-of-node-red",
            f"mqtt://{login[0]}:{login[1]}@127.0.0.1:{port}", version, TOPIC]


class Subscriber:
    """Runs a command that prints the payloads of TOPIC. Ends with `with`."""

    def __init__(self, directory, command):
        self.output = directory / unique("subscriber")
        with self.output.open("wb") as output:
            self.process = subprocess.Popen(list(map(str, command)), stdout=output, stderr=output)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()

    def has(self, payload):
        text = self.output.read_text()
        assert self.process.poll() is None, f"{self.process.args} has ended: {text}"
        return payload in text.splitlines()


def publish_marker(node, **login):
    """Publishes a new retained message on TOPIC, and returns its payload."""
    payload = os.urandom(8).hex()
    with node.connected(**login) as client:
        client.publish(TOPIC, payload, 1, retain=True)
    return payload


def await_all(node, subscribers, **login):
    payload = publish_marker(node, **login)
    wait_until(lambda: all(subscriber.has(payload) for subscriber in subscribers),
               "all subscribers", node.text)


@contextlib.contextmanager
def shared_address(pair):
    """Yields a port that leads to the primary, as a virtual IP address does."""

    class Relay(socketserver.BaseRequestHandler):
        def handle(self):
            with contextlib.suppress(OSError), \
                    socket.create_connection(("127.0.0.1", pair.primary.port)) as node:
                other = {node.fileno(): (node, self.request),
                         self.request.fileno(): (self.request, node)}
                poll = select.poll()
                for descriptor in other:
                    poll.register(descriptor, select.POLLIN)
                while True:
                    source, target = other[poll.poll()[0][0]]
                    if not (data := source.recv(65536)):
                        return
                    target.sendall(data)

    class Server(socketserver.ThreadingTCPServer):
        allow_reuse_address = daemon_threads = True

    with Server(("127.0.0.1", free_port()), Relay) as server:
        threading.Thread(target=server.serve_forever, args=(0.05, )).start()
        try:
            yield server.server_address[1]
        finally:
            server.shutdown()
