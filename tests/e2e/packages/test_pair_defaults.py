"""The settings that `pair create` chooses: the mode, the heartbeats and the listeners."""

import subprocess

import pytest

from support.machine import TIMEOUT_S
from support.netns import VIP, address
from support.pairing import DATA, ONE_PAIR_AT_A_TIME, SETTINGS, creating
from support.paths import SUPPORT
from support.plant import IPV6_PREFIX
from support.wait import wait_until

pytestmark = ONE_PAIR_AT_A_TIME


@pytest.mark.parametrize("slow_syncs, mode", [(10, "flushed"), (1000, "written")])
def test_only_a_disk_that_stays_slow_gets_written(machines, tmp_path, slow_syncs, mode):
    library = tmp_path / "slow.so"
    subprocess.run(["g++", "-shared", "-fPIC", "-o", library, SUPPORT / "slow_sync.cpp"], check=True)
    a, b = machines("a", "b")
    for node in (a, b):
        node.install()
    b.copy(library, "/root/slow.so")
    with creating(a) as (create, join):
        joined = b.run("env", "LD_PRELOAD=/root/slow.so", f"SLOW_SYNCS={slow_syncs}", "tandemqctl",
                       *join)
        created = create.communicate(timeout=TIMEOUT_S)[0]
    for node, output in ((a, created), (b, joined)):
        assert node.status()["replication"]["mode"] == mode
        assert ("The disk of b is slow" in output) == (mode == "written")
        assert "trial" not in node.run("ls", DATA)
    b.run("env", "SUDO_USER=anna", "tandemqctl", "publish", "hall/1", "on")
    wait_until(lambda: all("user=anna command=publish" in node.run("journalctl", "--unit=tandemq")
                           for node in (a, b)), "the audit lines", a.text)


def test_blocked_heartbeats_are_reported_and_do_no_harm(plant):
    pair = plant()
    with pair.same_primary() as (primary, _):
        for node in pair.nodes:
            with node.firewall("udp dport 7400 drop"):
                pair.await_problem(primary, "no_heartbeats", f"{node.address}:7400")
                pair.await_service(primary)
            pair.until(lambda: primary.health() == "good", "the end of the problem")
    primary, standby = pair.roles()
    with standby.firewall("udp dport 7400 drop"):
        pair.await_problem(primary, "no_heartbeats")
        primary.power_off()
        pair.await_service(standby)
        pair.expect_no_loss()


def test_a_node_starts_without_its_second_card_and_uses_it_when_it_returns(plant):
    pair = plant(cards=2)
    with pair.same_primary() as (primary, standby):
        second = address("replication", standby.host)
        pair.network.ip(standby.host, "address flush dev replication")
        standby.run("systemctl", "restart", "tandemq")
        pair.await_problem(primary, "no_heartbeats")
        pair.network.ip(standby.host, f"address add {second}/24 dev replication")
        pair.until(lambda: primary.health() == "good", "the heartbeats")
        assert f"{second}:7400" in standby.run("ss", "-ltn")


def test_a_listener_on_the_address_of_one_machine_is_refused(machines):
    [a] = machines("a")
    a.install()
    a.write(f"{SETTINGS}/conf.d/90-local.conf", f"listener = mqtt://{address('clients', 'a')}\n")
    refused = a.call("tandemqctl", "pair", "create", f"{VIP}/24")
    assert refused.returncode == 1 and "change its address to 0.0.0.0:1883" in refused.stderr


def test_an_ipv6_pair_gets_another_address_and_reports_missing_listeners(plant):
    pair = plant(ipv6=True)
    added = f"{IPV6_PREFIX}20"
    for node in reversed(pair.roles()):
        assert "already" in node.call("tandemqctl", "vip", "add", f"{IPV6_PREFIX}4").stderr
        assert "of this family" in node.call("tandemqctl", "vip", "add", VIP).stderr
        node.run("tandemqctl", "vip", "add", added)
    primary, standby = pair.roles()
    with pair.connected(added) as client:
        client.publish("hall/1", b"on", qos=1)
    standby.run("curl", "--fail", "--cacert", f"{SETTINGS}/pair/ca.crt",
                f"https://[{pair.vip}]:9883/health/ready")
    route = primary.run("ip", "route", "get", f"{IPV6_PREFIX}3").split()
    assert not {pair.vip, added} & {*route}, "its own connections would use a virtual address"
    assert primary.call("tandemqctl", "doctor").returncode == 0

    for node in (standby, primary):
        node.run("sed", "-i", r"/^listener.*\[::\]/d", f"{SETTINGS}/conf.d/50-pair.conf")
        node.run("systemctl", "restart", "tandemq")
        pair.until(lambda: any("no listener accepts" in row["finding"]
                               for peer in pair.nodes for row in peer.problems()), "the problem")
    pair.until(lambda: all("cannot reach" in node.call("tandemqctl", "status").stdout
                           for node in pair.nodes), "both nodes to report it")


def test_an_ipv6_pair_starts_before_it_has_its_addresses(plant):
    pair = plant(ipv6=True)
    pair.cut_power()
    for node in pair.nodes:
        pair.network.ip(node.host, "address flush dev clients scope global")
        node.boot_without_network()
    for number, node in enumerate(pair.nodes, 1):
        node.connect()
        pair.network.ip(node.host, f"address add {IPV6_PREFIX}{number}/64 dev clients")
    pair.expect_recovery()
    assert [node.unit("NRestarts") for node in pair.nodes] == [["0"]] * 2
