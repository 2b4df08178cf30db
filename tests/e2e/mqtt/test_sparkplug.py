"""Sparkplug B through an outage: in the end the host's view equals the truth, and no buffered value
is lost, whether the host returns before its edge nodes or after them."""

import pytest

from support import wire
from support.outages import KILL, RESTART, SWITCHOVER, Plant
from support.scale import scaled
from support.sparkplug import BufferingNode, Host, Node, topic

# The seconds for which the host returns after the nodes (None: before them), and the grace period.
TIMINGS = scaled([(None, 1), (1, 2), (2, 1)], [(None, 35), (1, 35), (20, 35), (20, 15)])


@pytest.mark.scaled
@pytest.mark.parametrize("late_s, grace_s", TIMINGS, ids=[
    f"host {f'{late} s late' if late else 'first'}, grace {grace} s" for late, grace in TIMINGS])
@pytest.mark.parametrize("kind", [KILL, SWITCHOVER, RESTART])
def test_the_view_of_the_host_equals_the_truth(pair, daemon, kind, late_s, grace_s):
    buffering = BufferingNode("buffering")
    quiet = [Node("quiet"), Node("quiet-5", wire.V5), Node("quiet-careless", careless=True),
             Node("unwatching", watches=False), Node("unwatching-5", wire.V5, watches=False),
             Node("unwatching-careless", watches=False, careless=True)]
    # These return just before the host, so their NDEATH may have been published by then.
    slow = [Node("slow", careless=True), Node("slow-unwatching", watches=False, careless=True)]
    doomed = [Node("doomed"), Node("doomed-careless", wire.V5, careless=True)]
    living = [buffering, *quiet, *slow]
    nodes = living + doomed

    def start(stations):
        for edge in stations:
            edge.is_running = True
        plant.until(lambda: all(station.is_subscribed for station in stations),
                    "the nodes to return")

    def start_host():
        host.is_running = True
        plant.until(lambda: host.is_online, "the host to be online")

    with Plant(kind, pair, daemon, f"--mqtt.will_grace_s={grace_s}") as plant:
        host = plant.add(Host(wire.V5 if kind == SWITCHOVER else wire.V311))
        start_host()
        for edge in nodes:
            plant.add(edge)
        host.await_view(nodes)
        plant.await_sync()

        plant.outage([host, *nodes])
        for edge in quiet + slow:
            edge.change()
        if late_s:
            start([buffering, *quiet])
            plant.play(late_s)
            start(slow)
            start_host()
        else:
            start_host()
            start(living)
        plant.await_wills(1 + len(living), grace_s)
        buffering.is_counting = False
        host.await_view(nodes)
        plant.until(lambda: set(host.history["buffering"]) == set(range(buffering.value + 1)),
                    "all buffered values", lambda: host.history["buffering"])

        # The host accepts later data and deaths only if it has seen the latest births.
        for edge in living:
            edge.change()
        host.await_view(nodes)
        for edge in living:
            edge.die()
        host.await_view(nodes)
        for edge in living:
            assert edge.rebirth_requests <= (1 if late_s and not edge.watches else 0), edge.name


def test_the_operator_sees_which_nodes_are_back_after_a_takeover(pair, daemon):
    back, dead = Node("back", watches=False, careless=True), Node("dead")
    with Plant(KILL, pair, daemon, "--mqtt.will_grace_s=1") as plant:
        host = plant.add(Host())
        plant.until(lambda: host.is_online, "the host to be online")
        host.await_view([plant.add(back), plant.add(dead)])
        plant.await_sync()
        plant.outage([dead])
        summary = "1 of 2 nodes are back and known to scada; missing: plant/dead."
        plant.until(lambda: f"Sparkplug: {summary}" in plant.primary.text(), "the line in the log")

        *rows, last = plant.primary.ask_rows("sparkplug")
        assert [(row["kind"], row["name"], row["state"]) for row in rows] == [
            ("host", "scada", "online"), ("node", "plant/back", "online"),
            ("node", "plant/dead", "offline")]
        assert rows[1]["birth_seen_by"] == "scada" and last["note"].endswith(summary)
        explained = plant.primary.ask_rows("explain", topic=topic("NDEATH", "dead"))
        assert any("had not logged in again" in row.get("note", "") for row in explained)
