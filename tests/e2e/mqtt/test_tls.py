"""TLS on a listener, with clients of several makers: who gets in, and what the broker logs."""

import contextlib
import copy
import hashlib
import signal
import socket
import ssl
import subprocess
import time

import paho.mqtt.client as paho
import pytest

from support import wire
from support.certificates import PAST, Authority, openssl
from support.client import TIMEOUT_S, unique
from support.ctl import ctl_of
from support.daemon import Daemon, stop_and_remove
from support.monitoring import ANY_PORT, metrics, value
from support.paths import DAEMON
from support.ports import free_port
from support.profile import PASSWORD, TOOL_LOGIN, USER, add_rules
from support.real_clients import Sub
from support.slow_devices import SlowDevices
from support.tls_client import (TLS, At, TlsClient, TlsListener, context, handshakes, s_client,
                                tls_pub)
from support.wait import wait_until

NOT_AUTHORIZED = 0x87
STALLED = 600


@pytest.fixture
def listener(tmp_path):
    return TlsListener(tmp_path)


def shown(port):
    """The fingerprint of the certificate that the daemon shows."""
    with socket.create_connection(("127.0.0.1", port), TIMEOUT_S) as plain:
        made = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        made.check_hostname, made.verify_mode = False, ssl.CERT_NONE
        with made.wrap_socket(plain) as secured:
            der = secured.getpeercert(binary_form=True)
    return hashlib.sha256(der).hexdigest()


def await_handshakes(broker, full=0, resumed=0, failed=0):
    wanted = {"full": full, "resumed": resumed, "failed": failed}
    wait_until(lambda: handshakes(broker) == wanted, wanted, lambda: handshakes(broker))


def expect_no_entry(listener, certificate=None):
    """Over TLS 1.3 a client hears that it was refused when it has sent its CONNECT."""
    with pytest.raises((ssl.SSLError, ConnectionError, AssertionError)):
        listener.connected(certificate)


# ---------------------------------------------------------------- clients


def test_mosquitto_over_tls(daemon, listener):
    daemon(listener.option())
    topic, trust = unique("tools"), ("--cafile", listener.authority.pem)
    sub = Sub(At(listener.port), wire.V5, *trust, "-t", topic, "-q", 1, "-C", 1)
    done = tls_pub(listener.port, *trust, *TOOL_LOGIN, "-t", topic, "-q", 1, "-m", "hidden")
    assert done.returncode == 0, done.stderr
    assert sub.lines() == ["hidden"]


def test_paho_over_tls_with_large_messages(daemon, listener):
    daemon(listener.option())
    topic, payload, got = unique("paho"), bytes(range(256)) * 4000, []
    client = paho.Client(client_id=unique("paho"))
    client.username_pw_set(USER, PASSWORD)
    client.tls_set(ca_certs=str(listener.authority.pem))
    client.on_connect = lambda *_: client.subscribe(topic, 2)
    client.on_subscribe = lambda *_: client.publish(topic, payload, 2)
    client.on_message = lambda _c, _u, message: got.append(message.payload)
    client.connect("localhost", listener.port)
    client.loop_start()
    try:
        wait_until(lambda: got, "the message")
    finally:
        client.disconnect()
        client.loop_stop()
    assert got == [payload]


@TLS
def test_many_messages_to_a_client_that_reads_late(daemon, listener, tls):
    daemon(listener.option())
    topic, payload = unique("late"), bytes(60_000)
    with listener.connected(tls=tls) as reader, listener.connected(tls=tls) as writer:
        reader.subscribe((topic, 1))
        for n in range(200):
            writer.publish(topic, payload + bytes([n]), 1)
        for n in range(200):
            assert reader.take(topic=topic).payload[-1] == n
        reader.disconnect()


@TLS
def test_the_broker_says_goodbye(daemon, listener, tls):
    """An end without close_notify would be an error of the ssl module here."""
    daemon(listener.option())
    client = listener.client(tls=tls)
    client.socket.suppress_ragged_eofs = False
    client.connect()
    client.send(wire.connect("again"))  # The second one is a mistake.
    client.expect_refusal(0x82)


def test_the_protocol_is_negotiated(daemon, listener):
    daemon(listener.option())
    assert "ALPN protocol: mqtt" in s_client(listener.port, "-alpn", "http/1.1,mqtt")
    assert "no application protocol" in s_client(listener.port, "-alpn", "http/1.1")
    assert "No ALPN negotiated" in s_client(listener.port)


