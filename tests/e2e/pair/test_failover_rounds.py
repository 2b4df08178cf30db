"""Failovers in a row under load: kill -9, switchover, and a host that falls silent. Nothing
acknowledged is lost, QoS 2 arrives once, and the order is kept."""

import asyncio
import time

import pytest

from support.crash_load import Load, busy_moment
from support.pair import SHORT_TIMEOUTS
from support.scale import scaled, seed

RATE = 500  # Messages a second, all publishers together.
WORK = RATE // 5  # Messages between two failovers at least.
OPTIONS = ("--store.log_keep_bytes=4M", "--memory.message_cache_bytes=4M", *SHORT_TIMEOUTS)


async def kill(load, *_):
    load.kill()


async def switch_over(load, lost, successor):
    done = await asyncio.to_thread(load.rng.choice((lost, successor)).ctl, "switchover")
    assert done.returncode == 0, load.story(f"{done.stderr}\n{load.daemon.text()}")


async def fall_silent(load, lost, successor):
    """The clients' connections end only when the other node serves."""
    lost.pause()
    await load.until(successor.leads, f"{successor.name} to take over")
    load.kill()


async def fail_over(load, pair, kind):
    await load.until(pair.in_sync, "the standby to be in sync")
    await load.traffic(WORK)
    await asyncio.sleep(load.rng.random() * 0.3)
    await busy_moment(load)
    pair.tries_both = True
    lost, successor = pair.primary, pair.standby
    await kind(load, lost, successor)
    await load.traffic(WORK)
    await asyncio.to_thread(lambda: lost.is_away and lost.launch())
    pair.find_primary()
    assert pair.primary is successor, load.story(f"{lost.name} leads again:\n{pair.text()}")


async def play_rounds(load, pair, seconds):
    until = time.monotonic() + seconds
    await load.begin()
    while True:
        for kind in load.rng.sample((kill, switch_over, fall_silent), 3):
            await fail_over(load, pair, kind)
        if time.monotonic() >= until:
            break
    pair.tries_both = False
    pair.find_primary()
    await load.settle()


@pytest.mark.scaled
def test_nothing_acknowledged_is_lost_in_failovers_of_all_kinds(pair):
    cluster = pair(*OPTIONS, policy="heartbeat")
    load = Load(cluster, seed(), RATE)
    try:
        asyncio.run(play_rounds(load, cluster, scaled(12, 60)))
    finally:
        print(f"\n{load.summary()}")
    cluster.await_equal()
