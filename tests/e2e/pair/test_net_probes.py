"""The nodes look at each other as clients do, and report what would keep clients away."""

import time

import pytest

from support.ctl import ctl_of
from support.netns import MQTT_PORT, VIP, address, mac
from support.verdicts import problems, verdict

pytestmark = pytest.mark.once

VIP6 = "2001:db8::10"
QUIET_S = 12  # Longer than either check takes to raise its problem.


def await_ports(pair, state):
    pair.until(lambda: all(node.status()["failover"].get("client_ports") == state
                           for node in pair.nodes), f"the client ports to be {state}")


def is_good(node):
    return "health: good" in " ".join(ctl_of(node).text("status").split())


def await_problem(pair, kind, text):
    pair.until(lambda: all(text in problems(node).get(kind, "") for node in pair.nodes), text)
    assert not any(map(is_good, pair.nodes))


def expect_no_alarm(pair):
    end = time.monotonic() + QUIET_S
    pair.until(lambda: time.monotonic() > end, "enough rounds of probes")
    kinds = {row.get("kind") for row in pair.primary.ask_rows("problems")}
    assert not kinds & {"port_blocked", "vip_conflict"}, pair.text()


@pytest.fixture
def dual_stack_pair(network, net_pair):
    for number, host in enumerate("ab", 1):
        network.ip(host, f"addr add 2001:db8::{number}/64 dev clients nodad")
    network.ip("a", f"addr add {VIP6}/64 dev clients nodad")
    return net_pair(f"--vip.address={VIP} {VIP6}", f"--listener=mqtt://[::]:{MQTT_PORT}")


@pytest.mark.parametrize("host, action", [
    ("a", "reject"), ("a", f"ip daddr {VIP} drop"), ("b", "reject"), ("b", "reject with tcp reset")])
def test_a_blocked_port_is_reported_and_changes_no_role(net_pair, host, action):
    pair = net_pair(policy="heartbeat")
    await_ports(pair, "open")
    term = pair.primary.status()["term"]
    pair.network.firewall(host, f"tcp dport {MQTT_PORT} {action}")
    await_problem(pair, "port_blocked", f"of node {host}")
    assert f"port {MQTT_PORT}" in problems(pair.primary)["port_blocked"]
    assert verdict(pair.primary)["may_switch"] == (host == "a")
    assert all(node.ask("health")["ready"] for node in pair.nodes)
    pair.network.firewall(host, "")
    pair.until(lambda: all(map(is_good, pair.nodes)), "the end of the problem")
    assert pair.primary.status()["term"] == term


def test_a_port_that_is_blocked_on_both_nodes_prevents_no_switchover(net_pair):
    pair = net_pair(policy="heartbeat")
    for host in "ab":
        pair.network.firewall(host, f"tcp dport {MQTT_PORT} drop")
    pair.until(lambda: "both nodes" in verdict(pair.primary).get("remedy", ""), "both reports")
    assert pair.primary.ctl("switchover").returncode == 0


@pytest.mark.parametrize("asked", ["primary", "standby", None])
def test_a_blocked_standby_needs_force_but_takes_over_by_itself(net_pair, asked):
    pair = net_pair(policy="heartbeat")
    pair.network.firewall("b", f"tcp dport {MQTT_PORT} drop")
    await_ports(pair, "blocked")
    for node, command in zip(pair.nodes * 2, ("switchover", "switchover", "drill")):
        refused = node.ctl(command)
        assert refused.returncode != 0 and "--force" in refused.stderr
    if asked:
        assert getattr(pair, asked).ctl("switchover", "--force").returncode == 0
    else:
        pair.primary.kill()
    pair.await_takeover()


def test_a_port_that_is_blocked_only_for_ipv6_is_reported(dual_stack_pair):
    await_ports(dual_stack_pair, "open")
    dual_stack_pair.network.firewall("b", f"meta nfproto ipv6 tcp dport {MQTT_PORT} drop")
    await_problem(dual_stack_pair, "port_blocked", f"port {MQTT_PORT} (2001:db8::2) of node b")


def test_probes_are_no_clients_and_changes_of_role_raise_no_alarm(net_pair):
    pair = net_pair(policy="heartbeat")
    await_ports(pair, "open")
    pair.switch_over(pair.primary)
    pair.await_sync()
    pair.kill()
    pair.launch()
    pair.await_sync()
    await_ports(pair, "open")

    def accepted():
        lines = pair.network.run(pair.primary.name, ["grep", "^Tcp:", "/proc/net/snmp"])
        return dict(zip(*map(str.split, lines.splitlines())))["PassiveOpens"]

    before = accepted()
    expect_no_alarm(pair)
    assert accepted() == before
    with pytest.raises(ConnectionRefusedError):
        pair.client(address("clients", pair.standby.name))


def test_a_standby_that_cannot_probe_does_not_blame_the_primary(net_pair):
    pair = net_pair()
    await_ports(pair, "open")
    pair.network.unplug("b", "clients")
    expect_no_alarm(pair)


@pytest.mark.parametrize("vip", [f"{VIP}/24", f"{VIP6}/64 nodad"])
def test_another_host_with_the_virtual_address_is_named(dual_stack_pair, vip):
    pair = dual_stack_pair
    pair.network.ip("far", f"addr add {vip} dev clients")
    await_problem(pair, "vip_conflict", mac("clients", "far"))
    assert list(problems(pair.primary)) == ["vip_conflict"] and pair.primary.leads()
    pair.network.ip("far", "addr flush dev clients")
    pair.until(lambda: all(map(is_good, pair.nodes)), "the end of the problem")


def test_different_replication_modes_are_a_problem(pair):
    nodes = pair(mode="written")
    b = nodes.standby
    b.options = [option.replace("mode=written", "mode=flushed") for option in b.options]
    b.restart()
    await_problem(nodes, "modes_differ", "is not 'written'")