def test_wrong_servers_are_refused_by_clients(daemon, tmp_path, listener):
    other = Authority(tmp_path / "other")
    old = listener.authority.issue("old", dates=PAST)
    far = listener.authority.issue("far", san="DNS:broker.example.org")
    daemon(listener.option())
    # Without -d, mosquitto_pub 2.0.21 often reports this failure only as "Protocol error".
    done = tls_pub(listener.port, "-d", "--cafile", other.pem, "-t", "t", "-m", "m")
    assert done.returncode != 0 and "certificate verify failed" in done.stdout
    for certificate, words in ((old, "expired"), (far, "mismatch")):
        tls_listener = TlsListener(tmp_path / words[:3], cert=certificate.cert, key=certificate.key)
        tls_listener.authority = listener.authority
        started = daemon(tls_listener.option())
        assert ("has expired" in started.text()) is (certificate is old)
        with pytest.raises(ssl.SSLCertVerificationError, match=words):
            tls_listener.client()


def test_versions_and_ciphers(daemon, tmp_path, listener):
    daemon(listener.option())
    assert "New, TLSv1.3" in s_client(listener.port)
    old = s_client(listener.port, "-tls1_1", "-cipher", "ALL:@SECLEVEL=0")
    assert "Cipher is (NONE)" in old and "alert" in old
    listener.client(tls=ssl.TLSVersion.TLSv1_2).drop()

    newest = TlsListener(tmp_path / "newest", min_version="1.3")
    daemon(newest.option())
    newest.client(tls=ssl.TLSVersion.TLSv1_3).drop()
    with pytest.raises(ssl.SSLError, match="PROTOCOL_VERSION"):
        newest.client(tls=ssl.TLSVersion.TLSv1_2)

    cipher = "ECDHE-ECDSA-AES256-GCM-SHA384"
    picky = TlsListener(tmp_path / "picky", ciphers=f"{cipher}:TLS_CHACHA20_POLY1305_SHA256")
    daemon(picky.option())
    assert picky.client(tls=ssl.TLSVersion.TLSv1_2).socket.cipher()[0] == cipher
    assert picky.client().socket.cipher()[0] == "TLS_CHACHA20_POLY1305_SHA256"


# ---------------------------------------------------------------- who does not speak TLS


@pytest.mark.parametrize("said", [b"GET / HTTP/1.1\r\n\r\n", bytes(range(256)) * 100,
                                  wire.connect("plain")], ids=["HTTP", "garbage", "MQTT"])
def test_garbage_instead_of_a_handshake(daemon, listener, said):
    broker = daemon(listener.option(), ANY_PORT)
    with socket.create_connection(("127.0.0.1", listener.port), TIMEOUT_S) as stranger:
        with contextlib.suppress(ConnectionError):
            stranger.sendall(said)
            while stranger.recv(1000):  # An alert, and the end.
                pass
    await_handshakes(broker, failed=1)
    broker.await_text("no TLS with 127.0.0.1:")
    with listener.connected() as client:
        client.ping()


