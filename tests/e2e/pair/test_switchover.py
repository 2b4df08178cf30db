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


@pytest.mark.scaled
@pytest.mark.parametrize("mode", ["written", "flushed"])
def test_a_switchover_moves_the_clients_and_loses_nothing(pair, mode):
    round_trips, answers = scaled(1, 3), []
    one = pair("--store.log_keep_bytes=1M", "--memory.message_cache_bytes=1M", mode=mode)

    async def harm(load):
        one.tries_both = True
        for number in range(2 * round_trips):
            await load.until(one.in_sync, "the standby to be in sync")
            await load.traffic(WORK)
            asked = one.standby if number % 2 else one.primary
            answers.append(await asyncio.to_thread(one.switch_over, asked))
            await load.traffic(WORK)
            assert one.primary.leads(), one.text()
        one.tries_both = False

    run_load(one, harm)
    moves = [(answer["from"], answer["to"]) for answer in answers]
    assert moves == [("a", "b"), ("b", "a")] * round_trips
    assert all(now["term"] == last["term"] + 1 for last, now in zip(answers, answers[1:]))
    one.await_equal()
    assert not any(node.data("diverged").exists() for node in one.nodes), one.text()


@pytest.mark.parametrize("mode", MODES)
def test_every_mode_hands_over_all_that_was_acknowledged(pair, mode):
    one = pair(mode=mode)
    queue = Queue(one)
    one.await_sync()
    with Flow(one) as flow:
        for _ in range(3):
            wanted = flow.acknowledged + 100
            one.until(lambda: flow.acknowledged >= wanted, "traffic")
            one.await_sync()
            one.switch_over(one.primary)
    one.await_equal()
    queue.expect_all(one, flow)


def test_the_old_primary_is_a_standby_again_without_loading_its_store(pair):
    one = pair("--memory.message_cache_bytes=1M")
    queue = Queue(one)
    one.await_sync()
    with Flow(one) as flow:
        for _ in range(4):
            wanted = flow.acknowledged + 400
            one.until(lambda: flow.acknowledged >= wanted, "traffic")
            one.await_sync()
            with one.connected() as clean:  # Only the primary has this session.
                clean.subscribe(("flow", 1))
                one.switch_over(one.primary)
    one.await_equal()
    done = one.primary.ctl("verify")
    assert done.returncode == 0, done
    for node in one.nodes:
        loads, syncs = node.says(" records replayed"), node.says("a full sync")
        assert (loads, syncs, node.says("the data stay in memory")) == (1, 0, 2), one.text()
    one.standby.restart()  # Its tables were written across all changes of its role.
    one.await_equal()
    one.switch_over(one.primary)
    queue.expect_all(one, flow)


def test_a_command_right_after_a_switchover_waits_for_the_new_role(pair):
    one = pair("--mqtt.server_reference=other")
    one.await_equal()
    old = one.primary
    with one.connected() as late:  # The old primary waits a moment for this client to close.
        one.switch_over(old)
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
    one = pair()
    one.await_equal()
    one.standby.kill()
    one.until(lambda: not one.primary.status()["peer"]["connected"], "the link to end")
    assert "No standby is connected" in refusal(one.primary)
    one.standby.launch()
    one.await_sync()
    one.primary.kill()
    one.until(lambda: not one.standby.status()["peer"]["connected"], "the link to end")
    assert "has no primary" in refusal(one.standby)
    one.primary.launch()
    one.find_primary()


def test_a_broker_without_a_peer_has_nobody_to_hand_over_to(daemon):
    done = Ctl(daemon().directory / "admin.sock").run("switchover")
    assert done.returncode == 1 and b"no peer" in done.stderr


def test_a_standby_that_hangs_is_not_offered_the_lead(pair):
    one = pair("--replication.timeout_ms=3000")  # tandemqctl waits 5 s for the response.
    one.await_equal()
    one.standby.pause()
    assert "remains the primary" in refusal(one.primary)
    one.standby.go_on()
    one.await_equal()
    assert one.primary.leads()
    with one.connected() as client:
        client.publish("t", b"afterwards", qos=1)


@pytest.mark.parametrize("victim", ["primary", "standby"])
def test_a_switchover_that_is_interrupted_by_a_crash_loses_nothing(pair, victim):
    one = pair(policy="heartbeat")
    queue = Queue(one)
    one.await_sync()
    with Flow(one, rate=500) as flow:
        # Few, because a standby that comes and goes is admitted later each time.
        for delay_ms in (0, 3, 10):
            wanted = flow.acknowledged + 50
            one.until(lambda: flow.acknowledged >= wanted, "traffic")
            dies, leads = getattr(one, victim), one.primary
            begun = leads.says("clients are paused") + 1
            words = [CTL, f"--socket={leads.directory / 'admin.sock'}", "switchover"]
            with subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL):
                one.until(lambda: leads.says("clients are paused") >= begun, "the switchover to begin")
                time.sleep(delay_ms / 1000)  # Into the middle of it.
                dies.kill()
            dies.launch()
            one.await_sync()
            one.find_primary()
    one.await_equal()
    queue.expect_all(one, flow)


def test_a_rolling_restart_is_two_commands_and_loses_nothing(pair):
    one = pair()

    async def harm(load):
        one.tries_both = True
        first = one.standby
        await load.until(one.in_sync, "the standby to be in sync")
        await asyncio.to_thread(first.restart)  # systemctl restart tandemq
        await load.traffic(WORK)
        await load.until(one.in_sync, "the standby to be in sync")
        old = one.primary

        def second():  # tandemqctl switchover && systemctl restart tandemq
            one.switch_over(old)
            old.restart()

        await asyncio.to_thread(second)
        await load.traffic(WORK)
        assert one.primary is first
        one.tries_both = False

    run_load(one, harm)
    one.await_equal()


def test_a_node_that_is_stopped_between_two_lives_stops_in_order(pair):
    one = pair()
    for _ in range(5):
        one.await_sync()
        old = one.primary
        lives = old.says("restarts with its new role") + 1
        one.switch_over(old)
        one.until(lambda: old.says("restarts with its new role") >= lives,
                  "the end of the life as a primary")
        old.restart()
