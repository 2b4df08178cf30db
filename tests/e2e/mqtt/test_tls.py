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
from support.tls_client import TLS, At, Door, TlsClient, context, handshakes, s_client, tls_pub
from support.wait import wait_until

NOT_AUTHORIZED = 0x87
STALLED = 600


@pytest.fixture
def door(tmp_path):
    return Door(tmp_path)


def shown(port):
    """The fingerprint of the certificate that the daemon shows."""
    with socket.create_connection(("127.0.0.1", port), TIMEOUT_S) as plain:
        made = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        made.check_hostname, made.verify_mode = False, ssl.CERT_NONE
        with made.wrap_socket(plain) as secured:
            der = secured.getpeercert(binary_form=True)
    return hashlib.sha256(der).hexdigest()


def await_handshakes(one, full=0, resumed=0, failed=0):
    wanted = {"full": full, "resumed": resumed, "failed": failed}
    wait_until(lambda: handshakes(one) == wanted, wanted, lambda: handshakes(one))


def expect_no_entry(door, certificate=None):
    """Over TLS 1.3 a client hears that it was refused when it has sent its CONNECT."""
    with pytest.raises((ssl.SSLError, ConnectionError, AssertionError)):
        door.connected(certificate)


# ---------------------------------------------------------------- clients


def test_mosquitto_over_tls(daemon, door):
    daemon(door.option())
    topic, trust = unique("tools"), ("--cafile", door.authority.pem)
    sub = Sub(At(door.port), wire.V5, *trust, "-t", topic, "-q", 1, "-C", 1)
    done = tls_pub(door.port, *trust, *TOOL_LOGIN, "-t", topic, "-q", 1, "-m", "hidden")
    assert done.returncode == 0, done.stderr
    assert sub.lines() == ["hidden"]


def test_paho_over_tls_with_large_messages(daemon, door):
    daemon(door.option())
    topic, payload, got = unique("paho"), bytes(range(256)) * 4000, []
    client = paho.Client(client_id=unique("paho"))
    client.username_pw_set(USER, PASSWORD)
    client.tls_set(ca_certs=str(door.authority.pem))
    client.on_connect = lambda *_: client.subscribe(topic, 2)
    client.on_subscribe = lambda *_: client.publish(topic, payload, 2)
    client.on_message = lambda _c, _u, message: got.append(message.payload)
    client.connect("localhost", door.port)
    client.loop_start()
    try:
        wait_until(lambda: got, "the message")
    finally:
        client.disconnect()
        client.loop_stop()
    assert got == [payload]


@TLS
def test_many_messages_to_a_client_that_reads_late(daemon, door, tls):
    daemon(door.option())
    topic, payload = unique("late"), bytes(60_000)
    with door.connected(tls=tls) as reader, door.connected(tls=tls) as writer:
        reader.subscribe((topic, 1))
        for n in range(200):
            writer.publish(topic, payload + bytes([n]), 1)
        for n in range(200):
            assert reader.take(topic=topic).payload[-1] == n
        reader.disconnect()


@TLS
def test_the_broker_says_goodbye(daemon, door, tls):
    """An end without close_notify would be an error of the ssl module here."""
    daemon(door.option())
    client = door.client(tls=tls)
    client.socket.suppress_ragged_eofs = False
    client.connect()
    client.send(wire.connect("again"))  # The second one is a mistake.
    client.expect_refusal(0x82)


def test_the_protocol_is_negotiated(daemon, door):
    daemon(door.option())
    assert "ALPN protocol: mqtt" in s_client(door.port, "-alpn", "http/1.1,mqtt")
    assert "no application protocol" in s_client(door.port, "-alpn", "http/1.1")
    assert "No ALPN negotiated" in s_client(door.port)


def test_wrong_servers_are_refused_by_clients(daemon, tmp_path, door):
    other = Authority(tmp_path / "other")
    old = door.authority.issue("old", dates=PAST)
    far = door.authority.issue("far", san="DNS:broker.example.org")
    daemon(door.option())
    # Without -d, mosquitto_pub 2.0.21 often reports this failure only as "Protocol error".
    done = tls_pub(door.port, "-d", "--cafile", other.pem, "-t", "t", "-m", "m")
    assert done.returncode != 0 and "certificate verify failed" in done.stdout
    for certificate, words in ((old, "expired"), (far, "mismatch")):
        one = Door(tmp_path / words[:3], cert=certificate.cert, key=certificate.key)
        one.authority = door.authority
        started = daemon(one.option())
        assert ("has expired" in started.text()) is (certificate is old)
        with pytest.raises(ssl.SSLCertVerificationError, match=words):
            one.client()


