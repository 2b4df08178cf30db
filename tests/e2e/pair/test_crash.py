"""kill -9 at random moments, in full traffic: what was acknowledged is there afterwards.

TANDEMQ_SEED=n repeats the choices of a run; the moments depend on the machine all the same.
"""

import asyncio
import subprocess

import pytest

from support.crash_load import RATE, busy_moment, run_load
from support.paths import CTL
from support.scale import scaled
from support.wait import TIMEOUT_S

SERVED_EVERY = 10  # Each tenth start may go on until it serves again.


def moment(rng):
    """Seconds after the start: into the recovery, into the return of the clients, into traffic."""
    return rng.uniform(*rng.choice(((0, 0.05), (0.05, 0.4), (0.4, 4), (0.4, 4), (0.4, 4))))


async def kill_at_random(load, kills, seconds):
    """At least a third of the kills meet messages in flight, however slow the machine is."""
    while load.kills < kills or load.age_s() < seconds:
        if load.kills % SERVED_EVERY == 0:
            await load.serving()
        await asyncio.sleep(moment(load.rng))
        must_be_busy = load.busy_kills < (load.kills + 2) // 3  # With this kill and the last one.
        if must_be_busy:
            await load.serving()
        if load.rng.random() < 0.7 or must_be_busy:
            await busy_moment(load)
        load.kill()
        await asyncio.sleep(load.rng.choice((0, 0, 0.3)) * load.rng.random())
        load.launch()


@pytest.mark.scaled
@pytest.mark.also_without_net_threads
def test_nothing_acknowledged_is_lost_in_a_series_of_crashes(daemon):
    kills, seconds = scaled((10, 20), (50, 120))
    # So little memory and log that crashes also meet rounds of the tables, trims, and reading back.
    broker = daemon("--store.log_keep_bytes=1M", "--memory.message_cache_bytes=1M")
    load = run_load(broker, lambda load: kill_at_random(load, kills, seconds))
    assert load.kills >= kills
    assert load.busy_kills >= load.kills // 3, "most kills came before anybody was served"


@pytest.mark.scaled
@pytest.mark.on_disk
def test_a_crash_of_the_process_loses_nothing_between_two_syncs(daemon):
    kills = scaled(4, 10)
    load = run_load(daemon("--store.sync=interval:50"), lambda load: kill_at_random(load, kills, 0))
    assert load.busy_kills >= kills // 3


@pytest.mark.scaled
def test_a_crash_during_recovery_loses_nothing(daemon):
    """The queues of those who are away make the store large, and recovery long."""
    stored, early_kills = scaled(4000, 20000), 5

    async def crash(load, delay_ms):
        load.kill()
        load.launch()
        await asyncio.sleep(delay_ms / 1000)

    async def harm(load):
        load.parked = True
        for subscriber in load.subscribers:
            if subscriber.name.startswith("wanderer"):
                subscriber.leave(politely=False)
        await load.until(lambda: load.ledger.acknowledged >= stored, "a large store")
        delays_ms = (0, 2, 5, 10, 15, 20, 25, 30, 35, 40, 45, 50, 100, 200)
        for delay_ms in sorted(delays_ms * scaled(1, 2)):
            await crash(load, delay_ms)
        for _ in range(10 * early_kills):
            if load.early_kills < early_kills:
                await crash(load, 0)
        await load.serving()

    load = run_load(daemon(), harm, rate=4 * RATE)
    assert load.early_kills >= early_kills, "too few kills hit the recovery"


@pytest.mark.scaled
@pytest.mark.on_disk
def test_a_crash_during_a_backup_loses_nothing(daemon, tmp_path):
    backups = []

    def back_up(load):
        backups.append(tmp_path / f"backup-{len(backups)}")
        return subprocess.Popen([CTL, f"--socket={load.daemon.directory / 'admin.sock'}", "backup",
                                 "create", str(backups[-1])], stdout=subprocess.PIPE,
                                stderr=subprocess.STDOUT)

    async def harm(load):
        for _ in range(scaled(3, 8)):
            await load.serving()
            process = back_up(load)
            await asyncio.sleep(load.rng.uniform(0, 0.2))
            load.kill()
            await asyncio.to_thread(process.wait, TIMEOUT_S)
            load.launch()
        await load.serving()
        process = back_up(load)
        assert await asyncio.to_thread(process.wait, TIMEOUT_S) == 0, process.stdout.read().decode()
        assert backups[-1].is_file()

    run_load(daemon(), harm)
