"""A disk that runs full, for real: a small one in memory, mounted in a namespace of the daemon."""

import os
import pathlib
import random
import shutil

import pytest

from support import wire
from support.bridges import act, await_connected, pause, show, write_bridge
from support.capabilities import USER_MOUNTS, require
from support.client import unique
from support.daemon import Daemon, on_disk_of, stop_and_remove
from support.flow import Flow
from support.pair import Node, meeting, write_secret
from support.ports import free_port
from support.rule import NEW, rule
from support.symptoms import PROBLEMS
from support.wait import wait_until

MEGABYTE = 1_000_000
SETTINGS = ["--store.low_bytes=200M", "--store.min_free_bytes=100M", "--store.log_keep_bytes=1M",
            "--limits.max_queued_messages=1000000", "--limits.max_queued_bytes=1G"]
PAYLOAD = os.urandom(20_000)  # Which no compression makes smaller.
QUOTA_EXCEEDED = 0x97
AWAY = {"client_id": "away", "clean": False, "props": {"session_expiry": 1000}}
OUTGOING = 1_000


@pytest.fixture
def small_disk():
    """Returns a function that starts a daemon with data.dir on its own disk of a given size."""
    require(USER_MOUNTS)
    started = []

    def start(size, *options, settings=SETTINGS):
        started.append(Daemon([*settings, *options], lambda directory: on_disk_of(size, directory)))
        return started[-1]

    yield start
    stop_and_remove(started)


def take_room(broker, size):
    """Returns a new file of `size` bytes on the daemon's disk."""
    filler = pathlib.Path(f"/proc/{broker.process.pid}/root{broker.directory}/data/filler")
    with open(filler, "wb") as taken:
        os.posix_fallocate(taken.fileno(), 0, size)
    return filler


def refuses_a_new_session(broker, version):
    with broker.client(version) as client:
        client.send(wire.connect(unique("new"), version, login=broker.login, clean=False,
                                 props={"session_expiry": 1000}))
        return client.receive() is None


@rule("a full disk refuses what is new, loses nothing, and serves again when there is room", NEW)
def test_full_and_back(small_disk, version, symptoms):
    broker = small_disk(260 * MEGABYTE)
    with broker.connected(version, **AWAY) as away:
        away.subscribe(("t", 1))
        away.disconnect()
    with broker.connected(version) as sender:
        count = 0
        while True:
            puback = sender.publish("t", b"%08d" % count + PAYLOAD, 1, 1 + count % 1000)
            if puback.reason == QUOTA_EXCEEDED:
                break
            assert puback.reason == 0 and count < 30_000, f"never full, after {count} messages"
            count += 1
        assert count > 1_000
        # The store may free its log at any moment. This file alone keeps the disk low.
        filler = take_room(broker, 61 * MEGABYTE)
        wait_until(lambda: refuses_a_new_session(broker, version), "the disk to be low",
                   broker.text)
        symptoms.expect(broker, [(39, "disk full", PROBLEMS,
                                  "Its disk is nearly full, so no new messages are stored. Free")])
        # A message that needs no room is still accepted.
        assert sender.publish("nobody/listens", b"", 1, 1).reason != QUOTA_EXCEEDED
    filler.unlink()
    with broker.connected(version, **AWAY) as away:
        assert [int(away.take().payload[:8]) for _ in range(count)] == list(range(count))
        with broker.connected(version) as sender:
            wait_until(lambda: sender.publish("t", b"again", 1, 1).reason != QUOTA_EXCEEDED,
                       "space on the disk", lambda: broker.ask("store info"))
        away.take("again")
    broker.await_text("has enough space again")


def test_what_comes_over_a_bridge_waits_at_the_other_site(small_disk, daemon, tmp_path):
    """Row 12 of docs/reference/bridges.md. Messages queued for that site still go out: this makes
    room."""
    there = daemon()
    broker = small_disk(
        420 * MEGABYTE, "--bridge.file="
        f"{write_bridge(tmp_path / 'b.conf', there.port, 'in/# in 2', 'out/# out 2')}")
    await_connected(broker)
    with broker.connected(**AWAY) as away, there.connected(**AWAY) as reader:
        away.subscribe(("in/#", 2))
        reader.subscribe(("out/#", 2))
    pause(broker)
    with broker.connected() as here, there.connected() as sender:
        for n in range(OUTGOING):
            here.publish("out/a", str(n), 1, 1 + n)
        filler = take_room(broker, 330 * MEGABYTE)
        broker.await_text("store.low_bytes")
        for n in range(100):
            sender.publish("in/a", str(n), 1 + n % 2, 1 + n)
    act(broker, "resume")
    with there.connected(**AWAY) as reader:
        for n in range(OUTGOING):
            reader.take(str(n))
    wait_until(lambda: "no room" in show(broker).get("last_error", ""), "the refusal", broker.text)
    filler.unlink()
    with broker.connected(**AWAY) as away:
        for n in range(100):
            away.take(str(n))
        away.expect_silence()


def test_a_node_of_a_pair_starts_although_its_disk_is_low(tmp_path):
    low = shutil.disk_usage(tmp_path).free + 10_000 * MEGABYTE
    secret = write_secret(tmp_path / "secret")
    node = Node("a", (*meeting(free_port(), free_port(), secret), f"--store.low_bytes={low}"))
    try:
        node.await_text("has less than store.low_bytes free")
        assert node.status()["role"] == "standby"
        node.stop()
    finally:
        node.remove()


@pytest.fixture
def default_limits(monkeypatch):
    monkeypatch.setattr("support.profile.SMALL_RESERVE", "--limits.max_queued_bytes=1G")


@pytest.mark.once
def test_a_small_disk_fills_up_and_recovers_with_the_default_limits(small_disk, default_limits):
    broker = small_disk(250 * MEGABYTE, settings=())
    with broker.connected(**AWAY) as away:
        away.subscribe(("t", 1))
        away.disconnect()
    with broker.connected() as sender:
        count = next(number for number in range(12_500)
                     if sender.publish("t", os.urandom(20_000), 1).reason == QUOTA_EXCEEDED)
        assert count * 20_000 > 60 * MEGABYTE
        with broker.connected(**AWAY) as away:
            for _ in range(count):
                away.take()
            wait_until(lambda: sender.publish("t", b"again", 1).reason == 0, "space", broker.text)


@pytest.mark.once
def test_compactions_find_room_on_a_small_disk(small_disk, default_limits):
    broker, topics = small_disk(250 * MEGABYTE, settings=()), random.Random(0)
    with broker.connected() as sender:
        for _ in range(8_000):
            puback = sender.publish(f"r/{topics.randrange(2_000)}", os.urandom(50_000), 1,
                                    retain=True)
            assert puback.reason < 0x80 or puback.reason == QUOTA_EXCEEDED


@pytest.mark.once
def test_the_log_for_an_absent_standby_does_not_fill_a_small_disk(pair, default_limits):
    require(USER_MOUNTS)
    nodes = pair()
    for node in reversed(nodes.nodes):
        node.wrapper = on_disk_of(250 * MEGABYTE, node.directory)
        node.restart()
        nodes.await_sync()
        nodes.switch_over(node)
        nodes.await_sync()
    nodes.standby.stop()
    with Flow(nodes, size=100_000, rate=400, retain=True) as flow:
        nodes.until(lambda: flow.acknowledged > 2_600, "more log than the disk could hold")
    nodes.standby.launch()
    nodes.await_equal()
    assert not any(node.says("store.low_bytes") for node in nodes.nodes), nodes.text()