def test_versions_and_ciphers(daemon, tmp_path, door):
    daemon(door.option())
    assert "New, TLSv1.3" in s_client(door.port)
    old = s_client(door.port, "-tls1_1", "-cipher", "ALL:@SECLEVEL=0")
    assert "Cipher is (NONE)" in old and "alert" in old
    door.client(tls=ssl.TLSVersion.TLSv1_2).drop()

    newest = Door(tmp_path / "newest", min_version="1.3")
    daemon(newest.option())
    newest.client(tls=ssl.TLSVersion.TLSv1_3).drop()
    with pytest.raises(ssl.SSLError, match="PROTOCOL_VERSION"):
        newest.client(tls=ssl.TLSVersion.TLSv1_2)

    cipher = "ECDHE-ECDSA-AES256-GCM-SHA384"
    picky = Door(tmp_path / "picky", ciphers=f"{cipher}:TLS_CHACHA20_POLY1305_SHA256")
    daemon(picky.option())
    assert picky.client(tls=ssl.TLSVersion.TLSv1_2).socket.cipher()[0] == cipher
    assert picky.client().socket.cipher()[0] == "TLS_CHACHA20_POLY1305_SHA256"


# ---------------------------------------------------------------- who does not speak TLS


@pytest.mark.parametrize("said", [b"GET / HTTP/1.1\r\n\r\n", bytes(range(256)) * 100,
                                  wire.connect("plain")], ids=["HTTP", "garbage", "MQTT"])
def test_garbage_instead_of_a_handshake(daemon, door, said):
    one = daemon(door.option(), ANY_PORT)
    with socket.create_connection(("127.0.0.1", door.port), TIMEOUT_S) as stranger:
        with contextlib.suppress(ConnectionError):
            stranger.sendall(said)
            while stranger.recv(1000):  # An alert, and the end.
                pass
    await_handshakes(one, failed=1)
    one.await_text("no TLS with 127.0.0.1:")
    with door.connected() as client:
        client.ping()


