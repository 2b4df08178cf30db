"""The pair says whether clients would be served if the primary died now. Each test breaks
something, reads the verdict, and then cuts the primary's power to see whether it was right."""

import pytest

from support.ctl import ctl_of
from support.daemon import stop_and_remove
from support.net_failover import serving_pair
from support.netns import VIP
from support.pair import role_of
from support.verdicts import (allow_pings, drop_pings, problems, reconfigured,
                              seeing_keepalived_conf, trial, verdict)


# long/test_verdict_table.py runs all cases.
@pytest.mark.parametrize("name", ["keepalived is frozen", "keepalived has another VIP",
                                  "the interface is renamed", "keepalived is reloaded"])
def test_the_verdict_is_right(network, name):
    trial(network, name)


def test_a_primary_outlives_its_standby_while_the_gateway_ignores_pings(net_pair):
    pair = net_pair("--heartbeat.timeout_ms=2000", "--replication.timeout_ms=4000",
                    policy="gateway")
    drop_pings(pair)
    # The node that notices later may take over first.
    pair.until(lambda: all(view["may_switch"] and "no failover.gateway" in view.get("reason", "")
                           for view in map(verdict, pair.nodes)), "both nodes to miss the gateway")
    a, b = pair.find_primary(), pair.standby
    restarts = a.says("restarts with its new role")
    pair.lose_host(b)
    pair.until(lambda: role_of(a) in ("solo", "reconciling"), "a to decide")
    allow_pings(pair)
    with pair.connect() as client:
        client.publish("hall/1", b"alone", qos=1)
    assert a.says("restarts with its new role") == restarts


def test_different_router_ids_are_reported(network):
    pair = serving_pair(network, wrapper=seeing_keepalived_conf(network))
    try:
        reconfigured("router_id 10", "router_id 11")(pair)
        pair.until(lambda: "virtual_router_id" in pair.primary.ctl("doctor").stdout, "the warning")
    finally:
        stop_and_remove([pair])


def test_the_verdict_recovers_with_keepalived(net_pair):
    pair = net_pair(policy="heartbeat")
    a, b = pair.nodes
    pair.keepalived["b"].stop()
    pair.until(lambda: "standby_not_ready" in problems(a), "the verdict")
    pair.keepalived["b"].start()
    pair.until(lambda: "standby_not_ready" not in problems(a), "the end of the problem")
    assert b.ask("health")["ready"]
    pair.lose_host(a)
    pair.await_served()


def test_a_primary_without_its_address_is_not_serving(net_pair):
    pair = net_pair(policy="heartbeat")
    a = pair.primary
    for name in "ba":  # The other way round b would take the lead.
        pair.keepalived[name].stop()
    pair.until(lambda: "unreachable" in problems(a), "the verdict")
    assert not a.ask("health")["ready"] and "serves no clients" in ctl_of(a).text("status")
    assert a.ask("health")["primary"], "a keepalived that tracks this would never add the address"
    pair.until(lambda: "unreachable" in pair.standby.status()["failover"], "b to know it")
    assert not pair.serves(VIP)
    pair.keepalived["a"].start()
    pair.until(lambda: a.ask("health")["ready"], "a to serve")
    pair.await_served()


def test_a_cloud_needs_no_keepalived_and_a_take_that_fails_is_reported(pair, tmp_path):
    command, fixed = tmp_path / "move", tmp_path / "fixed"
    command.write_text(f"#!/bin/sh\ntest -e {fixed}\n")
    command.chmod(0o755)
    cluster = pair(f"--vip.address={VIP}/24", f"--vip.command={command}",
                   own=lambda name: (f"--vip.role_file={tmp_path / name}.role",))
    cluster.await_sync()
    cluster.until(lambda: "vip.command take" in problems(cluster.primary).get("unreachable", ""),
                  "it")
    fixed.touch()
    cluster.until(lambda: cluster.primary.ask("health")["ready"], "the repeated take")
    assert cluster.standby.ask("health")["ready"]
