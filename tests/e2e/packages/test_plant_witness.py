"""The built-in witness on a third booted machine, set up as docs/guides/witness.md says."""

import contextlib

from support.machine import TIMEOUT_S, Machine
from support.pairing import ONE_PAIR_AT_A_TIME, SETTINGS, creating, pair_up

pytestmark = ONE_PAIR_AT_A_TIME
OUTAGE_MAX_S = 1.0  # Allows for a busy host. With --outcomes, the actual gap is recorded.


def add_witness(node, far):
    added, joined = pair_up(node, far, invitation=("add", "witness"))
    assert "Both nodes use the witness" in added and "is now a witness" in joined


def test_a_primary_that_cannot_remove_its_dead_witness_leaves_the_new_machine_alone(plant):
    pair = plant(witness="etcd")
    primary, standby = pair.roles()
    pair.witness.kill()
    pair.until(lambda: not primary.status()["witness"]["available"], "the primary to miss etcd")
    with contextlib.closing(Machine(pair.network, "far")) as far:
        far.install()
        far.run("systemctl", "start", "tandemq")
        process = far.unit("MainPID")
        with creating(primary, "add", "witness") as (_, join):
            assert "on the standby first" in far.call("tandemqctl", *join).stderr
        assert far.unit("MainPID") == process
        add_witness(standby, far)
        pair.expect_recovery()


def test_two_commands_add_a_witness_and_one_removes_it(plant):
    pair = plant()
    with contextlib.closing(Machine(pair.network, "far")) as far:
        far.install()
        far.run("systemctl", "start", "tandemq")
        with creating(pair.roles()[0], "add", "witness") as (add, join):
            assert "The code is wrong" in far.call("tandemqctl", *join[:-1], "A" * 15).stderr
            pair.sensor.forget_outages()
            far.run("tandemqctl", *join)
            assert "Both nodes use the witness" in add.communicate(timeout=TIMEOUT_S)[0]
        primary, standby = pair.roles()
        pair.note(f"a gap of {pair.sensor.outage_s():.2f} s")
        assert pair.sensor.outage_s() < OUTAGE_MAX_S
        assert f"{primary} is the primary" in far.run("tandemqctl", "status")

        primary.power_off()
        pair.await_service(standby)
        primary.boot()
        pair.expect_recovery()
        primary, standby = pair.roles()

        # A reinstalled witness gets its key again, and no node restarts.
        far.run("sh", "-c", f"systemctl stop tandemq; rm -r /var/lib/tandemq/* {SETTINGS}/witness "
                            f"{SETTINGS}/conf.d/50-witness.conf; systemctl start tandemq")
        term = primary.status()["term"]
        add_witness(standby, far)
        assert pair.roles()[0].status()["term"] == term

        # At another address, it replaces the old one, which no longer responds.
        far.run("sed", "-i", "s/7404/7405/", f"{SETTINGS}/conf.d/50-witness.conf")
        far.run("systemctl", "restart", "tandemq")
        add_witness(standby, far)
        primary, standby = pair.roles()
        assert all(":7405/" in node.status()["witness"]["address"] for node in pair.nodes)

    standby.run("tandemqctl", "witness", "delete", "--both")
    pair.expect_recovery()
    assert not any("witness" in node.status() for node in pair.nodes)
