"""A start after a crash is reported, and so are the messages that the crash may have cost."""

import re

import pytest

from support.capabilities import USER_MOUNTS, require
from support.ctl import ctl_of
from support.wait import wait_until

pytestmark = pytest.mark.once


def test_a_crash_shows_in_the_status_and_the_events_until_an_orderly_restart(daemon):
    broker = daemon()
    broker.restart()
    wait_until(lambda: broker.problem("unclean_start"), "the problem", broker.text)
    assert "after a crash" in ctl_of(broker).text("status")
    assert broker.ask("health")["ready"]
    broker.stop()
    broker.start()
    starts = [row for row in broker.ask_rows("events") if row["code"] == "started"]
    assert ["crash" in row["text"] for row in starts] == [False, True, False]
    assert not broker.problem("unclean_start")


@pytest.mark.parametrize("mode", ["written", "flushed"])
def test_after_a_power_cut_of_both_nodes_only_written_reports_a_loss(pair, tmp_path, mode):
    require(USER_MOUNTS)
    nodes = pair(mode=mode, policy="heartbeat")
    nodes.await_equal()
    (tmp_path / "boot_id").write_text("another boot\n")
    for node in nodes.nodes:
        node.pause()
    for node in nodes.nodes:
        node.kill()
    for node in nodes.nodes:
        node.wrapper = ["unshare", "--map-root-user", "--mount", "sh", "-c",
                        'mount --bind "$0" /proc/sys/kernel/random/boot_id && exec "$@"',
                        tmp_path / "boot_id"]
        node.launch()
    nodes.find_primary()
    for node in nodes.nodes:
        nodes.until(lambda: node.problem("unclean_start").count("lost power") == 2, "both crashes")
        if mode == "written":
            finding = nodes.until(lambda: node.problem("possible_loss"), "the possible loss")
            assert re.search(r"may have been lost when both nodes crashed at about \d{4}-", finding)
        else:
            assert not node.problem("possible_loss")
