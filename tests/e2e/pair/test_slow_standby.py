"""A standby that stands still, or a link that is slow: acknowledgements wait for it as long as they
may, then the primary goes on alone, and the standby comes back. One that has missed something says
so, and does not lead unless it is forced."""

import time

import pytest

from support.flow import Flow
from support.scale import scaled
from support.symptoms import PROBLEMS

TIMEOUT_MS = 3000  # A stall of two seconds does not reach it.
TIMEOUT = f"--replication.timeout_ms={TIMEOUT_MS}"
MEGABYTE = 1_000_000


def is_alone(pair):
    return pair.primary.status()["replication"]["acknowledges"] == "alone"


def timeouts(pair):
    """Counts how often the primary has given its standby up after replication.timeout_ms."""
    return pair.primary.says(f"the standby is lost: it has not responded for {TIMEOUT_MS} ms")


def lag_bytes(pair):
    return pair.primary.status()["replication"]["lag_bytes"]


@pytest.mark.parametrize("mode", ["received", "written", "flushed"])
def test_a_standby_that_stands_still_delays_acknowledgements_once(pair, mode):
    cluster = pair(TIMEOUT, mode=mode)
    cluster.await_sync()
    with Flow(cluster, rate=200, retain=True) as flow:
        cluster.until(lambda: flow.acknowledged >= 20, "traffic")
        began = time.monotonic()
        cluster.standby.pause()
        before = flow.acknowledged + flow.window
        cluster.until(lambda: flow.acknowledged > before, "acknowledgements without the standby")
        assert time.monotonic() - began > TIMEOUT_MS / 1000 / 2, "they did not wait for it"
        assert is_alone(cluster)
        cluster.standby.go_on()
        cluster.await_sync()
    assert timeouts(cluster) == 1, cluster.text()
    cluster.await_equal()


