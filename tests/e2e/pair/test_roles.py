"""Roles: what `promote` and `demote` do and refuse, and who leads again after a crash."""

import pytest

from support.flow import Flow, Queue
from support.pair import Pair


class Unled(Pair):
    """Two nodes that have been told nothing yet."""

    def __init__(self, *words, **options):
        self.told = False
        super().__init__(*words, **options)
        self.told = True

    def promote(self, node, *words):
        if self.told:
            super().promote(node, *words)


def refusal(node, *words):
    done = node.ctl(*words)
    assert done.returncode == 1, (done.returncode, done.stdout, done.stderr)
    return done.stderr


def leaders(pair):
    return [node.name for node in pair.nodes if node.leads()]


@pytest.mark.parametrize("first", [0, 1])
def test_a_new_pair_is_led_by_the_one_that_is_promoted(tmp_path, first):
    pair = Unled(tmp_path)
    try:
        assert not leaders(pair)
        pair.promote(pair.nodes[first])
        pair.await_equal()
        assert leaders(pair) == [pair.nodes[first].name]
        pair.stop()
    finally:
        pair.remove()


def test_what_makes_no_sense_is_refused_and_changes_nothing(pair):
    cluster = pair()
    cluster.await_equal()
    before = cluster.positions()
    assert "'tandemqctl switchover' moves the leadership here" in refusal(
        cluster.standby, "promote")
    assert "is the primary already" in refusal(cluster.primary, "promote")
    assert "is a standby already" in refusal(cluster.standby, "demote")
    assert cluster.positions() == before and leaders(cluster) == ["a"]


def test_a_primary_that_is_demoted_leaves_the_lead_to_its_standby(pair):
    cluster = pair()
    cluster.await_equal()
    old, new = cluster.nodes
    assert old.ask("demote") == {"role": "standby"}
    cluster.until(new.leads, "the standby to lead")
    cluster.call_primary(new)
    cluster.await_equal()
    assert leaders(cluster) == [new.name]


def test_a_primary_that_is_demoted_alone_does_not_lead_again_by_itself(pair):
    cluster = pair()
    cluster.await_equal()
    old, new = cluster.nodes
    new.kill()
    with cluster.connected() as reader, cluster.connected() as writer:
        reader.subscribe(("flood", 0))  # And reads no more, so the node waits before it ends.
        for _ in range(100):
            writer.publish("flood", bytes(100_000), qos=1)
        assert old.ask("demote") == {"role": "standby"}
        assert not old.leads()
    cluster.until(lambda: old.says("this node is a standby, at") >= 2,
                  "another life of the old primary")
    new.launch()
    cluster.until(lambda: all(node.status()["replication"]["phase"] == "no primary"
                              for node in cluster.nodes), "the two to have met")
    assert not leaders(cluster)
    cluster.promote(old)
    cluster.await_equal()


def test_a_primary_that_comes_back_before_anybody_was_promoted_leads_again(pair):
    cluster = pair()
    queue = Queue(cluster)
    cluster.await_sync()
    with Flow(cluster) as flow:
        for _ in range(3):
            wanted = flow.acknowledged + 100
            cluster.until(lambda: flow.acknowledged >= wanted, "traffic")
            cluster.primary.kill()
            cluster.primary.launch()
            cluster.find_primary()
            cluster.await_sync()
    queue.expect_all(cluster, flow)
    cluster.await_equal()


def in_order(pair, first):
    nodes = [pair.primary, pair.standby]
    return nodes if first == "primary" else nodes[::-1]


@pytest.mark.also_without_net_threads
@pytest.mark.parametrize("ended_first", ["primary", "standby"])
@pytest.mark.parametrize("back_first", ["primary", "standby"])
@pytest.mark.parametrize("mode", ["written", "flushed"])
def test_after_a_crash_of_both_exactly_one_leads_and_nothing_is_lost(pair, mode, back_first,
                                                                     ended_first):
    cluster = pair(mode=mode)
    queue = Queue(cluster)
    cluster.await_sync()
    with Flow(cluster) as flow:
        cluster.until(lambda: flow.acknowledged > 200, "traffic")
        for node in in_order(cluster, ended_first):
            node.kill()
        for node in in_order(cluster, back_first):
            node.launch()
        cluster.find_primary()
        cluster.await_sync()
    cluster.kill()
    cluster.launch()
    queue.expect_all(cluster, flow)
    cluster.await_equal()


def test_a_primary_that_was_alone_leads_alone_again(pair):
    cluster = pair()
    queue = Queue(cluster)
    cluster.await_sync()
    cluster.standby.kill()
    with Flow(cluster) as flow:
        cluster.until(lambda: flow.acknowledged > 200, "traffic")
        cluster.primary.kill()
        cluster.primary.launch()
        cluster.until(cluster.primary.leads, "the node to lead again")
        before = flow.acknowledged
        cluster.until(lambda: flow.acknowledged > before, "traffic")
        cluster.standby.launch()
        cluster.await_sync()
    queue.expect_all(cluster, flow)
    cluster.await_equal()


def test_a_primary_that_had_a_standby_waits_for_it(pair):
    """The standby may have been promoted in the meantime: nobody can know."""
    cluster = pair()
    cluster.await_sync()
    old, new = cluster.nodes
    old.kill()
    cluster.promote(new)
    with cluster.connected() as client:
        client.publish("t", b"later", 1, retain=True)
    new.kill()
    refused = old.says("Connection refused")
    old.launch()
    cluster.until(lambda: old.says("Connection refused") > refused,
                  "it to have looked for its peer")
    assert not leaders(cluster)
    new.launch()
    assert cluster.find_primary() is new
    cluster.await_equal()
    with cluster.connected() as client:
        client.subscribe("t")
        client.take("later", retain=True)
