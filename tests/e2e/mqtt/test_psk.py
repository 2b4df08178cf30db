"""TLS with keys that clients share with the broker: who gets in, as whom, and who does not."""

import signal

import pytest

from support import wire
from support.certificates import Authority
from support.client import Client, unique
from support.ctl import ctl_of
from support.daemon import refusal
from support.monitoring import ANY_PORT
from support.ports import free_port
from support.profile import add_rules
from support.real_clients import Sub
from support.tls_client import At, handshakes, s_client, tls_pub
from support.wait import wait_until

KEY, OTHER = "10112233445566778899aabbccddeeff", "ff" * 16
VERSIONS = pytest.mark.parametrize("version", ["-tls1_2", "-tls1_3"])


class PskListener:
    """A listener with shared keys, of a daemon that lets nobody in without a name."""

    def __init__(self, daemon, directory, query="", *options):
        self.port, self.keys = free_port(), directory / "keys"
        self.write(f"sensor:{KEY}")
        self.broker = daemon(f"--listener=mqtts://127.0.0.1:{self.port}?psk={self.keys}{query}",
                             ANY_PORT, *options)

    def write(self, *lines):
        self.keys.write_text("\n".join(lines) + "\n")
        self.keys.chmod(0o600)

    def pub(self, key=KEY, identity="sensor", *words):
        return tls_pub(self.port, "--psk", key, "--psk-identity", identity, "-t", "t", "-q", "1",
                       "-m", "x", *words)

    def users(self):
        return [row["user"] for row in self.broker.ask_rows("clients list")]


@pytest.fixture
def listener(daemon, tmp_path):
    return PskListener(daemon, tmp_path)


@VERSIONS
def test_a_client_with_a_shared_key_is_who_the_key_belongs_to(listener, version):
    """Since 2.0.12, Mosquitto's clients use a shared key only with TLS 1.2."""
    topic = unique("tools")
    add_rules(listener.broker, f"user sensor\ntopic readwrite {topic}")
    sub = Sub(At(listener.port), wire.V5, "--psk", KEY, "--psk-identity", "sensor", "--tls-version",
              "tlsv1.2", "-t", topic, "-q", 1, "-C", 1)
    assert listener.users() == ["sensor"]
    packets = wire.connect("", login=None) + wire.publish(topic, b"hidden") + wire.disconnect()
    s_client(listener.port, "-psk", KEY, "-psk_identity", "sensor", version, "-ign_eof",
             sends=packets)
    assert sub.lines() == ["hidden"]
    assert handshakes(listener.broker)["full"] >= 2 and handshakes(listener.broker)["resumed"] == 0


@VERSIONS
def test_a_wrong_key_and_an_unknown_identity_get_no_entry(listener, version):
    for key, identity in ((OTHER, "sensor"), (KEY, "nobody"), (KEY, "sensors")):
        said = s_client(listener.port, "-psk", key, "-psk_identity", identity, version)
        assert "alert" in said, (key, identity)
    wait_until(lambda: handshakes(listener.broker)["failed"] == 3, "three failed handshakes")
    assert handshakes(listener.broker)["full"] == 0
    assert listener.pub().returncode == 0


@VERSIONS
def test_openssl_by_a_shared_key(listener, version):
    words = ("-psk", KEY, "-psk_identity", "sensor", version)
    said = s_client(listener.port, *words)
    assert "PSK" in said if version == "-tls1_2" else "Reused, TLSv1.3" in said
    assert "no peer certificate available" in said
    # There is no ticket by which one would come back without the key.
    assert "TLS session ticket:" not in said
    assert "alert" in s_client(listener.port, version)


def test_the_identity_counts_whatever_user_name_stands_beside_it(listener):
    for user in ("admin", "sensor"):
        assert listener.pub(KEY, "sensor", "-u", user, "-P", "x").returncode == 0


def test_with_user_from_none_the_key_only_opens_the_door(daemon, tmp_path):
    listener = PskListener(daemon, tmp_path, "&user_from=none")
    assert listener.pub().returncode != 0
    assert handshakes(listener.broker)["full"] == 1


@VERSIONS
def test_a_hint_and_a_certificate_beside_the_keys(daemon, tmp_path, version):
    authority = Authority(tmp_path / "authority")
    server = authority.issue("server")
    listener = PskListener(daemon, tmp_path,
                           f"&psk_hint=plant%207&cert={server.cert}&key={server.key}")
    said = s_client(listener.port, "-psk", KEY, "-psk_identity", "sensor", version,
                    *(("-cipher", "PSK") if version == "-tls1_2" else ()))
    assert "no peer certificate available" in said
    if version == "-tls1_2":
        assert "PSK identity hint: plant 7" in said
    assert "subject=CN=server" in s_client(listener.port, version, "-nameopt", "RFC2253")
    # A client that presents neither has no identity.
    done = tls_pub(listener.port, "--cafile", authority.pem, "-t", "t", "-m", "x")
    assert done.returncode != 0 and "not authori" in done.stderr.lower()
    # The identity was offered, but not with its key: nobody is taken for its owner.
    failed = handshakes(listener.broker)["failed"]
    assert "alert" in s_client(listener.port, "-psk", OTHER, "-psk_identity", "sensor", version,
                               *(("-cipher", "PSK") if version == "-tls1_2" else ()))
    wait_until(lambda: handshakes(listener.broker)["failed"] == failed + 1,
               "one more failed handshake")


def test_keys_are_read_again(listener):
    assert listener.pub(OTHER, "new").returncode != 0
    listener.write(f"new:{OTHER}")
    listener.broker.process.send_signal(signal.SIGHUP)
    listener.broker.await_text("certificates were read again")
    wait_until(lambda: listener.pub(OTHER, "new").returncode == 0, "the new key to be accepted")
    assert listener.pub().returncode != 0
    listener.write("new:zz")
    ctl = ctl_of(listener.broker)
    assert "line 1: the key of 'new': expected 2 to 128 hexadecimal digits" in \
        ctl.refused("config", "reload")
    assert listener.pub(OTHER, "new").returncode == 0


@pytest.mark.parametrize("text, why", [
    ("sensor", "line 1: expected IDENTITY:KEY"),
    ("a:00\na:11", "line 2: 'a' is listed twice"),
    ("", "it holds no line IDENTITY:KEY"),
    (None, "cannot be read"),
])
@pytest.mark.once
def test_a_bad_file_of_keys_stops_the_start(tmp_path, text, why):
    keys = tmp_path / "keys"
    if text is not None:
        keys.write_text(text)
    said = refusal(tmp_path, f"--listener=mqtts://127.0.0.1:1?psk={keys}")
    assert why in said and f"psk = '{keys}'" in said


@pytest.mark.parametrize("query, why", [
    ("psk_hint=h&cert=c&key=k", "psk_hint needs psk=FILE"),
    ("psk=p&cert=c", "needs cert=FILE and key=FILE, or psk=FILE"),
    ("psk=p&client_cert=required&ca=a", "need separate listeners"),
    ("psk=p&user_from=cn", "with psk the identity is the user"),
    ("psk=p&ocsp=o", "'ocsp' needs cert=FILE"),
])
@pytest.mark.once
def test_parameters_that_do_not_fit_are_told(tmp_path, query, why):
    assert why in refusal(tmp_path, f"--listener=mqtts://127.0.0.1:1?{query}")


def test_plain_bytes_on_a_listener_with_keys(listener):
    with Client(listener.port) as client:
        client.send(wire.connect("plain"))
        client.expect_closed()
