"""Login with a JSON Web Token. Keys and signatures come from openssl, not the tested code."""

import hashlib
import hmac
import json
import pathlib
import queue
import signal
import tempfile
import time

import paho.mqtt.client as paho
import pytest

from support import wire
from support.client import TIMEOUT_S, unique
from support.logins import BAD_PASSWORD, NOT_AUTHORIZED, reload, scram_line, written
from support.real_clients import PAHO_VERSIONS
from support.rule import ALL, BOTH, NEW, OLD, rule
from support.tokens import ALGORITHMS, SECRET, Key, key_set, token_options, url64
from support.wait import wait_until


def refused(broker, version, token, why, user=""):
    """By CONNACK; the log says why, and never the token."""
    said = broker.text().count(why)
    with broker.client(version) as client:
        client.connect(user=user, password=token, reason=BAD_PASSWORD.get(version, 4))
        client.expect_closed()
    wait_until(lambda: broker.text().count(why) > said, f"{why!r} in the log", broker.text)
    assert not any(part and part in broker.text() for part in token.split(".")), \
        "a token in the log"


def user_of(broker, client):
    rows = broker.ask_rows("clients list")
    return next(row["user"] for row in rows if row["client"] == client.client_id)


@pytest.fixture(scope="session")
def keys(scratch):
    with tempfile.TemporaryDirectory(prefix="keys-") as directory:
        yield {alg: Key(pathlib.Path(directory), alg) for alg in ("HS256", *ALGORITHMS)}


@pytest.fixture
def guarded(daemon, tmp_path, keys):
    return daemon(*token_options(key_set(tmp_path / "keys.json", *keys.values())))


@rule("a token that is signed with a key of the JWK Set lets its user in", ALL)
@pytest.mark.parametrize("alg", ["HS256", *ALGORITHMS])
def test_right_token(guarded, keys, version, alg):
    for user in ("", "ann"):
        with guarded.connected(version, user=user, password=keys[alg].token()) as client:
            client.ping()
            assert user_of(guarded, client) == "ann"


@rule("a token needs no user name beside it", NEW)
def test_no_user_name(guarded, keys, version):
    with guarded.connected(version, password=keys["EdDSA"].token()) as client:
        assert user_of(guarded, client) == "ann"


@rule("paho-mqtt logs in with a token", BOTH)
def test_paho(guarded, keys, version):
    answers = queue.Queue()
    client = paho.Client(client_id=unique("paho"), protocol=PAHO_VERSIONS[version])
    client.username_pw_set("ann", keys["ES256"].token())
    client.on_connect = lambda *arguments: answers.put(arguments[3])
    client.connect("127.0.0.1", guarded.port)
    client.loop_start()
    try:
        assert answers.get(timeout=TIMEOUT_S) == 0
    finally:
        client.disconnect()
        client.loop_stop()


@rule("public keys in PEM and a secret on a line are taken too", NEW)
def test_other_files(daemon, tmp_path, keys, version):
    pems = keys["RS256"].pem() + keys["EdDSA"].pem()
    broker = daemon(*token_options(written(tmp_path / "keys.pem", pems)))
    for alg in ("RS256", "EdDSA"):
        broker.connected(version, password=keys[alg].token()).disconnect()
    refused(broker, version, keys["ES256"].token(), "alg does not match its key")
    two = daemon(*token_options(written(tmp_path / "secret", SECRET + "\n")))
    two.connected(version, password=keys["HS256"].token()).disconnect()


@rule("a token that has expired, is for others or by others is refused", NEW + OLD)
@pytest.mark.parametrize("claims, why", [
    ({"exp": 1_000_000_000}, "the token has expired"),
    ({"exp": None}, "the token has no exp"),
    ({"nbf": 4_000_000_000}, "the token is not valid yet"),
    ({"aud": "another"}, "the token's aud is not"),
    ({"aud": None}, "the token's aud is not"),
    ({"iss": "https://evil.example"}, "the token's iss is not"),
    ({"sub": None}, "auth.jwt_user_claim is missing"),
    ({"sub": 7}, "auth.jwt_user_claim is missing"),
], ids=lambda value: "" if isinstance(value, str) else json.dumps(value))
def test_wrong_claims(guarded, keys, version, claims, why):
    refused(guarded, version, keys["EdDSA"].token(**claims), why)


@rule("a token whose signature is not the key's is refused", NEW + OLD)
@pytest.mark.parametrize("alg", ["HS256", *ALGORITHMS])
def test_bad_signature(guarded, keys, version, alg):
    good, other = keys[alg].token(), keys[alg].token(sub="root")
    forged = other.rsplit(".", 1)[0] + "." + good.rsplit(".", 1)[1]
    refused(guarded, version, forged, "signature is wrong")


