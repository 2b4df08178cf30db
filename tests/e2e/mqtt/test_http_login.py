"""Logins that a server over HTTP decides: a real one, right, wrong, slow, broken and gone."""

import contextlib
import json
import select
import ssl

import pytest

from support import wire
from support.certificates import Authority
from support.client import unique
from support.login_service import LONG_TIMEOUT, backend, url
from support.logins import BAD_PASSWORD, scram_line, written
from support.ports import free_port
from support.rule import BOTH, rule
from support.wait import wait_until
from support.wire import V5

UNAVAILABLE = {V5: 0x88}  # The older versions: return code 3.


def answer_of(broker, version, user, password, reason):
    with broker.client(version) as client:
        client.connect(user=user, password=password, reason=reason)


def expect_unavailable(broker, version):
    """Logs in as a sink, which gets its CONNACK at once. Other clients would be held."""
    with broker.client(version) as client:
        client.connect("$sink/test", user="ann", password="ann-password",
                       reason=UNAVAILABLE.get(version, 3))


@rule("the server decides who gets in, and what it is told is true", BOTH)
def test_right_and_wrong(daemon, version):
    with backend() as server:
        broker = daemon(url(server), LONG_TIMEOUT, "--auth.anonymous=false")
        with broker.connected(version, user="ann", password="ann-password") as client:
            client.ping()
        told = server.logins[0]
        assert told["username"] == "ann" and told["clientid"] == client.client_id
        assert told["address"].startswith("127.0.0.1:")
        assert told["listener"].startswith("mqtt://127.0.0.1:")
        answer_of(broker, version, "ann", "wrong", BAD_PASSWORD.get(version, 4))


@rule("a yes is remembered: the same login is asked about once", (V5, ))
def test_cache(daemon, version):
    with backend() as server:
        broker = daemon(url(server), LONG_TIMEOUT)
        client_id = unique("cached")
        for _ in range(5):
            broker.connected(client_id=client_id, user="ann", password="ann-password").disconnect()
        assert len(server.logins) == 1
        answer_of(broker, version, "ann", "wrong", 0x86)
        assert len(server.logins) == 2


@rule("the answer may name the user, and roles of the ACL", (V5, ))
def test_user_and_roles(daemon, tmp_path, version):
    rules = written(tmp_path / "rules", "role line\ntopic readwrite line/#\n")
    body = json.dumps({"result": "allow", "user": "device-7", "roles": ["line"]}).encode()
    with backend(lambda login: (200, body)) as server:
        broker = daemon(url(server), LONG_TIMEOUT, f"--auth.acl_file={rules}")
        with broker.connected(user="x", password="y") as client:
            assert client.publish("line/1", b"x", 1).reason in (0, 0x10)
            assert client.publish("other", b"x", 1).reason == 0x87
            rows = broker.ask_rows("clients list")
            assert [row["user"] for row in rows] == ["device-7"]


@rule("a status can decide, and a wrong password is sent only once", BOTH)
def test_status_only(daemon, version):
    responses = {"right": (204, b""), "wrong": (401, b""), "locked": (200, b'{"Ok":false}')}
    with backend(lambda login: responses[login["password"]]) as server:
        node = daemon(url(server), LONG_TIMEOUT, "--auth.http_status_only=true")
        for password in responses:
            reason = 0 if password == "right" else BAD_PASSWORD.get(version, 4)
            answer_of(node, version, "ann", password, reason)
        assert [login["password"] for login in server.logins] == list(responses)


ALLOW = b'{"result":"allow"}'


@rule("whatever is no response lets nobody in and is no wrong password", BOTH)
@pytest.mark.parametrize("answer, why", [
    (lambda login: (500, ALLOW), "it responds with HTTP 500"),
    (lambda login: (200, b"garbage\xff"), "its response cannot be used"),
    (lambda login: (200, b'{"result":"maybe"}'), "neither allow nor deny"),
    (lambda login: (200, b" " * 1_000_000 + ALLOW), "too long"),
    (lambda login: None, "no response in time"),
], ids=["500", "garbage", "maybe", "huge", "slow"])
def test_no_answer(daemon, version, answer, why):
    with backend(answer) as server:
        broker = daemon(url(server), "--auth.http_timeout_ms=100"
                        if "time" in why else LONG_TIMEOUT)
        for _ in range(7):
            expect_unavailable(broker, version)
        broker.await_text(why)


@rule("a slow server holds up nobody but those whom it is asked about", (V5, ))
def test_slow(daemon, tmp_path, version):
    passwords = written(tmp_path / "passwords", scram_line("local", "right"))
    with backend(lambda login: None) as server:
        broker = daemon(url(server), f"--auth.password_file={passwords}", LONG_TIMEOUT,
                        "--limits.connect_timeout_ms=60000")
        with contextlib.ExitStack() as clients:
            waiting = [clients.enter_context(broker.client(version)) for _ in range(40)]
            for client in waiting:
                client.send(wire.connect(unique("waits"), user="ann", password="ann-password"))
            wait_until(lambda: server.logins, "a request to the server", broker.text)
            with broker.connected(user="local", password="right") as client:
                client.ping()
            broker.connected().disconnect()
            assert not select.select([client.socket for client in waiting], [], [], 0)[0]


@rule("while the server is gone nobody gets in, and when it is back they do", (V5, ))
def test_gone_and_back(daemon, version):
    port = free_port()
    broker = daemon(f"--auth.http_url=http://127.0.0.1:{port}/login", LONG_TIMEOUT)
    expect_unavailable(broker, version)
    with backend(port=port):
        answer_of(broker, version, "ann", "ann-password", 0)


@rule("over TLS the server has to be who it says it is", (V5, ))
def test_tls(daemon, tmp_path, version):
    authority, other = Authority(tmp_path / "one"), Authority(tmp_path / "other")
    own = authority.issue("server")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(own.cert, own.key)
    with backend(tls=context) as server:
        broker = daemon(url(server, "https"), LONG_TIMEOUT, f"--auth.http_ca={authority.pem}")
        answer_of(broker, version, "ann", "ann-password", 0)
        two = daemon(url(server, "https"), LONG_TIMEOUT, f"--auth.http_ca={other.pem}")
        expect_unavailable(two, version)
        two.await_text("its certificate is refused")
        assert len(server.logins) == 1


def test_a_wrong_url_is_refused_with_its_key(daemon):
    with pytest.raises(AssertionError, match="auth.http_url = 'ftp://x/'"):
        daemon("--auth.http_url=ftp://x/")
