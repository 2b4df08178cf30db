"""The cost of TLS compared with plain TCP: handshakes, resumptions, messages and idle connections.
Used by `run`."""

import pathlib
import ssl
import statistics
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

# pylint: disable=wrong-import-position
from cpu import cpu_us  # noqa: E402
from support.certificates import Authority  # noqa: E402
from support.client import Client  # noqa: E402
from support.tls_client import TlsClient, context  # noqa: E402

CONNECTIONS = 500  # Per kind and round.
IDLE = 5_000
KEYS = {"ECDSA P-256": "ec", "RSA 2048": "rsa"}
VERSIONS = {"1.2": ssl.TLSVersion.TLSv1_2, "1.3": ssl.TLSVersion.TLSv1_3}
LOADS = {"QoS 0": "pairs --qos 0",
         "QoS 0, 10 messages per socket write": "pairs --qos 0 --batch 10",
         "QoS 1": "pairs --qos 1"}
METHOD = """\
## TLS

The table shows the broker's CPU time for one connection, from accept to close, including CONNECT
and DISCONNECT. OpenSSL clients repeat the key exchange when they resume a TLS 1.3 session, so
resumption saves less than it does with TLS 1.2. The key exchange uses P-256. If the clients or
the system's `openssl.cnf` select P-384, a handshake costs several times as much.

"""
MESSAGE_METHOD = """
The next table shows the CPU time per message while 100 publishers each send to their own subscriber
as fast as they can.

"""
IDLE_METHOD = """
With {connections:,} idle TLS 1.3 connections, each connection uses {kb:.1f} KB of memory.
"""


class Bench:
    """A broker with a listener of TLS for each kind of key, and one without."""

    def __init__(self, run, directory):
        self.run = run
        self.authority = Authority(pathlib.Path(directory) / "authority")
        self.ports = {key: run.free_port() for key in KEYS}
        options = []
        for key, port in self.ports.items():
            server = self.authority.issue(KEYS[key], key=KEYS[key])
            options.append(f"--listener=mqtts://127.0.0.1:{port}?cert={server.cert}&key={server.key}")
        self.broker = run.Broker("tandemq", options=options)

    def connection_us(self, connect, resumes=False):
        """Returns the broker's CPU time per connection, in microseconds."""
        before = cpu_us(self.broker.process.pid)
        for number in range(CONNECTIONS):
            with connect(number) as client:
                client.connect("bench")
                assert getattr(client, "resumed", False) is resumes
                client.disconnect()
        return (cpu_us(self.broker.process.pid) - before) / CONNECTIONS

    def handshakes(self, key, version):
        """(plain, full, resumed), µs a connection."""
        trust = context(self.authority, version=VERSIONS[version])
        trust.set_ecdh_curve("prime256v1")  # Otherwise the system's openssl.cnf would choose.
        port = self.ports[key]
        with TlsClient(port, trust) as client:
            client.connect("bench")
            session = client.session()
        return (self.connection_us(lambda _: Client(self.broker.port)),
                self.connection_us(lambda _: TlsClient(port, trust)),
                self.connection_us(lambda _: TlsClient(port, trust, session=session), True))

    def load(self, arguments, seconds, key=None):
        plain = self.broker.port
        try:
            if key:
                self.broker.port = self.ports[key]
                arguments += f" --tls {self.authority.pem}"
            return self.run.run_load(self.broker, arguments, seconds)
        finally:
            self.broker.port = plain


def handshake_rows(bench, rounds):
    for key in KEYS:
        for version in VERSIONS:
            print(f"TLS: {key}, {version}", file=sys.stderr, flush=True)
            found = [bench.handshakes(key, version) for _ in range(rounds)]
            plain, full, resumed = (statistics.median(column) for column in zip(*found))
            yield [f"TLS {version}, {key}", f"{plain:.0f}", f"{full:.0f}", f"{resumed:.0f}"]


def message_rows(bench, seconds, rounds):
    metric = "broker_cpu_us_per_message"
    key = next(iter(KEYS))
    for what, load in LOADS.items():
        print(f"TLS: {load}", file=sys.stderr, flush=True)
        both = [(bench.load(load, seconds)[metric], bench.load(load, seconds, key)[metric])
                for _ in range(rounds)]
        plain, tls = (statistics.median(column) for column in zip(*both))
        yield [what, f"{plain:.2f}", f"{tls:.2f}", f"{tls / plain:.2f}"]


def section(run, options):
    seconds, rounds = options.seconds, options.rounds
    with tempfile.TemporaryDirectory(prefix="bench-") as directory:
        bench = Bench(run, directory)
        with bench.broker:
            handshakes = list(handshake_rows(bench, rounds))
            messages = list(message_rows(bench, seconds, rounds))
        bench = Bench(run, pathlib.Path(directory) / "idle")
        with bench.broker:
            idle = bench.load(f"idle --connections {IDLE}", seconds, next(iter(KEYS)))
    kb = idle["rss_bytes_per_connection"] / 1024
    head = ["Version and key", "Plain TCP (µs)", "Full handshake (µs)", "Resumed session (µs)"]
    return (METHOD + run.table(head, handshakes) + MESSAGE_METHOD
            + run.table(["Load", "Plain TCP (µs)", "TLS 1.3 (µs)", "TLS relative to TCP"], messages)
            + IDLE_METHOD.format(connections=idle["connections"], kb=kb))
