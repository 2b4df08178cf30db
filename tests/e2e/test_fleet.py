"""Many devices with passwords: one that has an old one, a failover, a cold start."""

from support.ctl import Ctl
from support.fleet import WRONG, Fleet, password_file
from support.pair import Pair

LIMIT_S = 20


def names(count):
    return [f"device-{i}" for i in range(count)]


def test_one_device_with_an_old_password_keeps_out_no_other_one_behind_its_address(
        daemon, tmp_path):
    path = password_file(tmp_path / "passwords", ["faulty", *names(20)])
    one = daemon(f"--auth.password_file={path}", "--auth.anonymous=false")
    with Fleet([one.port], [], retry_s=0.05, wrong=["faulty"]) as faulty:
        faulty.play(1)
        with Fleet([one.port], names(20)) as good:
            good.restart_clock()
            assert good.run(LIMIT_S), one.text()
            assert not good.refusals
        faulty.play(1)
    status = Ctl(one.folder / "admin.sock").record("status")
    assert status["logins_paused"] == 0
    assert status["logins"]["wrong_again"]["client"] == "faulty"
    one.await_text("client 'faulty' from 127.0.0.1")


def test_guesses_wait_and_right_passwords_do_not(daemon, tmp_path):
    """One guess after the other over many users, and a client that nobody knows beside it."""
    path = password_file(tmp_path / "passwords", names(30))
    one = daemon(f"--auth.password_file={path}", "--auth.anonymous=false")
    with Fleet([one.port], [], retry_s=0.01, patience_s=60, wrong=names(7)) as guesser:
        guesser.play(1)
        with Fleet([one.port], names(30)[20:]) as good:
            assert good.run(LIMIT_S) and not good.refusals


def test_the_standby_knows_the_passwords_that_the_primary_has_verified(tmp_path):
    path = password_file(tmp_path / "passwords", ["faulty", *names(40)])
    pair = Pair(tmp_path, f"--auth.password_file={path}", mode="received")
    try:
        pair.await_sync()
        ports = [node.port for node in pair.nodes]
        with Fleet(ports, names(40), retry_s=0.2, wrong=["faulty"]) as fleet:
            assert fleet.run(LIMIT_S), pair.text()
            with pair.connected() as client:  # Its message follows what was verified.
                client.publish("t", qos=1)
            pair.kill()
            fleet.play(0.1)
            assert fleet.count_in() == 0
            pair.promote(pair.standby)
            assert fleet.run(LIMIT_S), pair.text()
            assert fleet.refusals[WRONG] == 0
        logins = pair.primary.status()["logins"]
        assert logins["remembered"] >= 40 and logins["checked"] <= 1, logins
    finally:
        pair.stop()
        pair.remove()


def test_impatient_devices_get_in_after_a_cold_start(daemon, tmp_path):
    """They wait for a tenth of the time that all hashes take."""
    path = password_file(tmp_path / "passwords", names(80))
    one = daemon(f"--auth.password_file={path}", "--auth.anonymous=false")
    with Fleet([one.port], names(80), retry_s=0.1, patience_s=0.3) as fleet:
        assert fleet.run(LIMIT_S), one.text()
        assert fleet.refusals[WRONG] == 0
