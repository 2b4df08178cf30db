"""Faults of the programs, the brokers and Kafka, which hit the traffic of a KafkaLoad. A fault is a
coroutine function of the load and one of its sites. When it returns, its cause has ended."""

import asyncio
import functools
import itertools
import random

from support.crash_load import busy_moment
from support.kafka import REAL

OUTAGE_S = (0.1, 1.0)  # The shortest and the longest time that Kafka is away.
SLOW_COMMIT_MS = 300
BUSY_EVERY = 3
TRANSACTION_TIMEOUT_S = 10  # As the program sets it.


# Victims: a function of the site that returns the processes to kill.

def the_program(site):
    return [site.active]


def both_programs(site):
    return list(site.sinks.values())


def the_primary(site):
    return [site.primary]


def all_three(site):
    return [*site.sinks.values(), site.primary]


def _kill(victims, site):
    for victim in victims(site):
        victim.kill()


async def _revive(site):
    """Waits for the takeover if the primary is dead, and starts all killed processes again."""
    if site.primary.is_away:
        await asyncio.to_thread(site.pair.launch)
    await asyncio.to_thread(site.start)


async def _await_count(load, name, more):
    """Waits until a counter of Kafka.stats() has grown by `more`."""
    wanted = load.kafka.stats()[name] + more
    await load.until(lambda: load.kafka.stats()[name] >= wanted, f"{more} more of '{name}'")


async def _hold(load, request):
    """Waits until Kafka has executed such a request and holds the response, as often as there are
    sites. A program then waits, so with EndTxn this is one request of each site."""
    load.kafka.hold_responses(request)
    await load.until(lambda: load.kafka.stats()["held"] >= len(load.sites), f"a held {request}")


# Faults of the programs and the brokers

async def kill(victims, _load, site):
    _kill(victims, site)
    await _revive(site)


async def kill_before_pubrec(victims, load, site):
    """Kills at the dangerous moment of `in`: the primary has records that the program has no
    PUBREC for, because the standby is frozen."""
    site.pair.standby.pause()
    written = len(load.in_topics[0].messages)
    await load.until(lambda: len(load.in_topics[0].messages) > written + 3 * load.burst,
                     "further records")
    _kill(victims, site)
    site.pair.standby.go_on()
    await _revive(site)


async def switch_over(_load, site):
    await asyncio.to_thread(site.pair.switch_over, site.pair.standby)


async def switch_over_frozen(load, site):
    """The former program wakes when its successor is at work, and still has its producer."""
    former = site.active
    for sink in site.sinks.values():
        sink.freeze()
    await switch_over(load, site)
    site.active.thaw()
    await load.flow()
    former.thaw()


async def freeze_machine(load, site):
    """Needs a heartbeat.timeout_ms that a test can wait for. The former primary becomes the standby
    while the other site has its fault."""
    node, sink = site.primary, site.active
    sink.freeze()
    node.pause()
    await asyncio.to_thread(site.pair.await_takeover)
    for peer, home in load.homes.items():
        if home is site:
            peer.leave(politely=False)  # As its Keep Alive would make it.
    await load.flow()
    sink.thaw()
    node.go_on()


# Faults of Kafka

async def kill_after_commit(victims, load, site, request="end_txn"):
    """Kills at the dangerous moment of `out`: Kafka has committed, and the broker has no PUBACK."""
    await _hold(load, request)
    _kill(victims, site)
    load.kafka.release()
    await _revive(site)


async def kill_before_commit(load, site):
    """The commit of the dead program races with the start of its successor."""
    load.kafka.delay_commits(SLOW_COMMIT_MS)
    await _await_count(load, "end_txn", len(load.sites))
    load.kafka.delay_commits(0)
    await kill(the_program, load, site)


async def _outage(load):
    """Lasts for a random time, and until the publishers have shown that they do not wait."""
    await asyncio.sleep(load.rng.uniform(*OUTAGE_S))
    await load.traffic(len(load.publishers))


