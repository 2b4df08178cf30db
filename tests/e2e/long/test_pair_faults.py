"""Faults while two machines become a pair, which must leave all files as they were, and after."""

import subprocess
import time

import pytest

from support.machine import TIMEOUT_S
from support.netns import VIP
from support.pairing import DATA, creating, expect_files, files_of, interrupt, pair_up
from support.upgrades import await_in_sync, leader
from support.wait import wait_until

CLIENT = ("mosquitto_pub", "-t", "hall/1", "-m", "kept", "-q", "1", "-r")


@pytest.fixture
def bare(machines):
    both = machines("a", "b")
    for machine in both:
        machine.install()
        machine.run("systemctl", "start", "tandemq")
    return both


def refusal(a, b, *options):
    """Returns the output of `join` while `create` waits; afterwards both machines are as before."""
    before = files_of(a, b)
    with creating(a) as (_, join):
        done = b.call("tandemqctl", *join, *options)
    assert done.returncode == 1, done.stdout
    expect_files(before, a, b)
    return done.stderr


def test_a_port_that_is_taken(bare):
    a, b = bare
    b.run("systemd-run", "--unit=other", "systemd-socket-activate", "--listen=8883", "cat")
    wait_until(lambda: b.call("ss", "-ltnH", "sport = :8883").stdout, "the other program")
    assert "another program is using port 8883" in refusal(a, b)


def test_data_that_the_pair_would_replace(bare):
    a, b = bare
    b.run(*CLIENT)
    assert "'pair join --discard' deletes them" in refusal(a, b)
    pair_up(a, b, "--discard")


def test_wrong_codes_do_not_end_it(bare):
    a, b = bare
    with creating(a) as (create, join):
        for _ in range(5):
            assert b.call("tandemqctl", *join[:-1], "0" * 15).returncode == 1
        b.run("tandemqctl", *join)
        assert create.wait(TIMEOUT_S) == 0
        late = b.call("tandemqctl", *join)
    assert late.returncode == 1 and "a node of a pair already" in late.stderr


@pytest.mark.parametrize("where", [0, 1])
@pytest.mark.parametrize("signal", ["INT", "HUP"])
def test_an_interruption_at_each_step(bare, where, signal):
    """Ctrl-C, or a closed terminal, on either machine, ever later until the pair is there."""
    a, b = bare
    before = files_of(a, b)
    interrupted = 0
    for tenths in range(1, 100, 5):
        with creating(a) as (create, join):
            joining = subprocess.Popen([*b.words(), "tandemqctl", *join], stdout=subprocess.PIPE,
                                       stderr=subprocess.STDOUT, text=True)
            time.sleep(tenths / 10)  # The step at which it comes is what is tried.
            interrupt(bare[where], signal)
            said = [joining.communicate(timeout=TIMEOUT_S)[0]]
            if joining.returncode != 0:
                interrupt(a)  # It would wait for the next try.
            said.append(create.communicate(timeout=TIMEOUT_S)[0])
        if (joining.returncode, create.returncode) == (0, 0):
            break
        interrupted += 1
        assert create.returncode == joining.returncode == 1, said
        for machine in bare:
            machine.run("tandemqctl", "wait", "--role=primary")
        a.run("rm", "-f", f"{DATA}/pairing")  # Describes the log, which only this node keeps.
        expect_files(before, a, b)
    assert interrupted > 2


def test_the_cable_of_an_idle_new_pair_is_pulled(bare):
    """The link shares the clients' cable, and the second path keeps the standby informed."""
    a, b = bare
    pair_up(a, b)
    await_in_sync(a, b)
    assert leader(a, b) is a
    assert "second_path" in a.run("tandemqctl", "--json", "status")
    wait_until(lambda: a.call("tandemqctl", "health").returncode == 0, "a ready standby", a.text)
    a.network.unplug("a", "clients")
    b.run("tandemqctl", "wait", "--role=serving")
    assert VIP in b.run("ip", "address")
    a.network.plug("a", "clients")
    await_in_sync(a, b)
    assert leader(a, b) is b
