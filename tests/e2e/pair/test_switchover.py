"""A planned move of the leadership, asked of either node, under load; what speaks against it; and a
rolling restart, which is two commands."""

import asyncio
import subprocess
import time

import pytest

from support.crash_load import RATE, run_load
from support.ctl import Ctl
from support.flow import Flow, Queue
from support.pair import MODES
from support.paths import CTL
from support.scale import scaled

pytestmark = pytest.mark.also_without_net_threads
USE_ANOTHER_SERVER = 0x9C
WORK = RATE // 5  # Messages between two steps.
SLOW_TO_GIVE_UP = "--replication.timeout_ms=6000"  # Most commands wait only 5 s for the broker.


@pytest.mark.scaled
@pytest.mark.parametrize("mode", ["written", "flushed"])
def test_a_switchover_moves_the_clients_and_loses_nothing(pair, mode):
    round_trips, answers = scaled(1, 3), []
    cluster = pair("--store.log_keep_bytes=1M", "--memory.message_cache_bytes=1M", mode=mode)

    async def harm(load):
        cluster.tries_both = True
        for number in range(2 * round_trips):
            await load.until(cluster.in_sync, "the standby to be in sync")
            await load.traffic(WORK)
            asked = cluster.standby if number % 2 else cluster.primary
            answers.append(await asyncio.to_thread(cluster.switch_over, asked))
            await load.traffic(WORK)
            assert cluster.primary.leads(), cluster.text()
        cluster.tries_both = False

    run_load(cluster, harm)
    moves = [(answer["from"], answer["to"]) for answer in answers]
    assert moves == [("a", "b"), ("b", "a")] * round_trips
    assert all(now["term"] == last["term"] + 1 for last, now in zip(answers, answers[1:]))
    cluster.await_equal()
    assert not any(node.data("diverged").exists() for node in cluster.nodes), cluster.text()


@pytest.mark.parametrize("mode", MODES)
def test_every_mode_hands_over_all_that_was_acknowledged(pair, mode):
    cluster = pair(mode=mode)
    queue = Queue(cluster)
    cluster.await_sync()
    with Flow(cluster) as flow:
        for _ in range(3):
            wanted = flow.acknowledged + 100
            cluster.until(lambda: flow.acknowledged >= wanted, "traffic")
            cluster.await_sync()
            cluster.switch_over(cluster.primary)
    cluster.await_equal()
    queue.expect_all(cluster, flow)


def test_the_old_primary_is_a_standby_again_without_loading_its_store(pair):
    cluster = pair("--memory.message_cache_bytes=1M")
    queue = Queue(cluster)
    cluster.await_sync()
    with Flow(cluster) as flow:
        for _ in range(4):
            wanted = flow.acknowledged + 400
            cluster.until(lambda: flow.acknowledged >= wanted, "traffic")
            cluster.await_sync()
            with cluster.connected() as clean:  # Only the primary has this session.
                clean.subscribe(("flow", 1))
                cluster.switch_over(cluster.primary)
    cluster.await_equal()
    done = cluster.primary.ctl("verify")
    assert done.returncode == 0, done
    for node in cluster.nodes:
        loads, syncs = node.says(" records replayed"), node.says("a full sync")
        assert (loads, syncs, node.says("the data stay in memory")) == (1, 0, 2), cluster.text()
    cluster.standby.restart()  # Its tables were written across all changes of its role.
    cluster.await_equal()
    cluster.switch_over(cluster.primary)
    queue.expect_all(cluster, flow)


def test_a_command_right_after_a_switchover_waits_for_the_new_role(pair):
    cluster = pair("--mqtt.server_reference=other")
    cluster.await_equal()
    old = cluster.primary
    with cluster.connected() as late:  # The old primary waits a moment for this client to close.
        cluster.switch_over(old)
        assert old.status()["role"] == "standby"
        done = old.ctl("witness", "suspend")  # Writes node.state, as 'witness add' does.
        late.expect_refusal(USE_ANOTHER_SERVER)
    assert done.returncode == 0, done.stderr
    assert not old.says("the standby is lost"), old.text()