@pytest.mark.scaled
def test_the_memory_of_the_primary_is_bounded_while_the_standby_stands_still(pair):
    """It holds neither a link nor payloads for it. tests/bench/replicated.py measures the rest."""
    cluster = pair(TIMEOUT, "--memory.message_cache_bytes=1M")
    cluster.await_sync()
    size, count = 50_000, scaled(800, 2000)
    with Flow(cluster, size=size, retain=True) as flow:
        cluster.until(lambda: flow.acknowledged >= count // 10, "the first tenth")
        cluster.standby.pause()
        wanted = flow.acknowledged + count
        cluster.until(lambda: flow.acknowledged >= wanted, f"{size * count} bytes")
        assert is_alone(cluster) and not cluster.primary.status()["peer"]["connected"]
        assert cluster.primary.ask("store info")["memory"]["bodies_bytes"] <= 1 << 20
    cluster.standby.go_on()
    cluster.await_equal()


def test_a_link_slower_than_the_load_delays_acknowledgements_at_most_so_long(pair, proxy):
    cluster = pair(TIMEOUT, peer_ports=proxy.between)
    cluster.await_sync()
    with Flow(cluster, size=5000, rate=100, retain=True) as flow:
        cluster.until(lambda: flow.acknowledged >= 20, "traffic")
        proxy.to["b"].bytes_per_s = 15_000  # The flow's window takes 5 s.
        cluster.until(lambda: is_alone(cluster), "the primary to go on alone")
        before = flow.acknowledged
        cluster.until(lambda: flow.acknowledged >= before + 300, "traffic without the standby")
        proxy.to["b"].bytes_per_s = 0
        cluster.await_sync()
    # Both nodes have this timeout, and either may be the first to end the link.
    assert timeouts(cluster) or cluster.standby.says(f"has been silent for {TIMEOUT_MS} ms"), \
        cluster.text()
    cluster.await_equal()


def test_a_standby_that_slows_publishers_down_is_a_problem(pair, proxy, symptoms):
    cluster = pair(peer_ports=proxy.between)
    cluster.await_sync()
    proxy.to["b"].delay_s = 0.2
    with Flow(cluster, retain=True):
        symptoms.expect(cluster.primary, [
            (35, "all publishers wait: the standby is slow", PROBLEMS,
             "standby Acknowledgements take ... ms, because the standby confirms late")])
    proxy.to["b"].delay_s = 0


@pytest.mark.parametrize("lag_max", [MEGABYTE, 12 * MEGABYTE])
def test_async_slows_publishers_down_to_what_the_standby_takes(pair, proxy, lag_max):
    """The data that would be lost with the primary is measured on the link itself."""
    cluster = pair(f"--replication.max_lag_bytes={lag_max}", mode="async", peer_ports=proxy.between)
    cluster.await_sync()
    speed, size = 500_000, 20_000
    link, before = proxy.to["b"], proxy.to["b"].passed
    link.bytes_per_s = speed
    lags = []

    def is_slowed():
        lags.append(flow.acknowledged * size - (link.passed - before))
        assert lags[-1] < lag_max + 2 * MEGABYTE, f"{lags[-1]} bytes behind"
        told = lag_bytes(cluster)
        assert told < lag_max + 2 * MEGABYTE, f"status tells of {told} bytes"
        return flow.acknowledged * size >= lag_max + 3 * speed

    with Flow(cluster, size=size, retain=True) as flow:
        cluster.until(is_slowed, "publishers that are slowed")
        assert max(lags) > lag_max / 2, lags
        assert not is_alone(cluster)
        link.bytes_per_s = 0
    cluster.await_equal()


def leave_behind(pair, proxy):
    """The standby stands still until the primary goes on without it, and then cannot reach it."""
    # Before the primary calls again. The link stays, so what is on its way still arrives.
    proxy.refusing = True
    pair.until(lambda: len(proxy.alive()) == 1, "the other calls to end")
    link = proxy.alive()[0]
    pair.standby.pause()
    with pair.connected() as client:
        for number in range(5):
            client.publish(f"missed/{number}", b"alone", 1, retain=True)
    pair.until(lambda: is_alone(pair), "the primary to go on alone")
    # The standby's timeout is over, so it reads only what is there when it wakes.
    pair.until(lambda: pair.standby.name in link.drained, "the last words of the primary to pass")
    pair.standby.go_on()
    pair.until(lambda: pair.standby.status()["replication"]["outdated"], "the standby to know")


def test_a_standby_that_missed_something_leads_only_if_it_is_forced(pair, proxy):
    cluster = pair(TIMEOUT, peer_ports=proxy.between)
    old, new = cluster.nodes
    cluster.await_sync()
    leave_behind(cluster, proxy)
    cluster.until(lambda: not new.status()["peer"]["connected"], "the end of the link")
    here = new.status()["lsn"]

    done = new.ctl("promote")
    assert done.returncode == 1, done.stdout
    for part in ("continued without this node", f"This node's log ends at {here} of term 1",
                 "the peer's was last seen at ", "'promote --force'"):
        assert part in done.stderr, done.stderr
    new.kill()
    new.launch()
    assert "continued without this node" in new.ctl("promote").stderr  # It is written down.

    cluster.promote(new, "--force")
    with new.connected() as client:
        client.publish("since", b"forced", 1, retain=True)
    assert old.leads()  # Nobody has told it.
    there = old.status()["lsn"]
    proxy.allow()
    cluster.await_equal()
    assert cluster.primary is new and new.status()["term"] == 1001
    names = sorted(path.name for path in old.data("diverged").iterdir() if not path.suffix)
    # The tail that only the old primary had, and all data if a full sync has replaced them.
    replaced = [f"data-1-{there}"] if old.says("the full sync is complete") else []
    assert names == [*replaced, f"diverged-1-{here + 1}"], names
    assert old.says(f"records {here + 1} to {there} of term 1 are not in the log of b") == 1, (
        cluster.text())
