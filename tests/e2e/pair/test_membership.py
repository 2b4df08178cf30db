"""The data of a node of a pair, or of a follower, are never opened as a single broker."""

import shutil

import pytest

from support.daemon import run_daemon
from support.followed import Sites

pytestmark = pytest.mark.once

# A node of a pair that runs the preview writes this file.
ROLE_EVENTS = ("tandemq role events 1\n60207165e82f0b5f\t"
               "1798559922188\t0\t\tstarted\treconciling\tit has no primary yet\n")


def contents(node):
    return {path: path.read_bytes() for path in node.data("").rglob("*") if path.is_file()}


@pytest.mark.parametrize("has_mark", [True, False], ids=["current", "preview"])
def test_no_member_starts_as_a_single_broker_until_the_operator_says_so(tmp_path, has_mark):
    with Sites(tmp_path) as sites:
        a, b = sites.pair.nodes
        with a.connected() as client:
            client.publish("valve", "open", 1, retain=True)
        sites.pair.await_equal()
        sites.await_equal()
        sites.far.stop()
        b.stop()
        a.await_text("this node continues alone")
        a.kill()
        for node in (a, b, sites.far):
            if not has_mark:
                node.data("membership").unlink()
                node.data("role.events").write_text(ROLE_EVENTS)
            data_dir, before = f"--data.dir={node.data('')}", contents(node)
            for words in ((), ("--repair",), ("--check-config",), ("--cluster.id=other",)):
                done = run_daemon(data_dir, *words)
                assert done.returncode == 1 and "--make-single" in done.stderr, done
            assert run_daemon(data_dir, *node.options, "--make-single").returncode == 1
            assert contents(node) == before

            assert run_daemon(data_dir, "--make-single").returncode == 0
            node.options = (f"--node.id={node.name}",)
            node.start()
            assert [row["topic"] for row in node.ask_rows("retained list")] == ["valve"]


def test_a_member_whose_data_were_removed_is_a_new_single_broker(pair):
    node = pair().primary
    node.stop()
    shutil.rmtree(node.data("store"))
    node.data("node.state").unlink()
    node.options = ()
    node.start()
    node.restart()
    assert node.leads()


def test_a_standby_that_has_lost_its_node_state_does_not_start_alone(pair):
    nodes = pair()
    nodes.await_sync()
    primary, standby = nodes.primary, nodes.standby
    standby.stop()
    primary.stop()
    standby.data("node.state").unlink()
    standby.launch()
    nodes.until(lambda: "--force" in str(standby.status()), "the wait")
    assert not standby.leads()
    primary.launch()
    nodes.await_sync()


def test_a_second_process_leaves_the_data_of_a_running_broker_alone(daemon):
    done = run_daemon(f"--data.dir={daemon().directory / 'data'}")
    assert done.returncode == 1 and "data is in use by another process" in done.stderr, done
