"""The pair says whether clients would be served if the primary died now. Each test breaks
something, reads the verdict, and then cuts the primary's power to see whether it was right."""

import time

import pytest

from support.ctl import ctl_of
from support.netns import VIP
from support.pair import role_of


def problems(node):
    return {row["kind"]: row["text"] for row in node.ask_rows("problems")
            if "kind" in row and not row.get("over")}


FAULTS = {
    "keepalived is stopped": (lambda pair: pair.keepalived["b"].stop(), "keepalived does not run"),
    "keepalived is killed": (lambda pair: pair.keepalived["b"].kill(), "keepalived does not run"),
    "the cable is pulled": (lambda pair: pair.network.unplug("b", "clients"), "no carrier"),
    "the interface is down": (lambda pair: pair.network.ip("b", "link set clients down"),
                              "no carrier"),
    "the gateway is silent": (lambda pair: pair.network.cut("b", "client", network="clients"),
                              "no failover.gateway responds"),
}


@pytest.mark.parametrize("fault", FAULTS)
def test_a_standby_that_would_serve_no_clients_is_reported(net_pair, fault):
    cause, reason = FAULTS[fault]
    pair = net_pair(policy="gateway" if "gateway" in fault else "heartbeat")
    a, b = pair.nodes
    cause(pair)
    began = time.monotonic()
    pair.until(lambda: reason in problems(a).get("no_takeover", ""), "the verdict")
    print(f"{fault}: reported after {time.monotonic() - began:.1f} s")
    assert "b cannot take over now" in " ".join(ctl_of(a).text("status").split())
    assert not b.ask("health")["ready"] and a.ask("health")["ready"]
    assert not b.status()["failover"]["serves_if_peer_dies"]
    pair.lose_host(a)
    pair.until(lambda: role_of(b) in ("solo", "reconciling"), "b to decide")
    assert not pair.serves(VIP)


def test_the_verdict_recovers_with_keepalived(net_pair):
    pair = net_pair(policy="heartbeat")
    a, b = pair.nodes
    pair.keepalived["b"].stop()
    pair.until(lambda: "no_takeover" in problems(a), "the verdict")
    pair.keepalived["b"].start()
    pair.until(lambda: "no_takeover" not in problems(a), "the end of the problem")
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
    assert not pair.serves(VIP)
    pair.keepalived["a"].start()
    pair.until(lambda: a.ask("health")["ready"], "a to serve")
    pair.await_served()


def test_a_cloud_needs_no_keepalived_and_a_take_that_fails_is_reported(pair, tmp_path):
    command, fixed = tmp_path / "move", tmp_path / "fixed"
    command.write_text(f"#!/bin/sh\ntest -e {fixed}\n")
    command.chmod(0o755)
    one = pair(f"--vip.address={VIP}/24", f"--vip.command={command}",
               own=lambda name: (f"--vip.role_file={tmp_path / name}.role",))
    one.await_sync()
    one.until(lambda: "vip.command take" in problems(one.primary).get("unreachable", ""), "it")
    fixed.touch()
    one.until(lambda: one.primary.ask("health")["ready"], "the repeated take")
    assert one.standby.ask("health")["ready"]
