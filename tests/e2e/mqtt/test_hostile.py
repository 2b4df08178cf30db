"""Clients that mean harm (hostile.py), one kind at a time: nobody gets in, the limits hold, others
are served, and nothing stays behind. tests/bench/attacks.py measures memory and how long others
wait."""

import json
import pathlib
import subprocess
import sys

import pytest

from hostile import ATTACKS
from support import wire
from support.client import unique
from support.daemon import hang_up
from support.fortress import CONNECT_TIMEOUT_MS, RETAINED_MAX, Fortress
from support.scale import scaled
from support.wait import wait_until

HOSTILE = pathlib.Path(__file__).parents[1] / "hostile.py"


@pytest.mark.scaled
@pytest.mark.parametrize("attack", ATTACKS)
def test_the_broker_stands(daemon, tmp_path, attack):
    config = tmp_path / "tandemq.conf"
    config.write_text("limits.connect_timeout_ms = 30000\n")  # Until the good clients are in.
    fortress = Fortress(tmp_path, config)
    broker = daemon(*fortress.options)
    sender, receiver = broker.connected(wire.V311), broker.connected(wire.V311)
    receiver.subscribe(("good/1", 1))
    config.write_text(f"limits.connect_timeout_ms = {CONNECT_TIMEOUT_MS}\n")
    hang_up(broker, "users and rights were read again")

    def exchange():
        payload = unique("good")
        sender.publish("good/1", payload, qos=1)
        receiver.take(payload)

    command = [sys.executable, HOSTILE, attack, str(fortress.port_for(attack)), str(scaled(1, 5))]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as attacker:
        try:
            wait_until(lambda: exchange() or attacker.poll() is not None, "the end of the attack",
                       timeout_s=200)
            assert attacker.returncode == 0
            assert json.loads(attacker.stdout.read()).get("entered", 0) == 0
        finally:
            attacker.kill()
    wait_until(lambda: broker.ask("status")["connections"] == 2,
               "the attacker's connections to end",
               broker.text)
    exchange()
    wanted = (2, 2, 1, RETAINED_MAX if attack == "retained_flood" else 0)

    def counts():
        status = broker.ask("status")
        return (status["connections"], status["sessions"], status["subscriptions"],
                status["retained"]["count"])

    # The last connections of the attacker may have been waiting to be accepted.
    wait_until(lambda: counts() == wanted, f"the counts {wanted}", counts)
