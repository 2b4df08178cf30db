"""Machines with Debian 12 and 13: one package for both, in one pair, and a store that moves between
them. So the operating system is upgraded one machine at a time."""

import subprocess

from support import wire
from support.client import Client
from support.machine import TIMEOUT_S
from support.netns import VIP
from support.pairing import USER, add_user, creating, pair_up, serves
from support.wait import wait_until

DATA = "/var/lib/tandemq"


def publish(network, text):
    with network.inside("client"), Client(1883, host=VIP) as client:
        client.connect(**USER)
        client.publish("hall/3", text, qos=1)


def visit(network, *topics):
    """Connects a meter that is otherwise away. It subscribes, or takes the queued message."""
    with network.inside("client"), Client(1883, wire.V311, VIP) as client:
        client.connect("meter", clean=False, **USER)
        return client.subscribe(*topics) if topics else client.take().payload


def await_service(network, node):
    with network.inside("client"):
        wait_until(lambda: serves(VIP), f"{node.host} to serve", node.text)


def test_the_machines_of_a_pair_are_upgraded_one_after_the_other(machines):
    old, gone = machines("a", "b")
    for machine in (old, gone):
        machine.install()
    add_user(old)
    pair_up(old, gone)
    network = old.network
    visit(network, ("hall/#", 1))
    publish(network, b"written on Debian 12")

    gone.power_off()
    [new] = machines("b", suite="trixie")
    new.install()
    with creating(old, "add", "node") as (create, join):
        new.run("tandemqctl", *join)
        assert create.wait(TIMEOUT_S) == 0
    old.run("tandemqctl", "wait", "--in-sync", "--timeout=50s")
    old.power_off()
    await_service(network, new)
    assert visit(network) == b"written on Debian 12"
    publish(network, b"written on Debian 13")

    old.boot()
    new.run("tandemqctl", "wait", "--in-sync", "--timeout=50s")
    new.power_off()
    await_service(network, old)
    assert visit(network) == b"written on Debian 13"


def test_a_store_moves_between_releases(machines):
    both = machines("a") + machines("b", suite="trixie")
    for machine in both:
        machine.install()
    for number, (source, target) in enumerate((both, both[::-1], both)):
        source.run("mosquitto_pub", "-q", "1", "-r", "-t", f"hall/{number}", "-m", source.host)
        for machine in both:
            machine.run("systemctl", "stop", "tandemq")
        target.run("find", DATA, "-mindepth", "1", "-delete")
        subprocess.run(["cp", "-r", f"{source.root()}{DATA}", f"{target.root()}/var/lib"],
                       check=True)
        target.run("chown", "-R", "tandemq:tandemq", DATA)
        target.run("systemctl", "start", "tandemq")
        kept = target.run("mosquitto_sub", "-t", "hall/#", "-C", str(number + 1), "-W", "60", "-v")
        assert kept.splitlines() == ["hall/0 a", "hall/1 b", "hall/2 a"][:number + 1], target.text()
