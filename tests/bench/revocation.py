"""The longest step of the primary's core thread while it checks the logins of a whole fleet again,
and while the fleet is disconnected or leaves. Each client has a session and a will.

Fails if the median of the rounds exceeds 25 ms, if the wrong clients stay, or after a failover.
"""

import argparse
import contextlib
import pathlib
import resource
import socket
import statistics
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

# pylint: disable=wrong-import-position
from bookkeeping import long_steps  # noqa: E402
from support import profile, wire  # noqa: E402
from support.ctl import ctl_of  # noqa: E402
from support.monitoring import ANY_PORT, http_port, metrics, value  # noqa: E402
from support.pair import Pair, as_shipped  # noqa: E402
from support.ports import free_port  # noqa: E402
from support.tls_client import TlsListener, context  # noqa: E402

STEP_MAX_MS = 25
BATCH = 200  # The clients that wait for their CONNACK together, each from its own address.


class Fleet:
    """A pair with clients that never read again, so that the broker has to close their sockets."""

    def __init__(self, stack, size):
        top = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="bench-")))
        self.size, self.sockets = size, []
        self.listener = TlsListener(top)
        self.listener.asks_clients(crl=self.listener.authority.crl())
        ports = {"a": self.listener.port, "b": free_port()}
        self.pair = Pair(top, ANY_PORT, "--limits.max_connections=100000", mode="flushed",
                         policy="heartbeat", timing=as_shipped,
                         own=lambda name: [self.listener.option(ports[name])])
        stack.callback(self.pair.remove)
        stack.callback(self.leave)
        self.pair.await_sync()
        self.ctl = ctl_of(self.pair.primary).text

    def connect(self, tls=None, **login):
        address = "127.0.0.1", self.listener.port if tls else self.pair.port
        for first in range(0, self.size, BATCH):
            for number in range(first, min(first + BATCH, self.size)):
                client = socket.create_connection(address, 30, (f"127.0.0.{2 + number % BATCH}", 0))
                client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                client = tls.wrap_socket(client, server_hostname="localhost") if tls else client
                client.sendall(wire.connect(f"c{number}", props={"session_expiry": 3600},
                                            will=wire.Will(f"gone/{number}"), **login))
                self.sockets.append(client)
            for client in self.sockets[first:]:
                assert client.recv(200)[3] == 0, "a client was refused"
        self.pair.await_equal()

    def leave(self):
        while self.sockets:
            self.sockets.pop().close()

    def revoke(self, certificate):
        self.listener.authority.revoke(certificate)
        self.listener.authority.crl()
        self.ctl("config", "reload")

    def longest_step_ms(self, change, remaining):
        """Returns the upper bound of the histogram's highest bucket that the change has used."""
        node = self.pair.primary
        port = http_port(node)
        before = long_steps(port)
        change()
        self.pair.until(lambda: open_connections(node) == remaining, f"{remaining} connections")
        self.pair.await_equal()
        assert node.leads() and open_connections(node) == remaining, self.pair.text()
        counts = {bound: count - before[bound] for bound, count in long_steps(port).items()}
        return 1000 * min(bound for bound in counts if counts[bound] == max(counts.values()))


def open_connections(node):
    return value(metrics(node), "tandemq_connections")


# Each case connects the fleet, and yields its changes with the number of clients that must remain.
def anonymous(fleet):
    fleet.connect()
    yield "all kept", lambda: fleet.ctl("config", "set", "limits.max_inflight", "50"), fleet.size
    yield "all ended", lambda: fleet.ctl("config", "set", "auth.anonymous", "false"), 0


def passwords(fleet):
    for user in ("device", "spare"):
        fleet.ctl("passwd", "set", user, input=b"correct horse")
    fleet.connect(user="device", password="correct horse")
    yield "all kept", lambda: fleet.ctl("passwd", "delete", "spare"), fleet.size
    yield "all ended", lambda: fleet.ctl("passwd", "delete", "device"), 0


def certificates(fleet):
    device, spare = map(fleet.listener.authority.issue, ("device", "spare"))
    fleet.connect(context(fleet.listener.authority, device))
    yield "all kept", lambda: fleet.revoke(spare), fleet.size
    yield "all ended", lambda: fleet.revoke(device), 0


def leaving(fleet):
    fleet.connect()
    yield "all close their sockets", fleet.leave, 0


def main():
    cases = {case.__name__: case for case in (anonymous, passwords, certificates, leaving)}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--connections", type=int, default=19_000)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--cases", nargs="+", choices=cases, default=list(cases))
    options = parser.parse_args()
    profile.switch_off()
    files_max = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    print(f"The longest step with {options.connections:,} connections, in each round")
    medians = []
    for name in options.cases:
        steps = {}
        for _ in range(options.rounds):
            with contextlib.ExitStack() as stack:
                fleet = Fleet(stack, options.connections)
                for title, change, remaining in cases[name](fleet):
                    steps.setdefault(title, []).append(fleet.longest_step_ms(change, remaining))
        for title, bounds in steps.items():
            print(f"{name}, {title}:", ", ".join(f"≤ {ms:g} ms" for ms in bounds), flush=True)
            medians.append(statistics.median_high(bounds))
    return int(max(medians) > STEP_MAX_MS)


if __name__ == "__main__":
    sys.exit(main())
