"""Failover with a witness: the rows of the failure matrix (docs/reference/failures.md) about paths,
processes and the witness itself. See witnessed_pair for what each has to keep.
A test in which no node has to notice silence has long timeouts, so that no stall moves the lead."""

import json
import time

import pytest

from support.netns import tolerant
from support.pair import long_timeouts
from support.scale import scaled
from support.witnessed_pair import Watch

ROUNDS = scaled(2, 3)
IDLE_S = scaled(3, 10)
SMALL_BYTES = 1_000_000


def switch_over(pair, asked, blocker):
    """Returns the result of the command. It is repeated while it fails with `blocker`: after a
    stall of the machine the last response of the witness is too old."""
    def result():
        done = asked.ctl("switchover")
        return blocker not in done.stderr and done

    return pair.until(result, "the witness to answer")


@pytest.mark.scaled
@pytest.mark.also_without_net_threads
def test_row_1_the_primary_s_process_is_killed(witnessed):
    pair = witnessed(timing=long_timeouts)
    for _ in range(ROUNDS):
        lost = pair.primary
        pair.fail_over(lambda node: node.kill())
        lost.launch()
        pair.await_rest()


@pytest.mark.scaled
@pytest.mark.also_without_net_threads
def test_row_2_the_primary_s_host_is_lost(witnessed):
    pair = witnessed()
    for _ in range(ROUNDS):
        lost = pair.primary
        pair.fail_over(pair.lose_host)
        pair.return_host(lost)
        pair.await_rest()


@pytest.mark.also_without_net_threads
def test_row_3_the_standby_dies_and_comes_back(witnessed):
    pair = witnessed(timing=long_timeouts)
    a, b = pair.nodes
    b.kill()
    pair.write()
    pair.until(lambda: pair.lists() == ["a"], "the witness to list a alone")
    b.launch()
    pair.await_rest(a)


@pytest.mark.also_without_net_threads
def test_row_6_both_paths_are_cut_and_both_see_the_witness(witnessed):
    """The primary lives, so it goes on alone, and the standby does not lead."""
    pair = witnessed()
    a, b = pair.nodes
    with Watch(pair):
        pair.cut()
        if pair.await_alone(a):
            pair.write()
            assert a.leads() and not b.leads()
        pair.heal()
        pair.await_rest(a)


def test_a_primary_that_only_the_witness_sees_lets_the_standby_lead(witnessed):
    pair = witnessed()
    a, b = pair.nodes
    pair.write()
    pair.await_ready_standby()
    with Watch(pair):
        pair.network.unplug("a", "clients", "replication")
        pair.await_leader(b)
        assert not a.leads()
        pair.write()
        pair.network.plug("a")
        pair.await_rest(b)


@pytest.mark.also_without_net_threads
def test_row_8_a_primary_that_only_clients_see_stops_before_the_standby_leads(witnessed):
    pair = witnessed()
    a, b = pair.nodes
    pair.write()
    with Watch(pair):
        # In the other order a could go on alone between the two cuts.
        pair.network.cut("a", "witness", network="witness")
        pair.cut()
        pair.await_leader(b)
        assert not a.leads()
        pair.write()
        pair.heal()
        pair.await_rest(b)
    assert not a.ctl("diverged", "list").stdout.strip()


@pytest.mark.also_without_net_threads
def test_row_10_without_the_witness_a_healthy_pair_goes_on_and_nobody_takes_over(witnessed):
    pair = witnessed(timing=long_timeouts)
    a, b = pair.nodes
    pair.await_ready_standby()
    pair.etcd.kill()
    pair.until(lambda: "problem" in a.status()["witness"], "a to miss the witness")
    pair.write()
    assert a.leads()
    a.kill()
    pair.until(lambda: not b.status()["peer"]["connected"], "b to miss a")
    pair.until(lambda: b.status()["failover"]["role"] == "claiming", "b to ask")
    assert not b.leads()
    pair.etcd.start()
    pair.await_leader(b)
    a.launch()
    pair.await_rest()


@pytest.mark.also_without_net_threads
def test_row_11_without_the_witness_a_pair_that_is_cut_stops_until_it_is_back(witnessed):
    pair = witnessed()
    a, b = pair.nodes
    pair.write()
    pair.await_ready_standby()
    with Watch(pair):
        pair.etcd.kill()
        pair.cut()
        pair.until(lambda: not a.leads(), "a to stop")
        assert not b.leads()
        pair.heal()
        pair.etcd.start()
        pair.await_rest()


