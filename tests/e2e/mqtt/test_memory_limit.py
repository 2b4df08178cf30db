"""Buffers follow memory.max_bytes, so a backlog may be many times larger than the memory."""

import concurrent.futures
import random
import re
import shutil

import pytest

from support import wire
from support.capabilities import CGROUP_MOUNTS, require
from support.ctl import ctl_of, dropped
from support.daemon import Daemon, stop_and_remove
from support.scale import scaled, seed
from support.wait import wait_until

pytestmark = [pytest.mark.scaled, pytest.mark.on_disk]

LIMIT = "--memory.max_bytes=128M"
SESSIONS = 8  # The backlog of each one stays below limits.max_queued_bytes.
WINDOW = 50
PERSISTENT = {"clean": False, "props": {"session_expiry": 3600}}
# Replaces every cgroup hierarchy by the directory $0, and runs the other arguments.
WITH_OWN_CGROUPS = """for point in $(findmnt --list --noheadings -t cgroup,cgroup2 -o TARGET); do
  mount --bind "$0" "$point"
done && exec "$@" """


def payload(number, size):
    """Returns bytes that cannot be compressed."""
    return random.Random(number).randbytes(size)


def fill_queues(broker):
    """Publishes for absent clients. Returns the sizes of the messages in each queue."""
    rng = random.Random(seed())
    sizes, left = [], scaled(160 << 20, 1 << 30) // SESSIONS
    while left > 0:
        sizes.append(rng.randint(4 << 10, 64 << 10))
        left -= sizes[-1]

    def fill(session):
        away = broker.connected(client_id=f"away-{session}", **PERSISTENT)
        away.subscribe((f"backlog/{session}", 1))
        away.disconnect()
        with broker.connected() as client:
            for number in range(len(sizes) + WINDOW):
                if number < len(sizes):
                    client.send(wire.publish(f"backlog/{session}", payload(number, sizes[number]),
                                             1, number + 1))
                if number >= WINDOW:
                    client.expect(wire.PUBACK, packet_id=number - WINDOW + 1, reason=0)

    in_parallel(fill)
    return sizes


def empty_queues(broker, sizes):
    def empty(session):
        with broker.connected(client_id=f"away-{session}", **PERSISTENT) as client:
            for number, size in enumerate(sizes):
                assert client.take().payload == payload(number, size), number
            client.ping()

    in_parallel(empty)


def in_parallel(work):
    with concurrent.futures.ThreadPoolExecutor(SESSIONS) as pool:
        list(pool.map(work, range(SESSIONS)))


def assert_no_refusal(broker):
    assert "new clients are refused" not in broker.text()
    assert not dropped(broker)


def print_peak(what, broker):
    with open(f"/proc/{broker.process.pid}/status", encoding="ascii") as status:
        peak = int(re.search(r"VmHWM:\s+(\d+)", status.read())[1])
    print(f"{what}: at most {peak >> 10} MB resident")


def test_a_backlog_beyond_the_limit_waits_on_one_node(daemon):
    broker = daemon(LIMIT)
    sizes = fill_queues(broker)
    assert_no_refusal(broker)
    print_peak("filling", broker)
    broker.restart()
    empty_queues(broker, sizes)
    assert_no_refusal(broker)
    print_peak("start and delivery", broker)


def test_a_backlog_beyond_the_limit_waits_on_a_pair(pair):
    nodes = pair(LIMIT)
    nodes.await_sync()
    sizes = fill_queues(nodes.primary)
    assert_no_refusal(nodes.primary)
    assert nodes.in_sync(), nodes.text()
    print_peak("filling, primary", nodes.primary)
    print_peak("filling, standby", nodes.standby)
    if scaled(False, True):  # A full sync copies the whole backlog.
        nodes.standby.kill()
        shutil.rmtree(nodes.standby.data(""))
        nodes.standby.launch()
        nodes.until(nodes.in_sync, "the full sync", timeout_s=300)
    nodes.await_equal()
    nodes.switch_over(nodes.primary)
    empty_queues(nodes.primary, sizes)
    assert_no_refusal(nodes.primary)
    for node in nodes.nodes:
        print_peak(f"whole run, node {node.name}", node)


def test_an_idle_broker_returns_the_memory_that_it_has_freed(daemon):
    def anonymous_mb():
        with open(f"/proc/{broker.process.pid}/status", encoding="ascii") as status:
            return int(re.search(r"RssAnon:\s+(\d+)", status.read())[1]) >> 10

    # Under this limit, free pages are due after 100 ms instead of 10 s.
    broker = daemon("--memory.max_bytes=512M")
    before = anonymous_mb()
    unfinished = wire.publish("large", payload(0, 900_000))[:-1]
    clients = [broker.connected() for _ in range(64)]
    for client in clients:
        client.send(unfinished)
    wait_until(lambda: anonymous_mb() > before + 48, "the packets to be buffered", anonymous_mb)
    for client in clients:
        client.drop()
    wait_until(lambda: anonymous_mb() < before + 8, "the memory to be returned", anonymous_mb)


def test_a_reload_reads_the_limit_of_the_cgroup_again(tmp_path):
    def set_limit(limit_bytes):
        for name in ("memory.max", "memory.limit_in_bytes"):  # Cgroup v2 and v1.
            (tmp_path / name).write_text(f"{limit_bytes}\n")

    def reported_limit():
        return broker.ask("status")["process"]["memory_available_bytes"]

    require(CGROUP_MOUNTS)
    set_limit(600 << 20)
    broker = Daemon([], lambda _: ["unshare", "--mount", "sh", "-ec", WITH_OWN_CGROUPS, tmp_path])
    try:
        set_limit(700 << 20)
        assert reported_limit() == 600 << 20
        ctl_of(broker).text("config", "reload")
        assert reported_limit() == 700 << 20
    finally:
        stop_and_remove([broker])
