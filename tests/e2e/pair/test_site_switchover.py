"""Going home without systemd: the test restarts the nodes of the old site with other options, as
`site follow` and `site switchover` do."""

import socket

import pytest

from support.flow import Flow, Queue
from support.followed import Sites
from support.pair import rows

SWITCHOVER = ("site", "switchover", "--handover-only")


@pytest.fixture
def sites(tmp_path):
    with Sites(tmp_path) as deployment:
        deployment.pair.await_sync()
        deployment.await_equal()
        yield deployment


def lose_site(sites):
    sites.await_equal()
    sites.lose_site()
    assert sites.far.ctl("promote", "--force").returncode == 0, sites.far.text()


def follow_far(sites, node):
    """Returns the options that the node has in its pair."""
    in_pair = node.options
    node.options = (*(option for option in in_pair if not option.startswith("--replication.peer=")),
                    f"--follower.of=127.0.0.1:{sites.follower_ports['far']}")
    if not node.is_away:
        node.stop()
    node.launch()
    sites.until(lambda: node.status()["peer"]["in_sync"], f"{node.name} to follow far")
    return in_pair


def reports_two_sites(node):
    return any(row.get("kind") == "two_primary_sites" and not row.get("resolved")
               for row in node.ask_rows("problems") or ())


def test_the_old_site_takes_over_without_loss_and_the_follower_follows_again(sites):
    queue = Queue(sites.pair)
    lose_site(sites)
    a, b = sites.pair.nodes
    with Flow(sites.far, queue.topic, rate=500) as flow:
        in_pair = [follow_far(sites, node) for node in (a, b)]
        assert "Dry run" in a.ctl(*SWITCHOVER, "--dry-run").stdout
        assert sites.far.leads() and not a.leads()
        for _ in range(2):  # The second command finds the work done.
            done = a.ctl(*SWITCHOVER)
            assert done.returncode == 0, done.stderr + sites.far.text()
        assert a.leads()
        flow.broker = a
        sites.until(lambda: sites.far.status()["role"] == "standby", "far to step down")
        for node, options in zip((a, b), in_pair):
            node.options = options
            node.restart()
        before = flow.acknowledged
        sites.until(lambda: flow.acknowledged > before + 100, "messages at the old site")
    sites.pair.await_sync()
    sites.await_equal()
    assert rows(sites.far, "diverged", "list") == []
    assert [node.ctl("health").returncode for node in (a, b, sites.far)] == [0, 0, 0]
    queue.expect_all(a, flow)


def test_the_promoted_follower_keeps_serving_if_the_old_site_cannot(sites):
    queue = Queue(sites.pair)
    lose_site(sites)
    a = sites.pair.primary
    with socket.create_server(("127.0.0.1", a.port)), Flow(sites.far, queue.topic, rate=500) as flow:
        follow_far(sites, a)
        done = a.ctl(*SWITCHOVER)
        assert done.returncode == 1 and "could not serve clients" in done.stderr, done.stderr
        before = flow.acknowledged
        sites.until(lambda: flow.acknowledged > before + 100, "messages at the far site")
    sites.far.kill()
    sites.far.launch()
    sites.until(sites.far.leads, "far to lead again")
    assert not a.leads()
    queue.expect_all(sites.far, flow)


def test_a_follower_cannot_take_the_lead_from_a_pair(sites):
    done = sites.far.ctl(*SWITCHOVER)
    assert done.returncode == 1 and "Only a promoted follower" in done.stderr, done.stderr
    assert sites.pair.primary.leads() and not sites.far.leads()


def test_all_nodes_report_two_leading_sites_until_the_old_one_follows(sites):
    assert sites.far.ctl("promote", "--force").returncode == 0
    a, b = sites.pair.nodes
    for node in (a, b, sites.far):
        sites.until(lambda node=node: reports_two_sites(node), f"a problem on {node.name}")
        assert node.status()["other_site"]["other_primary"]
        health = node.ctl("health")
        assert health.returncode == 1 and "Two sites have a primary" in health.stdout, health.stdout
    assert a.ctl("health", "--serving").returncode == 0
    for node in (b, a):
        follow_far(sites, node)
    sites.until(lambda: not reports_two_sites(sites.far), "the end of the problem")
    assert sites.far.ctl("health").returncode == 0
