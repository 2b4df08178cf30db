"""Failover with a second path between the nodes, and with gateways: on hosts whose networks are
cut one by one. tests/bench/takeover.py and failovers.py measure how long it takes."""

import pytest

from support.net_failover import fail_over
from support.pair import role_of
from support.scale import scaled

ROUNDS = scaled(2, 5)
HEARTBEAT_MS = 3_000


def outdated(node):
    status = node.ask("status")
    return bool(status) and status["replication"].get("outdated", False)


def silence_ms(node):
    """For how long it has heard nothing on the second path."""
    return node.status()["failover"]["second_path"]["seen_ms_ago"]


@pytest.mark.parametrize("policy", ["heartbeat", "gateway"])
def test_without_the_replication_path_the_primary_goes_on_and_the_standby_knows(net_pair, policy):
    pair = net_pair(f"--heartbeat.timeout_ms={HEARTBEAT_MS}",
                    f"--replication.timeout_ms={2 * HEARTBEAT_MS}", policy=policy, second_path=True)
    a, b = pair.nodes
    pair.cut()
    pair.until(lambda: role_of(a) == "solo", "the primary to go on alone")
    assert outdated(b)  # The primary has told it on the second path.
    assert not b.says("-> claiming")
    with pair.connect("writer") as client:
        client.publish("hall/1", b"alone", qos=1, retain=True)
    a.kill()
    # It would have taken over long ago.
    pair.until(lambda: silence_ms(b) > HEARTBEAT_MS + 1_000, "the standby to hear nothing")
    assert not b.leads() and not b.says("-> claiming")
    refusal = b.ctl("promote")
    assert refusal.returncode == 1 and "acknowledged messages may be missing" in refusal.stderr
    a.launch()
    pair.until(a.leads, "the one that was alone to lead again")
    pair.heal()
    pair.await_equal()


def test_a_standby_that_still_hears_its_primary_does_not_take_over(net_pair):
    """Not even within the time in which it would have to."""
    pair = net_pair(f"--heartbeat.timeout_ms={HEARTBEAT_MS}", "--replication.timeout_ms=60000",
                    policy="heartbeat", second_path=True)
    a, b = pair.nodes
    pair.cut()
    pair.until(lambda: b.status()["peer"]["seen_ms_ago"] > HEARTBEAT_MS + 1_000,
               "the link to be silent")
    assert a.leads() and not b.leads() and not b.says("-> claiming")
    pair.heal()
    pair.await_equal()
    assert pair.primary is a


def test_by_gateway_the_side_that_is_cut_off_steps_aside_and_the_other_one_leads(net_pair):
    pair = net_pair(policy="gateway")
    a, b = pair.nodes
    with pair.connect("writer") as client:
        client.publish("hall/1", b"before", qos=1, retain=True)
    pair.until(lambda: b.status()["failover"]["serves_if_peer_dies"], "a ready standby")
    pair.network.unplug("a")
    pair.until(b.leads, "b to take over")
    pair.until(lambda: not a.leads(), "a to step aside")
    assert a.says("-> demoting (isolated)")
    assert not a.says("-> handover")  # The link has failed with the carrier.
    pair.until(lambda: (a.run_directory / "role").read_text() == "0\n", "a to give the address up")
    with pair.connect("reader") as client:
        client.subscribe(("hall/1", 1))
        assert client.take().payload == b"before"
    with pair.connect("writer") as client:
        client.publish("hall/1", b"after", qos=1, retain=True)
    pair.network.plug("a")
    pair.call_primary(b)
    pair.await_equal()
    assert not a.ctl("diverged", "list").stdout
    pair.await_vip(b)


def test_by_gateway_a_standby_that_is_cut_off_does_not_lead(net_pair):
    pair = net_pair(policy="gateway")
    a, b = pair.nodes
    pair.network.unplug("b")
    pair.until(lambda: role_of(a) == "solo", "the primary to go on alone")
    pair.until(lambda: role_of(b) == "reconciling", "the standby to give up")
    assert not b.says("-> promoting")
    pair.network.plug("b")
    pair.await_equal()
    assert pair.primary is a and a.leads()


def test_by_gateway_a_pair_without_any_network_has_its_primary_again_afterwards(net_pair):
    pair = net_pair(policy="gateway")
    a, b = pair.nodes
    for name in "ab":
        pair.network.unplug(name)
    pair.until(lambda: not a.leads(), "a to step aside")
    pair.until(lambda: role_of(b) == "reconciling", "the standby to give up")
    assert not b.leads()
    for name in "ab":
        pair.network.plug(name)
    pair.find_primary()
    pair.await_equal()


@pytest.mark.scaled
def test_by_gateway_the_address_follows_when_a_host_is_lost(net_pair):
    pair = net_pair(policy="gateway")
    for number in range(ROUNDS):
        lost = pair.primary
        fail_over(pair, pair.lose_host, b"%d" % number)
        pair.return_host(lost)
        pair.await_sync()


@pytest.mark.scaled
def test_by_gateway_a_process_that_dies_is_replaced_as_fast(net_pair):
    pair = net_pair(policy="gateway")
    for number in range(ROUNDS):
        lost = pair.primary
        fail_over(pair, lambda node: node.kill(), b"%d" % number)
        lost.launch()
        pair.await_sync()
