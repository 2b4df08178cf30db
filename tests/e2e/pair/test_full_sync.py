"""A standby that has been away too long gets a copy of everything while the clients go on; and
either node may die in the middle of it."""

import math

import pytest

from support.capabilities import MOUNTS, require
from support.crash_load import run_load
from support.flow import Flow, Queue
from support.full_sync import fill, start_with_long_log

MESSAGES = 20_000
STATS_KEYS = ("rows", "estimated_rows", "bytes", "estimated_bytes", "rows_per_s", "remaining_s")


def image(node):
    """Returns the status of the full sync, or None if there is none."""
    status = node.ask("status")
    replication = status and status.get("replication", {})
    return replication.get("full_sync") if replication and replication["phase"] == "full sync" else None


def rows_taken(pair):
    """The rows of the image that the standby has; 0 outside a full sync. The bytes that status shows
    are only an estimate."""
    return (image(pair.standby) or {"rows": 0})["rows"]


def log_of(pair):
    return pair.primary.ask("store info")


def note(node, seen):
    """Keeps the stats of a full sync that is well under way."""
    now = image(node)
    if not now or not now["rows"] or "remaining_s" not in now:
        return False
    seen[node.name] = now
    return True


def expect_tidy(pair):
    for node in pair.nodes:
        pair.until(lambda: not node.data("store.old").exists(), "the old data to be removed")
        assert not node.data("store.image").exists()


@pytest.mark.scaled
def test_after_a_long_absence_the_standby_gets_everything_under_load(pair, proxy):
    cluster = pair("--store.log_keep_bytes=1M", "--replication.log_keep_bytes=8M",
                   "--replication.full_sync_bytes_per_s=8M", peer_ports=proxy.between)
    seen = {}

    async def harm(load):
        await load.until(cluster.in_sync, "the standby to be in sync")
        standby = cluster.standby
        standby.kill()
        gone_at = log_of(cluster)["last_lsn"]
        seen["queue"], seen["flow"] = fill(cluster, "bulk", MESSAGES, 1000)
        filled_at = log_of(cluster)["last_lsn"]
        await load.until(lambda: log_of(cluster)["tables_at"] >= filled_at,
                         "the queue in the tables")
        await load.until(lambda: log_of(cluster)["first_lsn"] > gone_at, "the log to be trimmed")
        proxy.to["b"].stall(after_bytes=4_000_000)  # The full sync lasts until the test has looked.
        standby.launch()
        for node in cluster.nodes:
            await load.until(lambda: note(node, seen), "stats of the full sync")
        proxy.to["b"].resume()
        await load.until(cluster.in_sync, "the standby to be in sync again")

    run_load(cluster, harm, rate=200)
    for name in "ab":
        assert all(metric in seen[name] for metric in STATS_KEYS), seen[name]
        assert 0 < seen[name]["rows"] < seen[name]["estimated_rows"], seen[name]
        # The tables may be some seconds old; what they do not have yet comes from the log.
        assert seen[name]["estimated_bytes"] > MESSAGES * 200, seen[name]
    assert cluster.primary.name == "b"
    seen["queue"].expect_all(cluster, seen["flow"])
    cluster.await_equal()
    expect_tidy(cluster)


# For each phase in which a node dies: the bytes after which the link stalls, so that a slow test
# does not miss the phase, and how the phase shows. The image has 6 MB.
PHASES = {
    "early in the image": (1_500_000, rows_taken),
    "late in the image": (5_000_000, rows_taken),
    "at its installation": (math.inf, lambda pair: pair.standby.says("the full sync is complete")),
    "right after it": (math.inf, lambda pair: pair.standby.says("this node is in sync") > 1),
}


@pytest.mark.parametrize("phase", PHASES)
@pytest.mark.parametrize("victim", ["standby", "primary"])
def test_a_death_during_a_full_sync_loses_nothing(pair, proxy, victim, phase):
    stall_after_bytes, is_reached = PHASES[phase]
    cluster, filled = start_with_long_log(pair, "4M", peer_ports=proxy.between)
    queue = Queue(cluster, "later")
    with Flow(cluster, "later", rate=100) as flow:
        queues = [filled, (queue, flow)]
        proxy.to["b"].stall(stall_after_bytes)
        cluster.standby.launch()
        if stall_after_bytes < math.inf:
            cluster.until(proxy.to["b"].is_stalled, "the link to stall")
        cluster.until(lambda: is_reached(cluster), phase)
        killed = getattr(cluster, victim)
        killed.kill()
        proxy.cut()
        proxy.to["b"].resume()
        killed.launch()
        cluster.find_primary()
        cluster.await_sync()
    cluster.kill()
    cluster.launch()
    for queue, flow in queues:
        queue.expect_all(cluster, flow)
    cluster.await_equal()
    expect_tidy(cluster)


def test_a_full_sync_goes_on_where_the_link_was_cut(pair, proxy):
    cluster, (queue, flow) = start_with_long_log(pair, "4M", peer_ports=proxy.between)
    proxy.to["b"].stall()
    cluster.standby.launch()
    rows = 0
    for cuts in (1, 2, 3):
        proxy.to["b"].stall(after_bytes=1_500_000)  # The full sync cannot end before the cut.
        cluster.until(proxy.to["b"].is_stalled, "a new link to stall")
        cluster.until(lambda: rows_taken(cluster) > rows, "more of the image")
        rows = rows_taken(cluster)
        proxy.cut()
        cluster.until(lambda: cluster.standby.says("the link to a has ended") >= cuts,
                      "the link to end")
    proxy.to["b"].resume()
    cluster.await_equal()
    # Never from the beginning again.
    assert cluster.standby.says("a full sync from") == 1, cluster.text()
    assert cluster.standby.says("the link to a has ended") == 3, cluster.text()
    cluster.kill()
    cluster.launch()
    queue.expect_all(cluster, flow)


def test_a_full_sync_that_keeps_failing_is_reported(pair):
    require(MOUNTS)
    cluster, _ = start_with_long_log(pair, "1G")
    standby, blocked = cluster.standby, cluster.standby.data("store.image") / "mount"
    blocked.mkdir(parents=True)
    standby.wrapper = ["unshare", "--mount", "sh", "-c", 'mount -t tmpfs tmpfs "$0" && exec "$@"',
                       blocked]
    standby.launch()
    reason = f"the full sync has failed: {blocked.parent} cannot be removed"
    cluster.until(lambda: reason in standby.ctl("problems").stdout, "the problem")
    cluster.until(lambda: reason in standby.ctl("doctor").stdout, "the finding")
    blocked.rmdir()  # This also ends the mount in the daemon's namespace.
    cluster.await_equal()
