"""Many devices with passwords: one that has an old one, a failover, a cold start. The broker hashes
at a low priority, so only the test that is about slow hashes uses Argon2id."""

import json

import pytest

from support.ctl import ctl_of
from support.fleet import WRONG, Fleet, password_file
from support.scale import scaled
from support.wait import wait_until

LIMIT_S = 200


def names(count):
    return [f"device-{i}" for i in range(count)]


def logins_of(directory, users, kind="scram"):
    """Returns the options of a daemon that lets in these users only."""
    path = password_file(directory / "passwords", users, kind=kind)
    return f"--auth.password_file={path}", "--auth.anonymous=false"


def play_until(fleet, condition, what):
    wait_until(lambda: fleet.play(0.1) or condition(), what)


def test_one_device_with_an_old_password_keeps_out_no_other_one_behind_its_address(
        daemon, tmp_path):
    broker = daemon(*logins_of(tmp_path, ["faulty", *names(20)]))
    with Fleet([broker.port], [], retry_s=0.05, wrong=["faulty"]) as faulty:
        play_until(faulty, lambda: "repeated_failure" in broker.ask("status")["logins"],
                   "a repeated login")
        faulty.play(1)
        with Fleet([broker.port], names(20)) as good:
            assert good.run(LIMIT_S), broker.text()
            assert not good.refusals
        faulty.play(1)
    status = broker.ask("status")
    assert status["logins_throttled"] == 0
    assert status["logins"]["repeated_failure"]["client"] == "faulty"
    broker.await_text("client 'faulty' from 127.0.0.1")


def test_guesses_wait_and_right_passwords_do_not(daemon, tmp_path):
    """One guess after the other over many users, and a client that nobody knows beside it."""
    broker = daemon(*logins_of(tmp_path, names(30)))
    with Fleet([broker.port], [], retry_s=0.01, timeout_s=60, wrong=names(7)) as guesser:
        play_until(guesser, lambda: broker.ask("status")["logins"]["checked"] >= 7, "seven guesses")
        with Fleet([broker.port], names(30)[20:]) as good:
            assert good.run(LIMIT_S) and not good.refusals


def test_the_standby_knows_the_passwords_that_the_primary_has_verified(pair, tmp_path):
    nodes = pair(*logins_of(tmp_path, ["faulty", *names(40)]), mode="received")
    nodes.await_sync()
    ports = [node.port for node in nodes.nodes]
    with Fleet(ports, names(40), retry_s=0.2, wrong=["faulty"]) as fleet:
        assert fleet.run(LIMIT_S), nodes.text()
        with nodes.connected(user="device-0", password="right") as client:
            client.publish("t", b"x", qos=1, retain=True)  # It follows what was verified.
        nodes.kill()
        play_until(fleet, lambda: fleet.count_in() == 0, "all devices to notice")
        nodes.promote(nodes.standby)
        assert fleet.run(LIMIT_S), nodes.text()
        assert fleet.refusals[WRONG] == 0
    logins = nodes.primary.status()["logins"]
    assert logins["cached"] >= 40 and logins["checked"] <= 1, logins


@pytest.mark.scaled
def test_impatient_devices_get_in_after_a_cold_start(daemon, tmp_path):
    """They wait for a fraction of the time that all hashes take."""
    devices = names(scaled(16, 80))
    broker = daemon(*logins_of(tmp_path, devices, "argon2id"))
    with Fleet([broker.port], devices, retry_s=0.1, timeout_s=scaled(0.1, 0.3)) as fleet:
        assert fleet.run(LIMIT_S), broker.text()
        assert fleet.refusals[WRONG] == 0


def test_doctor_warns_of_a_long_cold_start_until_passwords_are_generated(daemon, tmp_path):
    broker = daemon(*logins_of(tmp_path, names(8000), "argon2id"), "--memory.max_bytes=128M")
    ctl = ctl_of(broker)

    def finding():
        rows = map(json.loads, ctl.run("--json", "doctor").stdout.splitlines())
        return next(row for row in rows if row["check"] == "passwords")

    assert broker.ask("status")["logins"]["cold_start"] == {
        "users": 8000, "argon2_kib": 8000 * 19456 * 2, "pbkdf2_iterations": 0, "threads": 1}
    assert finding()["state"] == "warning"
    ctl.text("passwd", "generate", "--replace", input="\n".join(names(8000)).encode())
    assert finding()["state"] == "ok"
