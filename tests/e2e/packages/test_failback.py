"""The guide for going home, typed as written on booted machines, while numbered messages of QoS 1
and 2 flow. With -s it prints the longest gap of each command."""

import asyncio
import json
import random

from support import wire
from support.crash_load import Load
from support.etcd import Etcd
from support.guides import Booted, commands_under
from support.machine import TIMEOUT_S
from support.netns import VIP, address
from support.pairing import ONE_PAIR_AT_A_TIME, SETTINGS, creating, pair_up
from support.upgrades import await_in_sync, leader
from support.wait import wait_until

pytestmark = ONE_PAIR_AT_A_TIME
FAR = address("clients", "far")
RATE = 200  # Messages a second.
CONNECT_S = 0.3  # A client gives up an address that does not respond.


class TwoSites(Booted):
    """Clients try one of `hosts` at each attempt."""

    def __init__(self, a, b):
        super().__init__(a, b)
        self.hosts = [VIP]
        self.rng = random.Random(1)

    @property
    def host(self):
        return self.rng.choice(self.hosts)


def status_of(machine):
    return json.loads(machine.call("tandemqctl", "--json", "status").stdout or "{}")


def lose_site(a, b, far):
    """Without traffic, because a follower lacks the last moments."""
    primary = leader(a, b)
    wait_until(lambda: status_of(far).get("lsn") == status_of(primary)["lsn"], "far to catch up",
               far.text)
    for node in (a, b):
        node.power_off()
    far.run("tandemqctl", "promote", "--force")


def bring_back(a, b, far):
    for machine in (a, b):
        machine.boot()
    for machine in (a, b, far):
        wait_until(lambda machine=machine: "Two sites have a primary"
                   in machine.call("tandemqctl", "health").stdout,
                   f"{machine.host} to report two sites", machine.text)
        assert machine.call("tandemqctl", "health").returncode == 1
        assert "the other site also has a primary" in machine.run("tandemqctl", "status")
        wait_until(lambda machine=machine: "two_primary_sites"
                   in machine.run("tandemqctl", "--json", "problems"),
                   f"a problem on {machine.host}", machine.text)


def check_follow_refusals(a):
    assert "Both sites have a primary" in a.call("tandemqctl", "site", "switchover").stderr
    assert "No site accepts" in a.call("tandemqctl", "site", "follow", f"{FAR}:1").stderr
    assert "Dry run" in a.run("tandemqctl", "site", "follow", FAR, "--dry-run")
    assert a.call("test", "-e", f"{SETTINGS}/conf.d/95-follower.conf").returncode == 1


def check_switchover_refusals(a):
    assert "Unchanged" in a.run("tandemqctl", "site", "follow", "far.example.com")
    a.run("systemctl", "stop", "tandemq-vip")
    assert "keepalived is not running" in a.call("tandemqctl", "site", "switchover").stderr
    a.run("systemctl", "start", "tandemq-vip")


async def go_home(load, far, title):
    sites = load.daemon
    a, b = sites.nodes.values()
    await load.rest()
    sites.hosts = [FAR]
    await asyncio.to_thread(lose_site, a, b, far)
    for peer in load.publishers + load.subscribers + load.watchers:
        peer.leave(politely=False)
    load.resting = False
    await asyncio.to_thread(bring_back, a, b, far)
    await asyncio.to_thread(check_follow_refusals, a)
    print(f"\n{title}")
    for name, command in commands_under("follower", "Fail back to the pair"):
        if command.endswith("switchover --dry-run"):
            await asyncio.to_thread(check_switchover_refusals, a)
            sites.hosts = [FAR, VIP]
        await load.serving()
        load.ledger.forget_gaps()
        await asyncio.to_thread({**sites.nodes, "far": far}[name].run, "sh", "-c", command)
        await load.serving()
        print(f"{load.ledger.gap_ns / 1e9:5.2f} s  {name}# {command}")
    sites.hosts = [VIP]
    await asyncio.to_thread(check_home, a, b, far)


def check_home(a, b, far):
    assert a.network.holders() == ["a"]
    assert [status_of(node)["role"] for node in (a, b, far)] == ["primary", "standby", "standby"]
    for machine in (a, b, far):
        wait_until(lambda machine=machine: machine.call("tandemqctl", "health").returncode == 0,
                   f"{machine.host} to be healthy", machine.text)
    assert far.run("tandemqctl", "--json", "diverged", "list") == ""
    assert all("Unchanged" in node.run("tandemqctl", "site", "switchover") for node in (a, b))


def add_witness(a, b, etcd):
    for node in (b, a):
        node.run("tandemqctl", "witness", "add", etcd.url)
    await_in_sync(a, b)


async def go_home_twice(a, b, far, etcd):
    load = Load(TwoSites(a, b), 1, RATE, CONNECT_S)
    await load.begin()
    await load.serving()
    assert status_of(a)["failover"]["policy"] == "gateway"
    await go_home(load, far, "With a gateway")
    await asyncio.to_thread(add_witness, a, b, etcd)
    await go_home(load, far, "With a witness")
    witness = status_of(a)["witness"]
    assert (witness["term"], witness["insync"]) == (status_of(a)["term"], ["a", "b"])
    await load.settle()  # It kills a, so the witness must let the pair go on.
    print(load.summary())


def test_the_pair_goes_home_twice_without_losing_a_message(machines):
    a, b, far = machines("a", "b", "far")
    for machine in (a, b, far):
        machine.install()
        machine.run("sh", "-c", f"echo {FAR} far.example.com >> /etc/hosts")
    far.run("systemctl", "start", "tandemq")
    pair_up(a, b)
    a.run("tandemqctl", "passwd", "set", wire.LOGIN[0], "--kind=scram", input=wire.LOGIN[1])
    with creating(a, "add", "follower") as (create, join):
        far.run("tandemqctl", *join)
        assert create.wait(TIMEOUT_S) == 0
    etcd = Etcd(a.network)
    with a.network.inside("client"):
        asyncio.run(go_home_twice(a, b, far, etcd))
