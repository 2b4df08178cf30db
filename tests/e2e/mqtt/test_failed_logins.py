"""Clients that guess passwords are slowed down."""

import time

from support import wire
from support.client import Client, unique
from support.logins import BAD_PASSWORD, Scram, auth, begin, challenge_of, scram_line, written
from support.rule import BOTH, rule
from support.wait import wait_until
from support.wire import CONNACK, V5

PAUSED = {V5: 0x9F}  # The older versions: return code 3.


def guarded(daemon, tmp_path, *options):
    path = written(tmp_path / "passwords", scram_line("user", "right"))
    return daemon(f"--auth.password_file={path}", "--auth.anonymous=false", *options)


def attempt(broker, version, password, reason, address="127.0.0.1"):
    with Client(broker.port, version, source=address) as client:
        client.connect(user="user", password=password, reason=reason)


def decided(broker):
    """Returns how many logins were found wrong, or were refused without a check."""
    status = broker.ask("status")
    return status["logins_failed"] + status["logins_throttled"]


def guess(broker, version):
    """Sends a new wrong password from a new client, and returns that client when the broker has
    decided. The response may come later."""
    number = decided(broker)
    client = broker.client(version)
    client.send(wire.connect(unique("guess"), version, user="user", password=f"wrong {number}"))
    wait_until(lambda: decided(broker) > number, "the broker to decide", broker.text)
    return client


@rule("after five wrong guesses an address gets answers late, then none, and others do", BOTH)
def test_wrong_passwords(daemon, tmp_path, version):
    broker = guarded(daemon, tmp_path)
    for _ in range(4):
        with guess(broker, version) as client:
            client.expect(CONNACK, reason=BAD_PASSWORD.get(version, 4))
    began = time.monotonic()
    late = [guess(broker, version)]
    late[0].expect(CONNACK, reason=BAD_PASSWORD.get(version, 4))
    assert time.monotonic() - began > 0.5
    broker.await_text("too many different wrong logins from 127.0.0.1")

    def is_paused():
        late.append(guess(broker, version))
        return broker.ask("status")["logins_throttled"] > 0

    wait_until(is_paused, "a guess that is refused without a check", broker.text)
    late[-1].expect(CONNACK, reason=PAUSED.get(version, 3))
    attempt(broker, version, "right", 0, address="127.0.0.2")
    attempt(broker, version, "right", 0)  # It is known now.
    for client in late:
        client.socket.close()


@rule("the same wrong password again is refused at once and slows down no other client", BOTH)
def test_same_password(daemon, tmp_path, version):
    broker = guarded(daemon, tmp_path)
    for _ in range(30):
        attempt(broker, version, "old", BAD_PASSWORD.get(version, 4))
    attempt(broker, version, "right", 0)
    status = broker.ask("status")
    assert status["logins_failed"] == 30 and status["logins"]["checked"] == 2


@rule("wrong proofs of SCRAM slow down their client, and no other one", (V5, ))
def test_scram(daemon, tmp_path, version):
    broker = guarded(daemon, tmp_path)

    def prove(client, password, client_id):
        scram = Scram("user", password)
        begin(client, scram, client_id=client_id)
        client.send(auth(0x18, scram.final(challenge_of(client))))

    for _ in range(4):
        with broker.client(version) as client:
            prove(client, "wrong", "faulty")
            client.expect(CONNACK, reason=0x87)
    with broker.client(version) as faulty, broker.client(version) as good:
        prove(faulty, "wrong", "faulty")
        prove(good, "right", "good")
        good.expect(CONNACK, reason=0)
        faulty.expect(CONNACK, reason=0x87)


@rule("with auth.max_failures = 0 no login has to wait", (V5, ))
def test_off(daemon, tmp_path, version):
    broker = guarded(daemon, tmp_path, "--auth.max_failures=0")
    for _ in range(12):
        attempt(broker, version, "wrong", 0x86)
    attempt(broker, version, "right", 0)