@contextlib.contextmanager
def stalled_handshakes(listener):
    """Opens many connections, which send a ClientHello, half of one, or nothing."""
    hello = ssl.MemoryBIO(), ssl.MemoryBIO()
    half = context(listener.authority).wrap_bio(*hello, server_hostname="localhost")
    with contextlib.suppress(ssl.SSLWantReadError):
        half.do_handshake()
    greeting = hello[1].read()
    with contextlib.ExitStack() as stack:
        stalled = []
        for n in range(STALLED):
            stranger = socket.create_connection(("127.0.0.1", listener.port), TIMEOUT_S)
            stalled.append(stack.enter_context(stranger))
            if n % 10:
                stranger.sendall(greeting[:len(greeting) // 2] if n % 2 else greeting)
        yield stalled


@pytest.mark.also_without_net_threads
def test_stalled_handshakes_hold_nobody_up(daemon, listener):
    """The others get in although no stalled handshake reaches the timeout."""
    broker = daemon(listener.option(), ANY_PORT, "--limits.connect_timeout_ms=600000")
    with stalled_handshakes(listener):
        for _ in range(20):
            with listener.connected() as client:
                client.ping()
        wait_until(lambda: handshakes(broker)["full"] == 20, "the handshakes to be counted")


def test_slow_devices_all_connect_at_their_first_attempt(daemon, listener):
    """Their handshakes do not all fit into memory at once. The long timeout allows for a busy
    machine; tests/bench/slow_devices.py uses the defaults."""
    daemon(listener.option(), "--memory.max_bytes=256M", "--threads.net=1",
           "--limits.connect_timeout_ms=60000")
    with SlowDevices(listener.authority, delay_s=2.5) as devices:
        assert devices.connect(listener.port, 400, limit_s=60) == devices.attempts == 400


def test_slow_devices_replace_their_old_connections_on_a_full_broker(listener):
    """With so few open files, 64 newcomers fit beyond limits.max_connections."""
    broker = Daemon([listener.option(), "--limits.max_connections=100"],
                    wrapper=lambda _: ["prlimit", "--nofile=1024"])
    try:
        with SlowDevices(listener.authority, 0) as old, SlowDevices(listener.authority, 2.5) as new:
            assert old.connect(listener.port, 100, limit_s=60) == 100
            assert new.connect(listener.port, 100, limit_s=60) == 100
        assert "limits.max_connections is reached" in broker.problem("tls_failed")
    finally:
        stop_and_remove([broker])


@pytest.mark.also_without_net_threads
def test_stalled_handshakes_end(daemon, listener):
    broker = daemon(listener.option(), ANY_PORT, "--limits.connect_timeout_ms=500")
    with stalled_handshakes(listener) as stalled:
        for stranger in stalled:
            with contextlib.suppress(ConnectionError):
                while stranger.recv(10_000):
                    pass
    await_handshakes(broker, failed=STALLED)


# ---------------------------------------------------------------- certificates of clients


def test_a_certificate_is_asked_for(daemon, tmp_path, listener):
    alice = listener.authority.issue("alice")
    stranger = Authority(tmp_path / "other").issue("alice")
    old = listener.authority.issue("old", dates=PAST)
    broker = daemon(listener.asks_clients().option())
    with listener.connected(alice, login=None) as client:
        client.ping()
    for certificate, why in ((None, "peer did not return a certificate"),
                             (stranger, "unable to get local issuer certificate"),
                             (old, "certificate has expired")):
        expect_no_entry(listener, certificate)
        # The reason is logged once a second at most.
        wait_until(lambda: why in broker.text() or expect_no_entry(listener, certificate), why)


def test_the_user_is_the_one_of_the_certificate(daemon, listener):
    alice = listener.authority.issue("alice")
    broker = daemon(listener.asks_clients().option())
    add_rules(broker, "user alice\ntopic readwrite alice/#")
    for user in (None, "alice", "bob", ""):
        with listener.connected(alice, user=user, login=None) as client:
            assert client.publish("alice/1", b"m", 1).reason == 0x10  # Nobody subscribes.
            assert client.publish("bob/1", b"m", 1).reason == NOT_AUTHORIZED
            rows = broker.ask_rows("clients list")
            assert [row["user"] for row in rows] == ["alice"]
            client.disconnect()


def test_mosquitto_with_a_certificate(daemon, listener):
    alice = listener.authority.issue("alice")
    daemon(listener.asks_clients().option())
    trust = ("--cafile", listener.authority.pem, "-t", "t", "-m", "m", "-q", 1)
    assert tls_pub(listener.port, *trust, "--cert", alice.cert, "--key", alice.key).returncode == 0
    assert tls_pub(listener.port, *trust).returncode != 0


@pytest.mark.parametrize("source", ["san", "fingerprint", "none"])
def test_what_names_the_user(daemon, listener, source):
    alice = listener.authority.issue("alice", san="email:alice@example.org,DNS:other")
    broker = daemon(listener.asks_clients(user_from=source).option())
    user = {"san": "alice@example.org", "fingerprint": alice.fingerprint(), "none": USER}[source]
    with listener.connected(alice):
        rows = broker.ask_rows("clients list")
        assert [row["user"] for row in rows] == [user]


def test_a_certificate_that_names_nobody(daemon, listener):
    nameless = listener.authority.issue("nameless", subject="/O=nobody", san=None)
    daemon(listener.asks_clients().option())
    with listener.client(nameless) as client:
        client.connect(reason=NOT_AUTHORIZED, login=None)
        client.expect_closed()


def test_an_optional_certificate(daemon, listener):
    alice = listener.authority.issue("alice")
    daemon(listener.asks_clients("optional").option())
    with listener.connected(alice, login=None) as client:
        client.ping()
    with listener.client() as client:
        client.connect(reason=NOT_AUTHORIZED, login=None)


@TLS
def test_a_revoked_certificate(daemon, listener, tls):
    """Nor does the ticket help that its client was given before."""
    alice, bob = listener.authority.issue("alice"), listener.authority.issue("bob")
    broker = daemon(listener.asks_clients(crl=listener.authority.crl()).option(), ANY_PORT)
    of_bob = context(listener.authority, bob, tls)
    with TlsClient(listener.port, of_bob) as client:
        client.connect()
        session = client.session()
    listener.authority.revoke(bob)
    listener.authority.crl()
    ctl_of(broker).text("config", "reload")
    with pytest.raises((ssl.SSLError, ConnectionError, AssertionError)):
        TlsClient(listener.port, of_bob, session=session).connect()
    broker.await_text("certificate revoked")
    with listener.connected(alice, tls) as client:
        client.ping()
    assert handshakes(broker)["resumed"] == 0


# ---------------------------------------------------------------- new certificates


@pytest.mark.also_without_net_threads
@pytest.mark.parametrize("how", ["command", "signal"])
def test_a_new_certificate_drops_nobody(daemon, listener, how):
    broker = daemon(listener.option())
    before = shown(listener.port)
    kept = listener.connected()
    fresh = listener.authority.issue("fresh")

    def put(cert, key):
        listener.server.cert.write_bytes(cert)
        listener.server.key.write_bytes(key)

    old = listener.server.cert.read_bytes(), listener.server.key.read_bytes()
    put(fresh.cert.read_bytes(), old[1])  # Half of it is old: it does not fit.
    if how == "command":
        assert "does not match the certificate" in ctl_of(broker).refused("config", "reload")
    else:
        broker.process.send_signal(signal.SIGHUP)
    broker.await_text("does not match the certificate")
    assert shown(listener.port) == before

    put(fresh.cert.read_bytes(), fresh.key.read_bytes())
    if how == "command":
        assert "read again" in ctl_of(broker).text("config", "reload")
    else:
        broker.process.send_signal(signal.SIGHUP)
        broker.await_text("certificates were read again")
    assert shown(listener.port) == fresh.fingerprint() != before
    kept.ping()
    kept.disconnect()


def test_when_certificates_expire(daemon, listener):
    broker = daemon(listener.option(), ANY_PORT)
    expires_at = ssl.cert_time_to_seconds(
        openssl("x509", "-in", listener.server.cert, "-noout", "-enddate").strip().split("=")[1])
    address = f"mqtts://127.0.0.1:{listener.port}"
    row, = ctl_of(broker).rows("tls", "list")
    assert (row["listener"], row["valid"]) == (address, True)
    assert row["expires_at"] // 1000 == expires_at
    asked_at = time.time()
    left = value(metrics(broker), "tandemq_tls_certificate_expires_seconds", listener=address)
    assert asked_at - 2 <= expires_at - left <= time.time() + 2
    found = [v for v in ctl_of(broker).rows("doctor") if v["check"] == "certificates"]
    assert [(v["state"], "is valid for" in v["finding"]) for v in found] == [("ok", True)]


@pytest.mark.parametrize("change, words", [
    ({"cert": "/nowhere"}, "cert = '/nowhere': cannot be read: No such file"),
    ({"key": "other"}, "does not match the certificate"),
    ({"cert": "old", "key": "old"}, "has expired"),
    ({"cyphers": "x"}, "'cyphers' is not a parameter"),
], ids=["missing", "key", "expired", "unknown"])
@pytest.mark.once
def test_what_is_wrong_with_a_listener(tmp_path, listener, change, words):
    other, old = listener.authority.issue("other"), listener.authority.issue("old", dates=PAST)
    names = {"cert": {"old": old.cert}, "key": {"other": other.key, "old": old.key}}
    for key, name in change.items():
        listener.parameters[key] = names.get(key, {}).get(name, name)
    done = subprocess.run([DAEMON, "--check-config", f"--data.dir={tmp_path}", listener.option()],
                          capture_output=True, text=True, timeout=TIMEOUT_S)
    lines = [line for line in done.stderr.splitlines() if words in line]
    assert len(lines) == 1 and "listener" in lines[0], done.stderr
    assert (done.returncode == 0) is (words == "has expired")


# ---------------------------------------------------------------- resumption


@TLS
@pytest.mark.parametrize("certified", [False, True], ids=["", "certificate"])
def test_a_session_is_resumed(daemon, listener, tls, certified):
    alice = listener.authority.issue("alice")
    if certified:
        listener.asks_clients()
    broker = daemon(listener.option(), ANY_PORT)
    of_alice = context(listener.authority, alice if certified else None, tls)
    session = None
    for _ in range(3):
        with TlsClient(listener.port, of_alice, session=session) as client:
            client.connect()
            assert client.resumed is (session is not None)
            rows = broker.ask_rows("clients list")
            assert rows[-1]["user"] == ("alice" if certified else USER)
            session = client.session()
            client.disconnect()
    await_handshakes(broker, full=1, resumed=2)


@TLS
def test_a_session_is_resumed_at_the_other_node(pair, listener, tls):
    follower_ports = {"a": listener, "b": copy.copy(listener)}
    follower_ports["b"].port = free_port()  # Both nodes run on this machine.
    cluster = pair(ANY_PORT, own=lambda name: [follower_ports[name].option()])
    cluster.await_sync()
    cluster.primary.await_port()
    trust = context(listener.authority, version=tls)
    sessions = []
    for _ in range(20):
        with TlsClient(listener.port, trust) as client:
            client.connect()
            sessions.append(client.session())
    cluster.primary.kill()
    cluster.promote(cluster.standby)
    cluster.primary.await_port()
    for session in sessions:
        with TlsClient(follower_ports["b"].port, trust, session=session) as client:
            client.connect()
            assert client.resumed
    await_handshakes(cluster.primary, resumed=20)