def test_row_12_a_witness_that_has_lost_its_data_is_told_anew_by_command(witnessed):
    pair = witnessed(timing=long_timeouts)
    a, b = pair.nodes
    pair.etcd.lose_data()
    pair.until(lambda: "witness init" in a.status()["witness"].get("problem", ""),
               "a to miss its record")
    pair.write()
    assert b.ctl("witness", "init").returncode != 0
    done = a.ctl("witness", "init")
    assert done.returncode == 0, done.stderr
    shown = json.loads(done.stdout)
    assert shown["primary"] == "a" and "no record" not in shown.get("problem", ""), shown
    pair.await_rest(a)


@pytest.mark.also_without_net_threads
def test_row_13_a_witness_that_stalls_for_two_seconds_stops_no_client(witnessed):
    pair = witnessed(timing=long_timeouts)
    a = pair.primary
    with Watch(pair):
        pair.etcd.pause()
        pair.until(lambda: "problem" in a.status()["witness"], "a to miss the witness")
        pair.write()
        pair.etcd.go_on()
        pair.until(lambda: a.status()["witness"]["available"], "the witness to answer")
    assert a.leads()
    pair.await_rest()


@pytest.mark.also_without_net_threads
def test_row_15_a_primary_that_hangs_finds_that_it_leads_no_more(witnessed):
    pair = witnessed()
    a, b = pair.nodes
    pair.fail_over(lambda node: node.pause())
    a.go_on()
    pair.until(lambda: not a.leads(), "the old primary to step down")
    pair.await_rest(b)


def test_row_24_the_one_that_comes_back_alone_leads_only_if_it_has_all(witnessed):
    """Both die after the standby was left behind; it is the first to come back."""
    pair = witnessed(timing=long_timeouts)
    a, b = pair.nodes
    b.kill()
    pair.until(lambda: pair.lists() == ["a"], "the witness to list a alone")
    pair.write()
    a.kill()
    b.launch()
    pair.until(lambda: b.status()["witness"]["available"], "b to see the witness")
    pair.until(lambda: b.status()["witness"]["primary"] == "a", "b to know who led")
    assert b.ctl("promote").returncode != 0
    assert not b.leads()
    a.launch()
    pair.await_leader(a)
    pair.await_rest()


@pytest.mark.scaled
def test_row_30_a_link_that_flaps_loses_nothing(witnessed):
    pair = witnessed()
    with Watch(pair):
        for _ in range(ROUNDS):
            primary = pair.find_primary()
            pair.cut()
            if pair.await_alone(primary):
                pair.until(lambda: primary.status()["replication"]["acknowledges"] == "alone",
                           "the primary to go on alone")
                pair.write()
            pair.heal()
            pair.until(lambda: len(pair.lists()) == 2, "the standby to come back")
            pair.write()
    pair.await_rest()


def test_a_forced_promotion_ends_the_old_term_and_keeps_what_it_had_alone(witnessed):
    """Row 33: the old primary's tail is exported and can be replayed."""
    pair = witnessed(timing=long_timeouts)
    a, b = pair.nodes
    b.kill()
    pair.until(lambda: pair.lists() == ["a"], "the witness to list a alone")
    pair.write()
    a.kill()
    b.launch()
    pair.until(lambda: b.status()["witness"]["available"], "b to see the witness")
    assert b.ctl("promote", "--force").returncode == 0
    pair.await_leader(b)
    a.launch()
    pair.find_primary()
    pair.await_equal()
    assert pair.primary is b
    assert a.ctl("diverged", "list").stdout, "what the old primary had alone is gone"


@pytest.mark.also_without_net_threads
def test_a_planned_stop_of_the_primary_has_the_standby_lead_at_once(witnessed):
    pair = witnessed(timing=long_timeouts)
    a, b = pair.nodes
    pair.write()
    a.stop()
    pair.await_leader(b)
    a.launch()
    pair.await_rest()


@pytest.mark.also_without_net_threads
def test_a_switchover_moves_the_lead_at_the_witness_too(witnessed):
    pair = witnessed(timing=long_timeouts)
    for turn in range(4):
        old, successor = pair.primary, pair.standby
        pair.write()
        asked = successor if turn % 2 else old
        done = switch_over(pair, asked, "does not respond")
        assert done.returncode == 0, done
        assert successor.leads(), pair.text()
        pair.await_leader(successor)
        pair.await_rest()


