"""A disk that cannot be read while the node runs: nothing is dropped, and the node reports it."""

import random
import subprocess

import pytest

from support.ctl import ctl_of
from support.paths import SUPPORT
from support.wait import wait_until

PERSISTENT = {"clean": False, "props": {"session_expiry": 600}}
COUNT = 60
# After a restart, the bodies of the backlog are only in table files.
ON_DISK = "--memory.message_cache_bytes=1M"
FAST_SCRUB = "--store.scrub_bytes_per_day=100000G"


def payload(number):
    return random.Random(number).randbytes(50_000)


def leave_backlog(node):
    with node.connected(client_id="pump", **PERSISTENT) as pump:
        pump.subscribe(("valve", 1))
        pump.disconnect()
    with node.connected() as sender:
        for number in range(COUNT):
            sender.publish("valve", payload(number), 1)


def stop_with_backlog_in_tables(node):
    leave_backlog(node)

    def is_in_tables():
        info = node.ask("store info")
        return info["tables_at"] == info["last_lsn"]

    wait_until(is_in_tables, "the tables to be written", node.text)
    node.stop()


def problems(node):
    return {row["kind"]: row for row in node.ask_rows("problems") or ()
            if "kind" in row and not row["resolved"]}


def await_problem(node, kind):
    return wait_until(lambda: problems(node).get(kind), f"the problem {kind}", node.text)


def flip_bit(node, pattern, share):
    """Damages the largest file that matches, at this share of its size."""
    path = max((node.directory / "data").glob(pattern), key=lambda segment: segment.stat().st_size)
    with path.open("r+b") as file:
        file.seek(int(path.stat().st_size * share))
        byte = file.read(1)[0]
        file.seek(-1, 1)
        file.write(bytes([byte ^ 1]))


def test_a_backlog_that_is_unreadable_for_a_while_arrives_complete_and_in_order(daemon, tmp_path):
    library, flag = tmp_path / "bad_disk.so", tmp_path / "bad"
    subprocess.run(["g++", "-shared", "-fPIC", "-o", library, SUPPORT / "bad_disk.cpp"], check=True)
    node = daemon(ON_DISK, FAST_SCRUB)
    stop_with_backlog_in_tables(node)
    node.wrapper = ["env", f"LD_PRELOAD={library}", f"BAD_DISK={flag}"]
    node.start()
    flag.write_text(".sst")
    with node.connected(client_id="pump", **PERSISTENT) as pump:
        assert await_problem(node, "unreadable_message")["subject"] == "pump"
        assert "Input/output error" in await_problem(node, "store_damaged")["finding"]
        export = ctl_of(node).run("export")
        assert export.returncode != 0 and b"The export is incomplete" in export.stderr
        flag.unlink()
        for number in range(COUNT):
            assert pump.take(qos=1).payload == payload(number)
    assert node.ask("status")["dropped"]["total"] == 0
    wait_until(lambda: "store_damaged" not in problems(node), "a clean scrub", node.text)


@pytest.mark.parametrize("pattern", ["store/*.sst", "store/records-*"])
def test_the_scrub_finds_a_flipped_bit_and_the_advised_repair_ends_the_problem(daemon, pattern):
    node = daemon(FAST_SCRUB)
    stop_with_backlog_in_tables(node)
    node.options = (FAST_SCRUB, "--repair")  # Finds nothing, and must not hide later damage.
    node.start()
    wait_until(lambda: "scrubbed_ms_ago" in node.ask("status"), "a scrub", node.text)
    assert "store_damage" not in node.ask("status")
    flip_bit(node, pattern, 0.5)
    assert "--repair" in await_problem(node, "store_damaged")["remedy"]
    node.stop()
    node.start()
    wait_until(lambda: "scrubbed_ms_ago" in node.ask("status"), "a clean scrub", node.text)
    assert "store_damaged" not in problems(node)


def test_the_scrub_finds_a_damaged_node_state(daemon):
    node = daemon(FAST_SCRUB)
    flip_bit(node, "node.state", 0.5)
    assert "node.state" in await_problem(node, "store_damaged")["finding"]


def test_the_scrub_runs_on_a_standby(pair):
    cluster = pair(FAST_SCRUB)
    leave_backlog(cluster)
    cluster.await_sync()
    flip_bit(cluster.standby, "store/records-*", 0.5)
    cluster.until(lambda: cluster.standby.says("stored data are damaged"),
                  "the standby to report damage")
    assert not cluster.primary.says("stored data are damaged")


def test_a_standby_that_needs_a_damaged_record_gets_a_full_sync(pair):
    cluster = pair()
    cluster.await_sync()
    cluster.standby.stop()
    leave_backlog(cluster)
    cluster.until(lambda: cluster.primary.ask("store info")["tables_at"] > COUNT, "the tables")
    cluster.primary.restart()  # The records are no longer in memory.
    cluster.until(cluster.primary.leads, "the primary to lead again")
    flip_bit(cluster.primary, "store/records-*", 0.5)
    cluster.standby.launch()
    cluster.until(lambda: cluster.standby.says("a full sync from"), "a full sync")
    cluster.until(lambda: cluster.primary.says("stored data are damaged"),
                  "the primary to report damage")
    cluster.until(lambda: (cluster.standby.ask("status") or {}).get("persistent_sessions") == 1,
                  "the session to reach the standby")


def test_the_records_before_and_after_the_damage_are_kept_when_the_peer_is_forced(pair):
    cluster = pair()
    cluster.await_sync()
    damaged, forced = cluster.primary, cluster.standby
    forced.stop()
    leave_backlog(damaged)
    damaged.kill()
    flip_bit(damaged, "store/records-*", 0.3)
    damaged.launch()
    forced.launch()
    cluster.until(lambda: ctl_of(forced).run("promote", "--force").returncode == 0, "the promotion")
    cluster.until(lambda: damaged.says("a full sync has completed"), "a full sync")
    files = (damaged.directory / "data").glob("diverged/diverged-*")
    kept = b"".join(path.read_bytes() for path in files if not path.suffix)
    assert sum(payload(number) in kept for number in range(COUNT)) == COUNT - 1
