"""store.commit_window_ms: messages share a commit, and only awaited records are synced at once."""

import contextlib
import pathlib
import re
import select
import time

from support import profile, wire
from support.monitoring import ANY_PORT, metrics, value
from support.pair import as_shipped
from support.wait import wait_until

WINDOW = "--store.commit_window_ms=1000"


def syncs(broker):
    return value(metrics(broker), "tandemq_fsync_duration_seconds", "_count")


def uptime_s(broker):
    return value(metrics(broker), "tandemq_uptime_seconds")


def publish(client, topic, qos=1):
    """Publishes a retained message, which is logged even without subscribers."""
    client.send(wire.publish(topic, b"x", qos, 1, retain=True))


def test_messages_of_many_devices_share_a_sync_and_survive_a_crash(daemon):
    broker = daemon(ANY_PORT, "--store.commit_window_ms=200")
    devices = [broker.connected() for _ in range(100)]
    # A client that publishes right after its CONNACK counts as one that waits for each answer.
    connected_at = uptime_s(broker)
    wait_until(lambda: uptime_s(broker) > connected_at + 0.5, "a pause of the devices")
    before = syncs(broker)
    for n, device in enumerate(devices):
        publish(device, f"plant/{n}")
        metrics(broker)  # The next message comes in a batch of its own.
    for device in devices:
        device.expect(wire.PUBACK)
    assert syncs(broker) - before < 50
    broker.kill()
    broker.start()
    assert broker.ask("status")["retained"]["count"] == len(devices)


def epoll_masks(fdinfo):
    """Returns the event mask of each entry of an epoll instance; see proc_pid_fdinfo(5)."""
    with contextlib.suppress(FileNotFoundError):  # The descriptor has been closed.
        return [int(mask, 16) for mask in re.findall(r"events: +(\w+)", fdinfo.read_text())]
    return []


def test_a_primary_polls_its_clients_under_a_steady_load_and_loses_nothing(pair):
    cluster = pair(mode="flushed", policy="heartbeat", timing=as_shipped)
    term = cluster.primary.status()["term"]
    devices = [cluster.connected() for _ in range(400)]
    # Each hub has an epoll instance whose only entry is the set of its sockets.
    descriptors = pathlib.Path(f"/proc/{cluster.primary.process.pid}/fdinfo").iterdir()
    hubs = [fdinfo for fdinfo in descriptors if len(epoll_masks(fdinfo)) == 1]
    sent = 0

    def is_polling():
        return any(not mask & select.EPOLLIN for hub in hubs for mask in epoll_masks(hub))

    def polls_during_a_round():
        nonlocal sent
        began, has_polled = time.monotonic(), False
        for n, device in enumerate(devices):
            time.sleep(max(0, began + n / 1000 - time.monotonic()))  # 1,000 messages a second.
            publish(device, f"plant/{sent + n}")
            has_polled |= is_polling()
        sent += len(devices)
        for device in devices:
            device.expect(wire.PUBACK)
        return has_polled

    for _ in range(3):
        if profile.threads == "always":  # The core must not touch a hub on another thread.
            assert hubs and not polls_during_a_round()
        else:
            wait_until(polls_during_a_round, "the core thread to poll")
    wait_until(lambda: not is_polling(), "the idle core thread to watch its sockets again")
    assert cluster.primary.status()["term"] == term
    survivor = cluster.standby
    cluster.primary.kill()
    wait_until(survivor.leads, "the takeover")
    assert survivor.status()["retained"]["count"] == sent


def test_a_publisher_that_waits_for_each_puback_does_not_wait_for_the_window(daemon):
    """With a window for each message the test would run into its timeout."""
    with daemon(WINDOW).connected() as client:
        for n in range(1, 1001):
            assert client.publish("t", b"x", 1, n, retain=True).reason < 0x80


def test_retained_qos_0_is_synced_about_once_a_second(daemon):
    broker = daemon(ANY_PORT)
    with broker.connected() as client:
        before, first = syncs(broker), broker.ask("status")["lsn"]
        for n in range(50):
            publish(client, f"home/{n}", qos=0)
            wait_until(lambda: broker.ask("status")["lsn"] > first + n, "its record")
        assert syncs(broker) - before < 25
        wait_until(lambda: syncs(broker) > before, "a sync")
