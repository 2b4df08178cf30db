"""A broker whose files are deleted, moved or replaced stops acknowledging, and says why."""

import os
import shutil

import pytest

from support import wire
from support.client import TIMEOUT_S
from support.daemon import frozen
from support.flow import Flow, Queue

pytestmark = pytest.mark.once


def newest_segment(data):
    return max(data.glob("store/records-*"))


def move(data):
    return data.rename(data.with_name("moved"))


LOG_LOSSES = {
    "segment deleted": lambda data: newest_segment(data).unlink(),
    "segment emptied": lambda data: os.truncate(newest_segment(data), 0),
    "store deleted": lambda data: shutil.rmtree(data / "store"),
    "directory deleted": shutil.rmtree,
    "directory moved": move,
    "directory replaced": lambda data: shutil.copytree(move(data), data),
}


def expect_exit(node):
    assert node.process.wait(TIMEOUT_S) != 0
    assert "was deleted, moved or replaced" in node.text()


def start_afresh(broker):
    shutil.rmtree(broker.directory / "data", ignore_errors=True)
    broker.start()


@pytest.mark.parametrize("loss", LOG_LOSSES)
def test_not_even_the_next_message_is_acknowledged(daemon, loss):
    broker = daemon()
    with broker.connected() as client:
        with frozen(broker):
            LOG_LOSSES[loss](broker.directory / "data")
            client.send(wire.publish("valve", b"open", 1, 1, True))
        assert client.receive() is None
    expect_exit(broker)
    start_afresh(broker)


@pytest.mark.parametrize("pattern", ["*.sst", "MANIFEST-*", "CURRENT", "log-end", "records-*"])
def test_an_idle_broker_notices_each_kind_of_file(daemon, pattern):
    broker = daemon()
    Queue(broker)
    broker.stop()  # This flushes the tables.
    broker.start()
    max(broker.directory.glob(f"data/store/{pattern}")).unlink()
    expect_exit(broker)
    start_afresh(broker)


@pytest.mark.parametrize("role", ["primary", "standby"])
@pytest.mark.parametrize("loss", ["segment deleted", "directory deleted", "directory replaced"])
def test_in_a_pair_the_other_node_serves_and_refills_it(pair, role, loss):
    nodes = pair(policy="heartbeat")
    nodes.await_sync()
    victim, queue = getattr(nodes, role), Queue(nodes)
    with Flow(nodes, rate=200) as flow:
        nodes.until(lambda: flow.acknowledged > 20, "some messages")
        with frozen(victim):
            LOG_LOSSES[loss](victim.data(""))
        expect_exit(victim)
        nodes.find_primary()
        sent = flow.sent
        nodes.until(lambda: flow.acknowledged > sent, "further messages")
    victim.launch()
    nodes.await_equal()
    nodes.switch_over(victim)
    queue.expect_all(nodes, flow)
