"""A damaged node never outranks a sound one, and refills from it without an operator."""

import contextlib
import random
import time

import pytest

from support.damage import overwrite
from support.full_sync import fill
from support.pair import rows
from support.scale import scaled, seed

BLOCK = 4096
REFILLED = "the full sync is complete"
# The scrub reads a small store several times a second.
SCRUB = "--store.scrub_bytes_per_day=10000G"
SMALL = ("--memory.message_cache_bytes=1M", "--store.log_keep_bytes=1M")


def damage_tables(node):
    largest = max(node.data("store").glob("*.sst"), key=lambda path: path.stat().st_size)
    overwrite(largest, largest.stat().st_size // 2, 1)


def damage_log(node):
    for path in node.data("store").glob("records-*"):
        overwrite(path, 100, path.stat().st_size)


def with_backlog(pair, *options, policy="heartbeat"):
    """Returns a pair, and a queue with its flow. Both nodes have most of it in table files."""
    cluster = pair(*SMALL, *options, policy=policy)
    cluster.await_sync()
    queue, flow = fill(cluster, "bulk", 3000, 1000)
    cluster.until(lambda: all(node.ask("store info")["first_lsn"] > 1 for node in cluster.nodes),
                  "the tables to be on the disk")
    cluster.await_equal()
    return cluster, queue, flow


def await_health(pair):
    def is_healthy():
        pair.find_primary()
        status = pair.standby.ask("status")
        return (status and "resync" not in status["replication"] and pair.in_sync()
                and (pair.primary.ask("verify") or {}).get("verdict") == "equal")

    pair.until(is_healthy, "both nodes to be sound and equal")


def kill_both(pair):
    for node in pair.nodes:
        node.pause()
    for node in pair.nodes:
        node.kill()


def publish_alone(pair):
    """Stops the standby, lets the primary acknowledge a message, and stops the primary."""
    pair.standby.stop()
    with pair.connected() as client:
        client.publish("alone", b"kept", 1, retain=True)
    pair.primary.stop()


def retained(node):
    return [row["topic"] for row in rows(node, "retained", "list", "alone")]


def waits(node):
    return node.status()["failover"].get("waiting_for", "")


@pytest.mark.parametrize("stop", [kill_both, publish_alone])
def test_the_sound_node_leads_and_refills_a_former_primary_that_was_repaired(pair, stop):
    cluster, queue, flow = with_backlog(pair, policy="manual")
    a, b = cluster.nodes
    stop(cluster)
    damage_tables(a)
    a.options += ("--repair",)
    a.launch()
    cluster.until(lambda: "are damaged" in waits(a), "a to say why it waits")
    assert a.status()["replication"]["resync"] == "waiting"
    cluster.until(lambda: "Has damaged data" in a.ctl("problems").stdout, "the problem")
    assert a.ctl("promote").returncode == 1
    b.launch()
    assert cluster.find_primary() is b
    await_health(cluster)
    assert retained(b) == (["alone"] if stop is publish_alone else [])
    queue.expect_all(cluster, flow)
    assert [path.name for path in a.data("quarantine").iterdir()] == ["refilled"]
    assert not rows(a, "diverged", "list")


@pytest.mark.parametrize("forced", ["a", "b"])
def test_if_both_are_damaged_the_one_that_is_not_forced_keeps_what_it_had(pair, forced):
    cluster, _, _ = with_backlog(pair)
    publish_alone(cluster)
    for node in cluster.nodes:
        damage_tables(node)
        node.launch()
    cluster.until(lambda: all("are damaged" in waits(node) for node in cluster.nodes),
                  "both to wait")
    cluster.promote(cluster.nodes["ab".index(forced)], "--force")
    await_health(cluster)
    assert cluster.primary.name == forced
    assert retained(cluster.primary) == (["alone"] if forced == "a" else [])
    assert any(row["messages"] for row in rows(cluster.standby, "diverged", "list"))
    cluster.until(lambda: "Is primary without the data" in cluster.primary.ctl("problems").stdout,
                  "the problem")


def test_neither_leads_if_the_only_copy_of_a_message_is_unreadable(pair):
    cluster, queue, flow = with_backlog(pair)
    a, b = cluster.nodes
    publish_alone(cluster)
    damage_tables(a)
    damage_log(a)
    for node in cluster.nodes:
        node.launch()
    cluster.until(lambda: "The other node is damaged" in waits(b), "b to say why it waits")
    assert b.ctl("promote").returncode == 1
    cluster.promote(b, "--force")
    await_health(cluster)
    queue.expect_all(cluster, flow)
    assert list(a.data("quarantine").glob("[0-9]*/store"))


def test_a_damaged_store_that_cannot_be_kept_is_reported_and_kept_later(pair):
    cluster, _, _ = with_backlog(pair)
    a, b = cluster.nodes
    publish_alone(cluster)
    damage_tables(a)
    damage_log(a)
    a.data("quarantine").touch()
    for node in cluster.nodes:
        node.launch()
    cluster.until(lambda: "The other node is damaged" in waits(b), "b to say why it waits")
    cluster.promote(b, "--force")
    reason = "the damaged store cannot be kept"
    cluster.until(lambda: reason in a.ctl("problems").stdout, "the problem")
    cluster.until(lambda: reason in a.ctl("doctor").stdout, "the finding")
    a.data("quarantine").unlink()
    await_health(cluster)
    assert a.says(REFILLED) == 1 and list(a.data("quarantine").glob("[0-9]*/store"))


def damage_block(node, rng, running):
    """Damages a random block of a random file, but not the zeros at the end of the log."""
    files = sorted(node.data("store").iterdir())
    if running:  # The other files are read only at a start, or rewritten by a running node.
        files = [path for path in files if path.suffix == ".sst" or "records-" in path.name]
    else:
        files = [path for path in files if not path.name.startswith("LOG")]
        files.append(node.data("node.state"))
    with contextlib.suppress(FileNotFoundError):  # A running node deletes files.
        path = rng.choice([path for path in files if path.stat().st_size > 0])
        offset = rng.randrange(len(path.read_bytes().rstrip(b"\0")) + 1) // BLOCK * BLOCK
        print(f"{node.name}, {'running' if running else 'stopped'}: {path.name} at {offset}")
        overwrite(path, offset, BLOCK)


def await_scrub(pair, node, is_refilled):
    """Waits for the refill, or for a whole scrub without a finding. The first scrub that ends may
    have begun before the damage."""
    def has_ended_since(since):
        asked_at = time.monotonic()
        ago_ms = (node.ask("status") or {}).get("scrubbed_ms_ago")
        return ago_ms is not None and asked_at - ago_ms / 1000 > since

    for _ in range(2):
        began = time.monotonic()
        pair.until(lambda: is_refilled() or has_ended_since(began), "a refill or a clean scrub")


@pytest.mark.scaled
@pytest.mark.on_disk
def test_rounds_of_damage_on_one_node_lose_nothing(pair):
    rng = random.Random(seed())
    cluster, queue, flow = with_backlog(pair, SCRUB)
    rounds, detected = scaled(4, 200), 0
    for number in range(rounds):
        node = rng.choice(cluster.nodes)
        refills = node.says(REFILLED)
        running = number % 2 == 1
        if not running:
            rng.choice([node.kill, node.stop])()
        damage_block(node, rng, running)
        if not running:
            node.launch()
        await_scrub(cluster, node, lambda: node.says(REFILLED) > refills)
        await_health(cluster)
        detected += node.says(REFILLED) > refills
        with cluster.connected() as client:
            client.publish(f"round/{number}", b"kept", 1, retain=True)
        # A primary admits a standby that keeps leaving later each time. A new one starts afresh.
        if number % 2 == 1:
            cluster.switch_over(cluster.primary)
            await_health(cluster)
    print(f"damage was detected in {detected} of {rounds} rounds")
    assert detected >= scaled(1, 100)
    assert len(rows(cluster.primary, "retained", "list", "round/#")) == rounds
    queue.expect_all(cluster, flow)
    await_health(cluster)
