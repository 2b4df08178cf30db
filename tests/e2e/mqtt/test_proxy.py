"""Clients that come through a proxy: a real HAProxy, and headers that no proxy would write."""

import socket
import ssl
import struct
import time

import pytest

from support import wire
from support.client import Client, unique
from support.haproxy import SOURCE, Haproxy
from support.monitoring import ANY_PORT, metrics, value
from support.ports import free_port
from support.tls_client import TlsClient, TlsListener, context
from support.wait import wait_until

NOT_AUTHORIZED = 0x87
LINE = b"PROXY TCP4 192.0.2.7 198.51.100.1 50123 1883\r\n"
SIGNATURE = b"\r\n\r\n\0\r\nQUIT\n"
LOCAL = SIGNATURE + b"\x20\x00\x00\x00"


def v2(source, port):
    addresses = socket.inet_aton(source) + socket.inet_aton("198.51.100.1")
    return SIGNATURE + b"\x21\x11" + struct.pack(">H", 12) + addresses + struct.pack(">HH", port, 1)


def proxied(port, header=b"", source=SOURCE):
    """Returns a client that is its own proxy: it has sent `header`."""
    client = Client(port, source=source)
    client.send(header)
    return client


class Entry:
    """A daemon with a listener for proxies."""

    def __init__(self, daemon, *options, query=""):
        self.port = free_port()
        self.broker = daemon(f"--listener=mqtt://127.0.0.1:{self.port}?proxy={SOURCE}{query}",
                             ANY_PORT, *options)

    def refused(self, reason):
        return value(metrics(self.broker), "tandemq_proxy_refused_total", reason=reason)

    def await_refused(self, reason, count):
        wait_until(lambda: self.refused(reason) == count, f"{count} refusals", self.broker.text)

    def client(self, name):
        return self.broker.ask("clients show", client=name)


@pytest.mark.parametrize("send", ["send-proxy", "send-proxy-v2"])
def test_a_client_behind_haproxy_is_known_by_its_own_address(daemon, tmp_path, send):
    entry = Entry(daemon)
    with Haproxy(tmp_path, entry.port, send) as proxy, Client(proxy.port) as client:
        client.connect(unique("behind"))
        ours = "%s:%d" % client.socket.getsockname()
        row = entry.client(client.client_id)
        assert row["address"] == ours
        assert row["listener"].endswith(f"?proxy={SOURCE}")
        client.subscribe(("large", 1))
        client.publish("large", bytes(300_000), 0)
        assert len(client.take(topic="large").payload) == 300_000
        client.disconnect()
    assert entry.refused("header") == 0 and entry.refused("untrusted") == 0


@pytest.mark.parametrize("tls", [ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3])
def test_tls_goes_through_haproxy_to_the_broker(daemon, tmp_path, tls):
    listener = TlsListener(tmp_path, proxy=SOURCE).asks_clients()
    user = listener.authority.issue("sensor")
    broker = daemon(listener.option())
    with Haproxy(tmp_path, listener.port, "send-proxy-v2") as proxy, \
            TlsClient(proxy.port, context(listener.authority, user, tls)) as client:
        client.connect(login=None)
        rows = broker.ask_rows("clients list")
        assert [(row["user"], row["address"]) for row in rows] == \
            [("sensor", "%s:%d" % client.socket.getsockname())]
        client.disconnect()


def test_the_certificate_that_haproxy_has_verified_names_the_user(daemon, tmp_path):
    listener = TlsListener(tmp_path)
    both = tmp_path / "both.pem"
    both.write_text(listener.server.cert.read_text() + listener.server.key.read_text())
    bind = f"ssl crt {both} ca-file {listener.authority.pem} verify optional"
    entry = Entry(daemon, query="&proxy_user=cn")
    with Haproxy(tmp_path, entry.port, "send-proxy-v2-ssl-cn", bind) as proxy:
        of = context(listener.authority, listener.authority.issue("sensor-7"))
        with TlsClient(proxy.port, of) as client:
            client.connect(login=None)
            assert entry.client(client.client_id)["user"] == "sensor-7"
            client.disconnect()
        with TlsClient(proxy.port, context(listener.authority)) as nobody:
            nobody.connect(reason=NOT_AUTHORIZED, login=None)