async def stop_kafka(load, _site):
    load.kafka.stop()
    await _outage(load)
    load.kafka.start()


async def freeze_kafka(load, _site):
    load.kafka.freeze()
    await _outage(load)
    load.kafka.thaw()


async def lose_response(request, load, _site):
    wanted = load.kafka.stats()["lost"] + len(load.sites)
    load.kafka.lose_response(request, len(load.sites))
    await load.until(lambda: load.kafka.stats()["lost"] >= wanted, f"a lost {request}")


async def slow_commits(load, _site):
    load.kafka.delay_commits(SLOW_COMMIT_MS)
    await _await_count(load, "end_txn", 2 * len(load.sites))
    load.kafka.delay_commits(0)


async def busy_coordinator(load, _site):
    load.kafka.be_busy(BUSY_EVERY)
    await _await_count(load, "end_txn", 2 * BUSY_EVERY)
    load.kafka.be_busy(0)


async def time_out(load, _site):
    await _hold(load, "produce")
    await asyncio.sleep(TRANSACTION_TIMEOUT_S + 1)
    load.kafka.release()


PROCESS_FAULTS = {
    "program killed": functools.partial(kill, the_program),
    "both programs killed": functools.partial(kill, both_programs),
    "primary killed": functools.partial(kill, the_primary),
    "all three killed": functools.partial(kill, all_three),
    "program killed before PUBREC": functools.partial(kill_before_pubrec, the_program),
    "primary killed before PUBREC": functools.partial(kill_before_pubrec, the_primary),
    "switchover": switch_over,
    "switchover with frozen programs": switch_over_frozen,
    "primary and program frozen": freeze_machine,
}
CONNECTION_FAULTS = {
    "program killed after a commit": functools.partial(kill_after_commit, the_program),
    "primary killed after a commit": functools.partial(kill_after_commit, the_primary),
    "program killed during a commit": kill_before_commit,
    "Kafka stopped": stop_kafka,
    "Kafka frozen": freeze_kafka,
    "EndTxn response lost": functools.partial(lose_response, "end_txn"),
    "Produce response lost": functools.partial(lose_response, "produce"),
    "slow commits": slow_commits,
    "transaction timeout": time_out,
}
STANDIN_FAULTS = {"busy coordinator": busy_coordinator}
FAULTS = PROCESS_FAULTS | CONNECTION_FAULTS | STANDIN_FAULTS
ONLY_ONCE = ("transaction timeout",)  # This fault takes as long as ten others.


def deal(kafka, names, count, seed):
    """Returns `count` of the names that this server allows, in rounds that are each shuffled."""
    possible = [*PROCESS_FAULTS, *(CONNECTION_FAULTS if kafka.process else ()),
                *(() if REAL else STANDIN_FAULTS)]
    if left_out := [name for name in names if name not in possible]:
        print(f"left out with this server: {', '.join(left_out)}")
    rng, dealt = random.Random(seed), []
    while len(dealt) < count:
        deck = [name for name in names if name in possible and not (dealt and name in ONLY_ONCE)]
        dealt += rng.sample(deck, len(deck))
    return dealt[:count]


async def strike(load, site, name, fault):
    """Lets the fault hit running traffic, and waits until both directions flow again."""
    await load.until(site.pair.in_sync, "the standby to be in sync")
    await busy_moment(load)
    began_s = load.age_s()
    load.kills += 1
    print(f"{load.kills:4} {began_s:6.1f} s  site {load.sites.index(site)}  {name:32}", end="",
          flush=True)
    await fault(load, site)
    await load.flow()
    print(f"flows after {load.age_s() - began_s:5.2f} s", flush=True)
    for place in load.sites:
        assert all(sink.is_alive() for sink in place.sinks.values()), load.story(place.text())


async def play(names, load):
    """The sites take the faults in turn. A flaw ends the run, so its cause is printed last."""
    for name, site in zip(names, itertools.cycle(load.sites)):
        await strike(load, site, name, FAULTS[name])
        if not all(verdict.is_clean() for verdict in load.verdicts()):
            return
