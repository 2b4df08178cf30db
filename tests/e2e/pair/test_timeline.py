"""The timeline outlives restarts, the loss of either node, and damage to its file."""

import datetime
import shutil

import pytest

from support.ctl import ctl_of
from support.pair import Pair

pytestmark = pytest.mark.once


@pytest.fixture
def nodes(tmp_path):
    pair = Pair(tmp_path)
    try:
        pair.await_sync()
        yield pair
        pair.stop()
    finally:
        pair.remove()


def changes(node, *words):
    return [row for row in ctl_of(node).rows("events", "--kind=change", *words)
            if row.get("kind") == "change"]


def await_changes(pair, wanted):
    pair.until(lambda: all(changes(node)[:len(wanted)] == wanted for node in pair.nodes),
               "the changes on both nodes")


def test_changes_are_recorded_once_and_outlive_both_machines(nodes):
    a, b = nodes.nodes
    ctl_of(b).text("config", "set", "limits.max_inflight", "4321", "--author=anna")
    ctl_of(b).text("publish", "valve", "confidential", "--retain")
    ctl_of(b).refused("clients", "kick", "nobody")
    ctl_of(b).text("log", "level", "info")
    nodes.until(lambda: len(changes(a)) >= 4, "the change on the standby")
    before = changes(a)
    assert sorted((row["node"], row["code"]) for row in before) == [
        ("a", "config"), ("a", "promote"), ("a", "publish"), ("b", "log level")]
    texts = str([(row["subject"], row["text"]) for row in before])
    assert "'anna', 'Changed limits.max_inflight" in texts and "valve" in texts
    assert "4321" not in texts and "confidential" not in texts
    await_changes(nodes, before)

    for node, loss, status in ((b, "1 message", 0), (a, "0 messages", 1)):
        assert ctl_of(node).run("retained", "delete", "valve").returncode == status
        nodes.until(lambda: f"which deleted {loss}." in str(changes(a)), "the number of messages")

    for lost in (b, a):
        if lost is nodes.primary:
            nodes.switch_over(lost)
        lost.kill()
        shutil.rmtree(lost.data(""))
        lost.launch()
        nodes.await_sync()
        await_changes(nodes, before)

    a.kill()
    b.stop()
    for node in (a, b):
        node.launch()
        assert changes(node)[:len(before)] == before
        node.stop()


def test_a_damaged_timeline_is_reported_and_copied_from_the_other_node(nodes):
    a, b = nodes.nodes
    before = changes(a)
    assert before
    b.stop()
    b.data("timeline/timeline.db-wal").unlink(missing_ok=True)
    b.data("timeline/timeline.db").write_bytes(b"damaged " * 4096)
    b.data("roster.new").mkdir()  # Even root cannot replace the roster now.
    b.launch()
    nodes.await_sync()
    nodes.until(lambda: "timeline.db.damaged" in (b.problem("timeline_failed") or ""), "the problem")
    nodes.until(lambda: "roster' cannot be written" in b.problem("timeline_failed"), "the roster")
    b.data("roster.new").rmdir()
    nodes.until(lambda: "roster'" not in b.problem("timeline_failed"), "the repair of the roster")
    await_changes(nodes, before)


def test_a_period_is_in_the_time_zone_of_the_caller(nodes, monkeypatch):
    ctl = ctl_of(nodes.primary)
    (promotion,) = changes(nodes.primary)
    monkeypatch.setenv("TZ", "IST-5:30")
    zone = datetime.timezone(datetime.timedelta(hours=5.5))
    minute = datetime.datetime.fromtimestamp(promotion["at"] / 1000, zone).strftime("%H:%M")
    for period in (("--since", minute, "--until", f"{minute}:59.999"), ("--since", "-1h")):
        assert changes(nodes.primary, *period) == [promotion]
    assert changes(nodes.primary, "--until", "1 hour ago") == []
    assert "'noon' is not a time" in ctl.refused("history", "--since=noon")

    monkeypatch.setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3")
    assert "(2026-03-29 00:30:00Z) is before --since (2026-03-29 01:10:00Z)" in ctl.refused(
        "history", "--since=2026-03-29 03:10", "--until=2026-03-29 01:30")
