"""Failover as an operator has it: two hosts, a virtual IP that keepalived moves, and clients that
know only that address. tests/bench/takeover.py measures how long it takes."""

import json
import os
import re
import signal

import pytest

from support import wire
from support.net_failover import fail_over
from support.netns import address
from support.pair import EARLY_TAKEOVER, as_shipped, long_timeouts
from support.paths import CTL
from support.scale import scaled

pytestmark = pytest.mark.also_without_net_threads

ROUNDS = scaled(2, 5)


@pytest.mark.scaled
def test_the_address_follows_when_a_process_dies(net_pair):
    pair = net_pair(policy="heartbeat", timing=long_timeouts)
    for number in range(ROUNDS):
        lost = pair.primary
        fail_over(pair, lambda node: node.kill(), b"%d" % number)
        lost.launch()
        pair.await_sync()


@pytest.mark.scaled
def test_the_address_follows_when_a_host_is_lost(net_pair):
    pair = net_pair(*EARLY_TAKEOVER, policy="heartbeat")
    for number in range(ROUNDS):
        lost = pair.primary
        fail_over(pair, pair.lose_host, b"%d" % number)
        pair.return_host(lost)
        pair.await_sync()


def test_a_primary_that_hangs_is_outbid_and_gives_the_address_up_when_it_wakes(net_pair):
    pair = net_pair(*EARLY_TAKEOVER, policy="heartbeat")
    hung = pair.primary
    fail_over(pair, lambda node: node.pause(), b"hung")
    # One advertisement that is late gives the address to the other node, whose role file still says
    # that it may hold it; but not for long.
    successor = pair.primary
    late = pair.keepalived[successor.name].vrrp_pid()
    os.kill(late, signal.SIGSTOP)
    pair.until(lambda: hung.name in pair.network.holders(), "the old primary to take the address")
    os.kill(late, signal.SIGCONT)
    pair.await_vip(successor)
    hung.go_on()
    pair.until(lambda: not hung.leads(), "the old primary to step down")
    pair.await_equal()
    pair.await_vip(successor)
    assert (hung.run_directory / "role").read_text() == "0\n"
    pair.until(lambda: (successor.run_directory / "claim").read_text() == "0\n",
               "the end of the claim")


def test_the_new_holder_announces_the_address_again_after_the_old_one_has_yielded(net_pair):
    """Clients believe the last gratuitous ARP. Without higher_prio_send_advert, keepalived 2.2.7
    left them with the dead node for a second after 32 of 80 late adverts."""
    pair = net_pair(policy="gateway", timing=as_shipped)
    for number in range(3):  # An advert may also cross the takeover by chance.
        lost, keepalived = pair.primary, pair.keepalived[pair.standby.name]
        before = len(keepalived.text())
        fail_over(pair, lambda node: node.kill(), b"%d" % number)
        pair.until(lambda: re.search("with lower priority.*\n.*gratuitous ARP",
                                     keepalived.text()[before:]),
                   "an announcement in response to the old holder's last advert")
        lost.launch()
        pair.await_sync()


def test_after_a_partition_the_newer_term_wins_and_nothing_is_thrown_away(net_pair):
    """`heartbeat` cannot guarantee a single leader while the nodes do not see each other."""
    pair = net_pair(policy="heartbeat")
    a, b = pair.nodes
    with pair.connected("stranger", address("clients", "a")) as client:
        pair.cut()
        # At once: a primary that has lost the virtual IP and has nothing unconfirmed steps down.
        client.send(wire.publish("hall/2", b"on the old side", 1, 1, retain=True))
        pair.until(b.leads, "b to lead too")
        assert client.expect(wire.PUBACK).reason < 0x80
    with pair.connected("local", address("clients", "b")) as client:  # Otherwise b would yield.
        assert client.publish("hall/3", b"on the new side", 1, retain=True).reason < 0x80
    pair.heal()
    pair.until(lambda: not a.leads(), "the older term to end")
    pair.find_primary()
    assert pair.primary is b
    pair.await_equal()
    tails = a.ctl("diverged", "list").stdout
    assert tails, "what the old side had acknowledged is gone"
    pair.await_vip(b)


def test_a_drill_measures_the_virtual_address(net_pair):
    pair = net_pair()
    leader = pair.primary
    words = [CTL, f"--socket={leader.directory / 'admin.sock'}", "--json", "drill"]
    shown = pair.network.run(leader.name, words)  # It must not fail.
    rows = {(row["step"], row["item"]): row["value"] for row in map(json.loads, shown.splitlines())}
    there, back = (rows[step, "time without service, ms"] for step in ("switchover", "switchback"))
    assert there > 0 and back > 0
    assert rows["result", "RTO, ms"] == max(there, back)
    assert leader.leads()
    pair.await_vip(leader)