@contextlib.contextmanager
def stalled_handshakes(door):
    """Opens many connections, which send a ClientHello, half of one, or nothing."""
    hello = ssl.MemoryBIO(), ssl.MemoryBIO()
    half = context(door.authority).wrap_bio(*hello, server_hostname="localhost")
    with contextlib.suppress(ssl.SSLWantReadError):
        half.do_handshake()
    greeting = hello[1].read()
    with contextlib.ExitStack() as stack:
        stalled = []
        for n in range(STALLED):
            stranger = socket.create_connection(("127.0.0.1", door.port), TIMEOUT_S)
            stalled.append(stack.enter_context(stranger))
            if n % 10:
                stranger.sendall(greeting[:len(greeting) // 2] if n % 2 else greeting)
        yield stalled


@pytest.mark.also_without_net_threads
def test_stalled_handshakes_hold_nobody_up(daemon, door):
    """The others get in although no stalled handshake reaches the timeout."""
    one = daemon(door.option(), ANY_PORT, "--limits.connect_timeout_ms=600000")
    with stalled_handshakes(door):
        for _ in range(20):
            with door.connected() as client:
                client.ping()
        wait_until(lambda: handshakes(one)["full"] == 20, "the handshakes to be counted")


def test_slow_devices_all_connect_at_their_first_attempt(daemon, door):
    """Their handshakes do not all fit into memory at once. The long timeout allows for a busy
    machine; tests/bench/slow_devices.py uses the defaults."""
    daemon(door.option(), "--memory.max_bytes=256M", "--threads.net=1",
           "--limits.connect_timeout_ms=60000")
    with SlowDevices(door.authority, delay_s=2.5) as devices:
        assert devices.connect(door.port, 400, limit_s=60) == devices.attempts == 400


def test_slow_devices_replace_their_old_connections_on_a_full_broker(door):
    """With so few open files, 64 newcomers fit beyond limits.max_connections."""
    one = Daemon([door.option(), "--limits.max_connections=100"],
                 wrapper=lambda _: ["prlimit", "--nofile=1024"])
    try:
        with SlowDevices(door.authority, 0) as old, SlowDevices(door.authority, 2.5) as new:
            assert old.connect(door.port, 100, limit_s=60) == 100
            assert new.connect(door.port, 100, limit_s=60) == 100
        assert "limits.max_connections is reached" in one.problem("tls_failed")
    finally:
        stop_and_remove([one])


@pytest.mark.also_without_net_threads
def test_stalled_handshakes_end(daemon, door):
    one = daemon(door.option(), ANY_PORT, "--limits.connect_timeout_ms=500")
    with stalled_handshakes(door) as stalled:
        for stranger in stalled:
            with contextlib.suppress(ConnectionError):
                while stranger.recv(10_000):
                    pass
    await_handshakes(one, failed=STALLED)


# ---------------------------------------------------------------- certificates of clients


def test_a_certificate_is_asked_for(daemon, tmp_path, door):
    alice = door.authority.issue("alice")
    stranger = Authority(tmp_path / "other").issue("alice")
    old = door.authority.issue("old", dates=PAST)
    one = daemon(door.asks_clients().option())
    with door.connected(alice, login=None) as client:
        client.ping()
    for certificate, why in ((None, "peer did not return a certificate"),
                             (stranger, "unable to get local issuer certificate"),
                             (old, "certificate has expired")):
        expect_no_entry(door, certificate)
        # It is told once a second at most.
        wait_until(lambda: why in one.text() or expect_no_entry(door, certificate), why)


def test_the_user_is_the_one_of_the_certificate(daemon, door):
    alice = door.authority.issue("alice")
    one = daemon(door.asks_clients().option())
    add_rules(one, "user alice\ntopic readwrite alice/#")
    for user in (None, "alice", "bob", ""):
        with door.connected(alice, user=user, login=None) as client:
            assert client.publish("alice/1", b"m", 1).reason == 0x10  # Nobody subscribes.
            assert client.publish("bob/1", b"m", 1).reason == NOT_AUTHORIZED
            rows = one.ask_rows("clients list")
            assert [row["user"] for row in rows] == ["alice"]
            client.disconnect()


def test_mosquitto_with_a_certificate(daemon, door):
    alice = door.authority.issue("alice")
    daemon(door.asks_clients().option())
    trust = ("--cafile", door.authority.pem, "-t", "t", "-m", "m", "-q", 1)
    assert tls_pub(door.port, *trust, "--cert", alice.cert, "--key", alice.key).returncode == 0
    assert tls_pub(door.port, *trust).returncode != 0


@pytest.mark.parametrize("source", ["san", "fingerprint", "none"])
def test_what_names_the_user(daemon, door, source):
    alice = door.authority.issue("alice", san="email:alice@example.org,DNS:other")
    one = daemon(door.asks_clients(user_from=source).option())
    user = {"san": "alice@example.org", "fingerprint": alice.fingerprint(), "none": USER}[source]
    with door.connected(alice):
        rows = one.ask_rows("clients list")
        assert [row["user"] for row in rows] == [user]


def test_a_certificate_that_names_nobody(daemon, door):
    nameless = door.authority.issue("nameless", subject="/O=nobody", san=None)
    daemon(door.asks_clients().option())
    with door.client(nameless) as client:
        client.connect(reason=NOT_AUTHORIZED, login=None)
        client.expect_closed()


def test_an_optional_certificate(daemon, door):
    alice = door.authority.issue("alice")
    daemon(door.asks_clients("optional").option())
    with door.connected(alice, login=None) as client:
        client.ping()
    with door.client() as client:
        client.connect(reason=NOT_AUTHORIZED, login=None)


@TLS
def test_a_revoked_certificate(daemon, door, tls):
    """Nor does the ticket help that its client was given before."""
    alice, bob = door.authority.issue("alice"), door.authority.issue("bob")
    one = daemon(door.asks_clients(crl=door.authority.crl()).option(), ANY_PORT)
    of_bob = context(door.authority, bob, tls)
    with TlsClient(door.port, of_bob) as client:
        client.connect()
        session = client.session()
    door.authority.revoke(bob)
    door.authority.crl()
    ctl_of(one).text("config", "reload")
    with pytest.raises((ssl.SSLError, ConnectionError, AssertionError)):
        TlsClient(door.port, of_bob, session=session).connect()
    one.await_text("certificate revoked")
    with door.connected(alice, tls) as client:
        client.ping()
    assert handshakes(one)["resumed"] == 0


# ---------------------------------------------------------------- new certificates


@pytest.mark.also_without_net_threads
@pytest.mark.parametrize("how", ["command", "signal"])
def test_a_new_certificate_drops_nobody(daemon, door, how):
    one = daemon(door.option())
    before = shown(door.port)
    kept = door.connected()
    fresh = door.authority.issue("fresh")

    def put(cert, key):
        door.server.cert.write_bytes(cert)
        door.server.key.write_bytes(key)

    old = door.server.cert.read_bytes(), door.server.key.read_bytes()
    put(fresh.cert.read_bytes(), old[1])  # Half of it is old: it does not fit.
    if how == "command":
        assert "does not match the certificate" in ctl_of(one).refused("config", "reload")
    else:
        one.process.send_signal(signal.SIGHUP)
    one.await_text("does not match the certificate")
    assert shown(door.port) == before

    put(fresh.cert.read_bytes(), fresh.key.read_bytes())
    if how == "command":
        assert "read again" in ctl_of(one).text("config", "reload")
    else:
        one.process.send_signal(signal.SIGHUP)
        one.await_text("certificates were read again")
    assert shown(door.port) == fresh.fingerprint() != before
    kept.ping()
    kept.disconnect()


def test_when_certificates_expire(daemon, door):
    one = daemon(door.option(), ANY_PORT)
    expires_at = ssl.cert_time_to_seconds(
        openssl("x509", "-in", door.server.cert, "-noout", "-enddate").strip().split("=")[1])
    address = f"mqtts://127.0.0.1:{door.port}"
    row, = ctl_of(one).rows("tls", "list")
    assert (row["listener"], row["valid"]) == (address, True)
    assert row["expires_at"] // 1000 == expires_at
    asked_at = time.time()
    left = value(metrics(one), "tandemq_tls_certificate_expires_seconds", listener=address)
    assert asked_at - 2 <= expires_at - left <= time.time() + 2
    found = [v for v in ctl_of(one).rows("doctor") if v["check"] == "certificates"]
    assert [(v["state"], "is valid for" in v["finding"]) for v in found] == [("ok", True)]


@pytest.mark.parametrize("change, words", [
    ({"cert": "/nowhere"}, "cert = '/nowhere': cannot be read: No such file"),
    ({"key": "other"}, "does not match the certificate"),
    ({"cert": "old", "key": "old"}, "has expired"),
    ({"cyphers": "x"}, "'cyphers' is not a parameter"),
], ids=["missing", "key", "expired", "unknown"])
@pytest.mark.once
def test_what_is_wrong_with_a_listener(tmp_path, door, change, words):
    other, old = door.authority.issue("other"), door.authority.issue("old", dates=PAST)
    names = {"cert": {"old": old.cert}, "key": {"other": other.key, "old": old.key}}
    for key, name in change.items():
        door.parameters[key] = names.get(key, {}).get(name, name)
    done = subprocess.run([DAEMON, "--check-config", f"--data.dir={tmp_path}", door.option()],
                          capture_output=True, text=True, timeout=TIMEOUT_S)
    lines = [line for line in done.stderr.splitlines() if words in line]
    assert len(lines) == 1 and "listener" in lines[0], done.stderr
    assert (done.returncode == 0) is (words == "has expired")


# ---------------------------------------------------------------- resumption


@TLS
@pytest.mark.parametrize("certified", [False, True], ids=["", "certificate"])
def test_a_session_is_resumed(daemon, door, tls, certified):
    alice = door.authority.issue("alice")
    if certified:
        door.asks_clients()
    one = daemon(door.option(), ANY_PORT)
    of_alice = context(door.authority, alice if certified else None, tls)
    session = None
    for _ in range(3):
        with TlsClient(door.port, of_alice, session=session) as client:
            client.connect()
            assert client.resumed is (session is not None)
            rows = one.ask_rows("clients list")
            assert rows[-1]["user"] == ("alice" if certified else USER)
            session = client.session()
            client.disconnect()
    await_handshakes(one, full=1, resumed=2)


@TLS
def test_a_session_is_resumed_at_the_other_node(pair, door, tls):
    doors = {"a": door, "b": copy.copy(door)}
    doors["b"].port = free_port()  # Both nodes run on this machine.
    one = pair(ANY_PORT, own=lambda name: [doors[name].option()])
    one.await_sync()
    one.primary.await_port()
    trust = context(door.authority, version=tls)
    sessions = []
    for _ in range(20):
        with TlsClient(door.port, trust) as client:
            client.connect()
            sessions.append(client.session())
    one.primary.kill()
    one.promote(one.standby)
    one.primary.await_port()
    for session in sessions:
        with TlsClient(doors["b"].port, trust, session=session) as client:
            client.connect()
            assert client.resumed
    await_handshakes(one.primary, resumed=20)