@rule("only forged tokens count as guesses", NEW)
def test_guesses(daemon, tmp_path, keys, version):
    key, delayed = keys["HS256"], "too many different wrong logins"
    options = token_options(key_set(tmp_path / "keys.json", key))
    broker = daemon(*(option for option in options if "max_failures" not in option))

    def expect_refusal(token, user=""):
        with broker.client(version) as client:
            client.connect(user=user, password=token, reason=BAD_PASSWORD[version])
        return delayed in broker.text()

    for device in range(15):
        for fault in ({"exp": 1_000_000_000}, {"nbf": 4_000_000_000}, {"aud": "another"},
                      {"header": {"kid": "removed"}}):
            assert not expect_refusal(key.token(jti=device, **fault))
        assert not expect_refusal(key.token(jti=device), user="root")
    for device in range(60):
        broker.connected(version, password=key.token(jti=device)).disconnect()
    for guess in range(6):
        if expect_refusal(f"{key.token().rsplit('.', 1)[0]}.{url64(bytes([guess]) * 32)}"):
            break
    broker.await_text(delayed)


@rule("alg none is refused, with a signature and without", NEW + OLD)
def test_alg_none(guarded, keys, version):
    why = "the token's alg is not HS256"
    for alg in ("none", "None", "NONE"):
        token = keys["EdDSA"].token({"alg": alg})
        refused(guarded, version, token, why)
        refused(guarded, version, token.rsplit(".", 1)[0] + ".", why)


@rule("a public key is no secret: HS256 with it is refused", NEW)
def test_confusion(guarded, keys, version):
    header, claims = {"alg": "HS256", "kid": "RS256"}, {"sub": "root", "exp": 4_000_000_000}
    message = f"{url64(header)}.{url64(claims)}"
    signature = hmac.new(keys["RS256"].pem().encode(), message.encode(), hashlib.sha256).digest()
    refused(guarded, version, f"{message}.{url64(signature)}", "alg does not match its key")


@rule("another user's name beside a token is refused", ALL)
def test_other_name(guarded, keys, version):
    refused(guarded, version, keys["EdDSA"].token(), "does not match the token", user="root")


@rule("where there are keys and no password file a password is refused", ALL)
def test_password_instead(guarded, version):
    with guarded.client(version) as client:
        client.connect(user="ann", password="ann", reason=BAD_PASSWORD.get(version, 4))
        client.expect_closed()


@rule("passwords and tokens go side by side", NEW)
def test_both(daemon, tmp_path, keys, version):
    passwords = written(tmp_path / "passwords", scram_line("bob", "secret"))
    broker = daemon(*token_options(key_set(tmp_path / "keys.json", keys["EdDSA"])),
                    f"--auth.password_file={passwords}")
    broker.connected(version, user="bob", password="secret").disconnect()
    broker.connected(version, password=keys["EdDSA"].token()).disconnect()
    with broker.client(version) as client:
        client.connect(reason=NOT_AUTHORIZED.get(version, 5))


@rule("after a rotation of the keys SIGHUP takes the new ones and drops the old", NEW)
def test_rotation(daemon, tmp_path, version):
    old, new = (Key(tmp_path, "ES256", kid) for kid in ("2025", "2026"))
    path = key_set(tmp_path / "keys.json", old)
    broker = daemon(*token_options(path))
    refused(broker, version, new.token(), "kid matches no key")
    with broker.connected(version, password=old.token()) as before:
        key_set(path, old, new)
        reload(broker)
        for key in (old, new):
            broker.connected(version, password=key.token()).disconnect()
        before.ping()
        key_set(path, new)
        reload(broker)
        before.expect_refusal(0x98)
        refused(broker, version, old.token(), "kid matches no key")
        path.write_text('{"keys":[')
        broker.process.send_signal(signal.SIGHUP)
        broker.await_text("Nothing was changed. auth.jwt_keys")
        broker.connected(version, password=new.token()).disconnect()


@rule("a connection is closed when its token expires", BOTH)
def test_expiry(daemon, tmp_path, keys, version):
    path = key_set(tmp_path / "keys.json", keys["EdDSA"])
    broker = daemon(*token_options(path))
    for lifetime_s in (2, 4, 8, 16, 32):  # On a busy machine the token may expire before the login.
        end = int(time.time()) + lifetime_s
        token = keys["EdDSA"].token(exp=end - 60)  # Clocks may differ by 60 seconds.
        with broker.client(version) as client:
            client.send(wire.connect(unique("expiry"), version, user="", password=token))
            if is_accepted := client.expect(wire.CONNACK).reason == 0:
                client.expect_refusal(0x87)
        assert time.time() > end - 0.5, "closed too early"
        if is_accepted:
            break
    assert is_accepted
    broker.await_text("the token has expired")


@pytest.mark.parametrize("text, why", [("short", "32"), ("-----BEGIN PRIVATE KEY-----", "PUBLIC"),
                                       ('{"keys":[]}', "no key"), ('{"keys":', "not JSON")])
def test_a_wrong_file_of_keys_says_what_is_wrong(daemon, tmp_path, text, why):
    with pytest.raises(AssertionError, match=f"auth.jwt_keys = .*{why}"):
        daemon(*token_options(written(tmp_path / "keys", text)))
