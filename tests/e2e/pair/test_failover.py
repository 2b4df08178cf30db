"""kill -9 of the primary in full traffic, and the standby leads: nothing acknowledged is lost, and
what was exactly once stays so. The clients are those of the crash test."""

import asyncio

import pytest

from support.crash_load import busy_moment, run_load
from support.scale import scaled

pytestmark = pytest.mark.also_without_net_threads


async def fail_over(load, rounds):
    for _ in range(rounds):
        await load.until(load.daemon.in_sync, "the standby to be in sync")
        await load.serving()
        await asyncio.sleep(load.rng.random() * 0.5)
        await busy_moment(load)
        load.kill()
        load.launch()


@pytest.mark.scaled
@pytest.mark.parametrize("mode", ["written", "flushed"])
def test_nothing_acknowledged_is_lost_when_the_standby_takes_over(pair, mode):
    # So little memory and log that failovers also meet rounds of the tables, trims, reading back.
    cluster = pair("--store.log_keep_bytes=1M", "--memory.message_cache_bytes=1M", mode=mode)
    rounds = scaled(6, 30)
    load = run_load(cluster, lambda load: fail_over(load, rounds))
    assert load.kills >= rounds
    assert load.busy_kills >= load.kills // 3, "most kills came before anybody was served"
    cluster.await_equal()
