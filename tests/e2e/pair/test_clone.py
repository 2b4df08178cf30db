"""A second machine with the identity and the data of a node is refused, and changes nothing."""

import shutil

import pytest

from support.daemon import frozen, stop_and_remove
from support.flow import Flow, Queue
from support.followed import Sites
from support.pair import Node
from support.ports import free_port

pytestmark = pytest.mark.once


class Clone(Node):
    """A copy of a running node that listens on other ports."""

    def __init__(self, original):
        self.original = original
        settings = (option.split("=", 1) for option in original.options[1:])
        super().__init__(original.name, [
            f"{key}=127.0.0.1:{free_port()}" if key.endswith(".listen") else f"{key}={value}"
            for key, value in settings])

    def begin(self):
        with frozen(self.original):
            shutil.copytree(self.original.data(""), self.data(""))
        self.launch()


@pytest.fixture
def clone_of():
    started = []

    def start(original):
        started.append(Clone(original))
        return started[-1]

    yield start
    stop_and_remove([clone for clone in started if not clone.is_away])
    for clone in started:
        clone.remove()


@pytest.fixture
def nodes(pair):
    """A pair in sync, with automatic failover and UDP heartbeats."""
    ports = {"a": free_port(), "b": free_port()}
    started = pair(policy="heartbeat", own=lambda name: [
        f"--heartbeat.{'listen' if node == name else 'peer'}=127.0.0.1:{port}"
        for node, port in ports.items()])
    started.await_sync()
    return started


def is_refused(node):
    return "another machine has its place" in node.status()["failover"].get("waiting_for", "")


@pytest.mark.parametrize("role", ["standby", "primary"])
def test_the_pair_fails_over_in_both_directions_beside_a_clone(nodes, clone_of, role):
    original = getattr(nodes, role)
    [other] = [node for node in nodes.nodes if node is not original]
    queue = Queue(nodes)
    links = nodes.primary.says("has connected from")
    clone = clone_of(original)
    nodes.until(lambda: is_refused(clone), "the refusal")
    assert nodes.primary.says("has connected from") == links and nodes.in_sync()
    with Flow(nodes, rate=100) as flow:
        for _ in range(2):
            claim = f"node '{original.name}', from 127.0.0.1"
            nodes.until(lambda: claim in other.problem("duplicate_node"), "the problem")
            nodes.kill()
            nodes.launch()
            nodes.await_sync()
    queue.expect_all(nodes, flow)
    assert clone.ctl("promote").returncode == 1 and not clone.says("this node is the primary")


def test_the_real_standby_returns_when_a_clone_that_came_first_is_switched_off(nodes, clone_of):
    clone = clone_of(nodes.standby)
    nodes.standby.stop()
    clone.restart()
    nodes.until(lambda: clone.status()["peer"]["in_sync"], "the clone to be admitted")
    nodes.standby.launch()
    nodes.until(lambda: is_refused(nodes.standby), "the refusal")
    nodes.until(lambda: nodes.primary.problem("duplicate_node"), "the problem")
    clone.stop()
    nodes.await_sync()
    nodes.until(lambda: not nodes.primary.problem("duplicate_node"), "the end of the problem")


def test_a_restarted_clone_does_not_let_an_outdated_primary_lead(nodes, clone_of):
    old, successor = nodes.primary, nodes.standby
    clone = clone_of(successor)
    nodes.until(lambda: is_refused(clone), "the refusal")
    old.kill()
    nodes.until(successor.leads, "the takeover")
    successor.stop()
    clone.restart()
    old.launch()
    nodes.until(lambda: old.status() and old.problem("duplicate_node"), "the problem")
    assert not old.leads()
    successor.launch()
    nodes.until(successor.leads, "the return of the successor")


def test_a_clone_of_a_follower_is_refused(tmp_path, clone_of):
    with Sites(tmp_path) as sites:
        sites.await_follower()
        primary, clone = sites.pair.primary, clone_of(sites.far)
        sites.until(lambda: "node 'far'" in primary.problem("duplicate_node"), "the problem")
        sites.until(lambda: is_refused(clone), "the refusal")
        assert sites.follows() and primary.says("far has connected from") == 1
