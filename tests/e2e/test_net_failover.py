"""Failover as an operator has it: two hosts, a virtual IP that keepalived moves, and clients that know
that address only. Times are from the fault to the first CONNACK through it."""

import json
import os
import signal

from support.client import Client
from support.net_failover import fail_over, tell
from support.netns import MQTT_PORT, address
from support.paths import CTL

ROUNDS = 5
PATIENCE_S = 30


def test_the_address_follows_when_a_process_dies(net_pair):
    pair = net_pair(policy="heartbeat")
    gaps = []
    for number in range(ROUNDS):
        lost = pair.primary
        gaps.append(fail_over(pair, lambda node: node.kill(), b"%d" % number))
        lost.launch()
        pair.await_sync()
    tell("a process that dies", gaps)


def test_the_address_follows_when_a_host_is_lost(net_pair):
    pair = net_pair(policy="heartbeat")
    gaps = []
    for number in range(ROUNDS):
        lost = pair.primary
        gaps.append(fail_over(pair, pair.lose_host, b"%d" % number))
        pair.return_host(lost)
        pair.await_sync()
    tell("a host that is lost", gaps)


def test_a_primary_that_hangs_is_outbid_and_gives_the_address_up_when_it_wakes(net_pair):
    pair = net_pair(policy="heartbeat")
    hung = pair.primary
    tell("a process that hangs", [fail_over(pair, lambda node: node.pause(), b"hung")])
    # One advertisement that is late gives the address to the other node, whose role file still says
    # that it may hold it; but not for long.
    heir = pair.primary
    late = pair.keepalived[heir.name].vrrp_pid()
    os.kill(late, signal.SIGSTOP)
    pair.until(lambda: hung.name in pair.network.holders(), "the old primary to take the address")
    os.kill(late, signal.SIGCONT)
    pair.until(lambda: pair.network.holders() == [heir.name], "the virtual IP where it belongs")
    hung.go_on()
    pair.until(lambda: not hung.leads(), "the old primary to step down")
    pair.await_equal()
    assert pair.network.holders() == [pair.primary.name]
    assert (hung.run_folder / "role").read_text() == "0\n"
    assert (heir.run_folder / "claim").read_text() == "0\n"


def test_after_a_partition_the_newer_term_wins_and_nothing_is_thrown_away(net_pair):
    """What `heartbeat` cannot promise is one leader while the nodes do not see each other."""
    pair = net_pair(policy="heartbeat")
    a, b = pair.nodes
    pair.cut()
    pair.until(b.leads, "b to lead too")
    with pair.network.inside("client"):
        with Client(MQTT_PORT, host=address("clients", "a")) as client:
            client.connect("stranger")
            client.publish("hall/2", b"on the old side", qos=1, retain=True)
    pair.heal()
    pair.until(lambda: not a.leads(), "the older term to end")
    pair.find_primary()
    assert pair.primary is b
    pair.await_equal()
    tails = a.ctl("diverged", "list").stdout
    assert tails, "what the old side had acknowledged is gone"
    pair.until(lambda: pair.network.holders() == ["b"], "the virtual IP on b alone")


def test_a_drill_measures_the_virtual_address(net_pair):
    pair = net_pair()
    leader = pair.primary
    words = [CTL, f"--socket={leader.folder / 'admin.sock'}", "--json", "drill"]
    shown = pair.network.run(leader.name, words)  # It must not fail.
    rows = {(row["step"], row["what"]): row["value"] for row in map(json.loads, shown.splitlines())}
    there, back = (rows[step, "time without service, ms"] for step in ("there", "back"))
    print(f"\nthe virtual address: there {there} ms, back {back} ms")
    assert 0 < there < 5000 and 0 < back < 5000
    assert rows["result", "RTO, ms"] == max(there, back)
    assert leader.leads()
    pair.until(lambda: pair.network.holders() == [leader.name], "the virtual IP where it was")