@pytest.mark.parametrize("send", ["send-proxy", "send-proxy-v2"])
def test_health_checks_of_haproxy_are_welcome(daemon, tmp_path, send):
    entry = Entry(daemon)
    with Haproxy(tmp_path, entry.port, f"{send} check inter 50ms"):
        wait_until(lambda: value(metrics(entry.broker), "tandemq_connections_opened_total") >= 3,
                   "three health checks")
    assert entry.refused("header") == 0
    assert f"connection from {SOURCE}:" not in entry.broker.text()  # Closed before CONNECT.


def test_a_client_from_elsewhere_is_none_of_this_machine_though_its_proxy_is(daemon):
    entry = Entry(daemon, "--auth.anonymous=loopback")
    for header in (LINE, v2("192.0.2.7", 50123), b"PROXY UNKNOWN\r\n"):
        with proxied(entry.port, header) as client:
            client.connect(reason=NOT_AUTHORIZED, login=None)
    for header in (v2("127.0.0.1", 4), LOCAL):
        with proxied(entry.port, header) as client:
            client.connect(login=None)
            client.disconnect()


def test_who_comes_from_elsewhere_is_refused_whatever_it_says(daemon):
    entry = Entry(daemon)
    for header in (LINE, LOCAL, b""):
        with proxied(entry.port, header, "127.0.0.1") as stranger:
            stranger.expect_closed()
    entry.await_refused("untrusted", 3)
    entry.broker.await_text("only the addresses of its parameter 'proxy' may connect")


@pytest.mark.parametrize("header", [
    wire.connect("x"), b"\x16\x03\x01\x02\x00", b"GET / HTTP/1.1\r\n\r\n",
    b"PROXY TCP4 nowhere\r\n", b"PROXY " + b"x" * 200,
    SIGNATURE + b"\x31\x11\x00\x0c", SIGNATURE + b"\x21\x11\xff\xff",
], ids=["no header", "TLS", "HTTP", "no addresses", "too long", "version 3", "64 KB"])
def test_what_is_no_header_ends_the_connection(daemon, header):
    entry = Entry(daemon)
    with proxied(entry.port, header) as client:
        client.expect_closed()
    entry.await_refused("header", 1)
    entry.broker.await_text(f"no PROXY header from {SOURCE}:")


def test_a_header_that_is_cut_or_late_ends_the_connection(daemon):
    entry = Entry(daemon, "--limits.connect_timeout_ms=1000")
    with proxied(entry.port, LINE[:20]) as cut:
        cut.socket.shutdown(socket.SHUT_WR)
        cut.expect_closed()
    lenient = Entry(daemon, "--limits.connect_timeout_ms=600000")
    begin = time.monotonic()
    with proxied(lenient.port, LINE[:20]) as earlier, proxied(entry.port, LINE[:20]) as late:
        late.expect_closed()
        assert time.monotonic() - begin > 0.9
        earlier.send(LINE[20:])
        earlier.connect()  # This client has waited for longer, so the setting has decided.
    entry.await_refused("header", 2)


def test_a_header_in_single_bytes_is_taken(daemon):
    entry = Entry(daemon)
    for header in (b"PROXY TCP4 127.0.0.1 127.0.0.1 4 5\r\n", v2("127.0.0.1", 4)):
        with proxied(entry.port) as client:
            for byte in header + wire.connect("slow"):
                client.send(bytes([byte]))
            client.expect(wire.CONNACK, reason=0)
            assert entry.client("slow")["address"] == "127.0.0.1:4"
            client.disconnect()