def refusal(node):
    done = node.ctl("switchover")
    assert done.returncode == 1, done
    return done.stderr


def test_a_switchover_is_refused_while_no_standby_is_in_sync(pair):
    cluster = pair()
    cluster.await_equal()
    cluster.standby.kill()
    cluster.until(lambda: not cluster.primary.status()["peer"]["connected"], "the link to end")
    assert "No standby is connected" in refusal(cluster.primary)
    cluster.standby.launch()
    cluster.await_sync()
    cluster.primary.kill()
    cluster.until(lambda: not cluster.standby.status()["peer"]["connected"], "the link to end")
    assert "has no primary" in refusal(cluster.standby)
    cluster.primary.launch()
    cluster.find_primary()


def test_a_broker_without_a_peer_has_nobody_to_hand_over_to(daemon):
    done = Ctl(daemon().directory / "admin.sock").run("switchover")
    assert done.returncode == 1 and b"no peer" in done.stderr


def test_the_operator_learns_the_outcome_of_a_demotion_that_waits_for_the_standby(pair):
    cluster = pair(SLOW_TO_GIVE_UP)
    cluster.await_equal()
    cluster.standby.pause()
    done = cluster.primary.ctl("demote")
    cluster.standby.go_on()
    assert done.returncode == 0, done.stderr
    cluster.until(lambda: not cluster.primary.leads(), "the demotion")


def test_a_standby_that_hangs_is_not_offered_the_lead(pair):
    cluster = pair(SLOW_TO_GIVE_UP)
    cluster.await_equal()
    cluster.standby.pause()
    assert "remains the primary" in refusal(cluster.primary)
    cluster.standby.go_on()
    cluster.await_equal()
    assert cluster.primary.leads()
    with cluster.connected() as client:
        client.publish("t", b"afterwards", qos=1)


@pytest.mark.parametrize("victim", ["primary", "standby"])
def test_a_switchover_that_is_interrupted_by_a_crash_loses_nothing(pair, victim):
    cluster = pair(policy="heartbeat")
    queue = Queue(cluster)
    cluster.await_sync()
    with Flow(cluster, rate=500) as flow:
        # Few, because a standby that comes and goes is admitted later each time.
        for delay_ms in (0, 3, 10):
            wanted = flow.acknowledged + 50
            cluster.until(lambda: flow.acknowledged >= wanted, "traffic")
            dies, leads = getattr(cluster, victim), cluster.primary
            begun = leads.says("clients are paused") + 1
            words = [CTL, f"--socket={leads.directory / 'admin.sock'}", "switchover"]
            with subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL):
                cluster.until(lambda: leads.says("clients are paused") >= begun,
                              "the switchover to begin")
                time.sleep(delay_ms / 1000)  # Into the middle of it.
                dies.kill()
            dies.launch()
            cluster.await_sync()
            cluster.find_primary()
    cluster.await_equal()
    queue.expect_all(cluster, flow)


def test_a_rolling_restart_is_two_commands_and_loses_nothing(pair):
    cluster = pair()

    async def harm(load):
        cluster.tries_both = True
        first = cluster.standby
        await load.until(cluster.in_sync, "the standby to be in sync")
        await asyncio.to_thread(first.restart)  # systemctl restart tandemq
        await load.traffic(WORK)
        await load.until(cluster.in_sync, "the standby to be in sync")
        old = cluster.primary

        def second():  # tandemqctl switchover && systemctl restart tandemq
            cluster.switch_over(old)
            old.restart()

        await asyncio.to_thread(second)
        await load.traffic(WORK)
        assert cluster.primary is first
        cluster.tries_both = False

    run_load(cluster, harm)
    cluster.await_equal()


def test_a_node_that_is_stopped_between_two_runs_stops_in_order(pair):
    cluster = pair()
    for _ in range(5):
        cluster.await_sync()
        old = cluster.primary
        runs = old.says("restarts with its new role") + 1
        cluster.switch_over(old)
        cluster.until(lambda: old.says("restarts with its new role") >= runs,
                      "the end of the life as a primary")
        old.restart()
