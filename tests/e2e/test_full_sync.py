"""A standby that has been away too long gets a copy of everything while the clients go on; and
either node may die in the middle of it."""

import pytest

from support.crash_load import run_load
from support.flow import Flow, Queue
from support.full_sync import fill, start_with_long_log

MESSAGES = 20_000
FIGURES = ("rows", "rows_about", "bytes", "bytes_about", "rows_per_s", "left_s")


def image(node):
    """Of a full sync, as status tells; None: there is none."""
    status = node.ask("status")
    replication = status and status.get("replication", {})
    return replication.get("image") if replication and replication["phase"] == "image" else None


def has_come(one, rows):
    """Whether the standby has so many rows of the image."""
    now = image(one.standby)
    return bool(now) and now["rows"] >= rows


def log_of(one):
    return one.primary.ask("store info")


def note(node, seen):
    """Keeps the figures of a full sync that is well on its way."""
    now = image(node)
    if not now or not now["rows"] or "left_s" not in now:
        return False
    seen[node.name] = now
    return True


def expect_tidy(one):
    for node in one.nodes:
        one.until(lambda: not node.data("store.old").exists(), "the old data to be removed")
        assert not node.data("store.image").exists()


def test_after_a_long_absence_the_standby_gets_everything_under_load(pair):
    one = pair("--store.log_bytes_max=1M", "--replication.log_bytes_max=8M",
               "--replication.image_bytes_per_s=8M")
    seen = {}

    async def harm(load):
        await load.until(one.in_sync, "the standby to be in sync")
        standby = one.standby
        standby.kill()
        gone_at = log_of(one)["last_lsn"]
        seen["queue"], seen["flow"] = fill(one, "bulk", MESSAGES, 1000)
        filled_at = log_of(one)["last_lsn"]
        await load.until(lambda: log_of(one)["tables_at"] >= filled_at, "the queue in the tables")
        await load.until(lambda: log_of(one)["first_lsn"] > gone_at, "the log to be trimmed")
        standby.launch()
        for node in one.nodes:
            await load.until(lambda: note(node, seen), "figures of the full sync")
        await load.until(one.in_sync, "the standby to be in sync again")

    run_load(one, harm, rate=200)
    for name in "ab":
        assert all(figure in seen[name] for figure in FIGURES), seen[name]
        assert 0 < seen[name]["rows"] < seen[name]["rows_about"], seen[name]
        # The tables may be some seconds old; what they do not have yet comes from the log.
        assert seen[name]["bytes_about"] > MESSAGES * 200, seen[name]
    assert one.primary.name == "b"
    seen["queue"].expect_all(one, seen["flow"])
    one.await_equal()
    expect_tidy(one)


# Where the one dies, as said by the other or by the log of the standby. The image has 190 rows.
PHASES = {
    "early in the image": lambda one: has_come(one, 5),
    "late in the image": lambda one: has_come(one, 90),
    "at its installation": lambda one: one.standby.says("the full sync is complete"),
    "right after it": lambda one: one.standby.says("this node is in sync"),
}


@pytest.mark.parametrize("phase", PHASES)
@pytest.mark.parametrize("victim", ["standby", "primary"])
def test_a_death_during_a_full_sync_loses_nothing(pair, victim, phase):
    one, filled = start_with_long_log(pair, "1500K")
    queue = Queue(one, "later")
    with Flow(one, "later", rate=100) as flow:
        queues = [filled, (queue, flow)]
        one.standby.launch()
        one.until(lambda: PHASES[phase](one), phase)
        killed = getattr(one, victim)
        killed.kill()
        killed.launch()
        one.find_primary()
        one.await_sync()
    one.kill()
    one.launch()
    for queue, flow in queues:
        queue.expect_all(one, flow)
    one.await_equal()
    expect_tidy(one)


def test_a_full_sync_goes_on_where_the_link_was_cut(pair, proxy):
    one, (queue, flow) = start_with_long_log(pair, "500K", peer_ports=proxy.between)
    one.standby.launch()
    for rows in (10, 20, 30):
        one.until(lambda: has_come(one, rows)
                  and one.primary.status()["replication"]["phase"] == "image", f"{rows} rows")
        links = proxy.alive()  # The next one may come before we look.
        proxy.cut()
        one.until(lambda: all(link.over for link in links), "the end of the link")
    one.await_equal()
    # Never from the beginning again.
    assert one.standby.says("a full sync from") == 1, one.text()
    assert one.standby.says("the link to a has ended") == 3, one.text()
    one.kill()
    one.launch()
    queue.expect_all(one, flow)
