"""docs/guides/cloud.md for a floating address, typed as written on booted machines. The packaged
script for AWS runs in the sandbox of the service, and calls a fake API."""

from support.etcd import Etcd
from support.fake_clouds import Aws
from support.guides import await_good, creating_by_guide, pair_up_by_guide
from support.machine import TIMEOUT_S
from support.netns import GATEWAY
from support.pairing import ONE_PAIR_AT_A_TIME, SETTINGS, creating
from support.wait import wait_until

pytestmark = ONE_PAIR_AT_A_TIME
FLOATING = "198.51.100.10"
GUIDE = ("cloud", "--move-with")


def install(machine, cloud):
    machine.write("/etc/systemd/system/tandemq.service.d/cloud.conf", "[Service]\n" + "".join(
        f"Environment={name}={value}\n" for name, value in cloud.environment(machine.host).items()))
    machine.install()


def expect_refusals(a, b, cloud):
    """The second attempt leaves a record at the witness, which the next one has to replace."""
    for machine in "ba":
        cloud.read_only = {machine}
        with creating_by_guide(a, *GUIDE) as (_, join):
            refused = b.call("tandemqctl", *join)
        assert refused.returncode == 1 and "UnauthorizedOperation" in refused.stderr, refused
        for node in (a, b):
            node.run("test", "!", "-e", f"{SETTINGS}/conf.d/50-pair.conf")
    cloud.read_only = set()


def test_a_floating_address_follows_the_primary(machines):
    a, b = machines("a", "b")
    etcd = Etcd(a.network)
    with a.network.inside("client"):
        cloud = Aws(FLOATING, GATEWAY)

    def await_address(machine):
        wait_until(lambda: cloud.holder == machine.host, f"{machine.host} to take it",
                   machine.text, TIMEOUT_S)

    with cloud:
        for machine in (a, b):
            install(machine, cloud)
        expect_refusals(a, b, cloud)
        assert etcd.records() and not cloud.moves
        assert f"serves on {FLOATING}:1883" in pair_up_by_guide(a, b, *GUIDE)
        assert cloud.moves == ["a"]
        await_good(a, b)
        for machine in (a, b):
            machine.run("tandemqctl", "doctor")
        assert "is for keepalived" in b.call("tandemqctl", "vip", "add", "198.51.100.20").stderr

        a.run("tandemqctl", "drill")
        await_address(a)
        await_good(a, b)
        for machine in (b, a):
            machine.run("tandemqctl", "pair", "set", "gateway", GATEWAY)
        await_address(b)
        cloud.holder = "a"  # Somebody has moved it by hand.
        await_address(b)
        await_good(a, b)

        b.power_off()
        await_address(a)
        [new] = machines("b")
        install(new, cloud)
        with creating(a, "add", "node") as (create, join):
            new.run("tandemqctl", *join)
            assert create.wait(TIMEOUT_S) == 0
        await_good(a, new)
        a.run("tandemqctl", "restart")
        await_address(new)