@pytest.mark.also_without_net_threads
def test_without_the_witness_a_switchover_is_refused_and_the_primary_goes_on(witnessed):
    pair = witnessed(timing=long_timeouts)
    a, b = pair.nodes
    pair.until(lambda: a.status()["failover"]["verdict"]["state"] == "ready",
               "the standby to report that it has read the pair's record")
    pair.network.cut("b", "witness", network="witness")
    with pair.connect("client") as client:
        declined = switch_over(pair, a, "The witness does not respond, and")
        # The standby declines, unless it has already told the primary that it lacks the witness.
        refusals = ("The standby did not take over", "the witness does not respond to it")
        assert declined.returncode == 1, declined
        assert any(refusal in declined.stderr for refusal in refusals), declined
        client.ping()  # On its connection.
    pair.write()
    pair.heal()
    pair.etcd.kill()
    pair.until(lambda: "problem" in a.status()["witness"], "a to miss the witness")
    for node in pair.nodes:
        refused = node.ctl("switchover")
        assert refused.returncode == 1 and "does not respond" in refused.stderr, refused
    pair.write()
    pair.etcd.start()
    pair.await_rest(a)


def test_after_a_demotion_the_standby_leads(witnessed):
    pair = witnessed(timing=long_timeouts)
    a, b = pair.nodes
    pair.write()
    assert a.ask("demote") == {"role": "standby"}
    pair.await_leader(b)
    pair.await_rest()


@pytest.mark.scaled
def test_an_idle_pair_does_not_fill_its_witness(witnessed):
    """A primary renews its record when pings have had no response for half of the timeout."""
    pair = witnessed("--heartbeat.timeout_ms=30000", "--replication.timeout_ms=60000",
                     quota_bytes=SMALL_BYTES)
    pair.await_rest()
    pair.until(lambda: pair.etcd.records()[0]["settled"], "the last write of the promotion")
    before, _ = pair.etcd.stats()
    time.sleep(IDLE_S)
    after, _ = pair.etcd.stats()
    assert after == before
    pair.await_rest()


def test_row_40_a_witness_that_is_restored_from_a_backup_is_told_what_is_true(witnessed):
    """The backup lists a standby that was left behind since."""
    pair = witnessed(timing=long_timeouts)
    a, b = pair.nodes
    pair.etcd.back_up()
    b.kill()
    pair.until(lambda: pair.lists() == ["a"], "the witness to list a alone")
    pair.write()
    pair.etcd.restore()
    pair.until(lambda: pair.lists() == ["a"], "the witness to list a alone again")
    a.kill()
    b.launch()
    pair.until(lambda: b.status()["witness"]["available"], "b to see the witness")
    assert b.ctl("promote").returncode != 0
    assert not b.leads()
    a.launch()
    pair.await_leader(a)
    pair.await_rest()


@pytest.mark.parametrize("harm", ["primary", "standby", "primary's host", "standby's host"])
def test_row_41_a_full_witness_is_enough_for_the_loss_of_a_node(witnessed, harm):
    pair = witnessed(quota_bytes=SMALL_BYTES, timing=tolerant if "host" in harm else long_timeouts)
    pair.etcd.fill()
    for node in pair.nodes:
        pair.until(lambda node=node: not node.status()["witness"]["writable"],
                   f"{node.name} to say that the witness is full")
        assert "takes no writes" in node.ctl("doctor").stdout
    assert pair.primary.ctl("switchover").returncode != 0
    pair.write()
    lost = pair.primary if harm.startswith("primary") else pair.standby
    left = pair.standby if lost is pair.primary else pair.primary
    with Watch(pair):
        pair.lose_host(lost) if "host" in harm else lost.kill()
        if not pair.await_alone(left):
            pair.etcd.make_room()  # A node that has stepped down needs a write to lead again.
        pair.await_leader(left)
        pair.write()
        assert pair.lists() == [left.name]
        pair.return_host(lost) if "host" in harm else lost.launch()
        pair.until(lambda: left.status()["peer"]["connected"], "the lost node to follow")
        pair.write()
        assert pair.lists() == [left.name] or pair.stall_ended_lease(left)
        pair.etcd.make_room()
        pair.await_rest(left)
