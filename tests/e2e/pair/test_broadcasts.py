"""One message for thousands of sessions, on a pair with the default timeouts."""

import collections
import json
import random
import subprocess
import time

import pytest

from support import wire
from support.broadcasts import TOPIC, device, import_sessions
from support.ctl import ctl_of
from support.pair import as_shipped
from support.paths import CTL
from support.scale import scaled, seed
from support.sessions import keep
from support.wait import TIMEOUT_S

pytestmark = pytest.mark.scaled
SESSIONS, BROADCASTS, FAILOVERS = scaled((5_000, 20, 2), (50_000, 200, 10))


def start_fleet(pair, *options, **how):
    cluster = pair(*options, mode="flushed", **how)
    import_sessions(cluster.primary, SESSIONS, qos=2)
    cluster.await_equal()
    return cluster


def sender_of(broker):
    return broker.connected(client_id="sender", **keep(wire.V5))


def expect_each_message_once_in_order(pair):
    payloads, counts = {}, collections.Counter()
    with subprocess.Popen([CTL, f"--socket={pair.primary.directory / 'admin.sock'}", "export"],
                          stdout=subprocess.PIPE) as export:
        for line in map(json.loads, export.stdout):
            if line["type"] == "message":
                payloads[line["id"]] = int(line["payload"])
            elif line["type"] == "queued":
                assert payloads[line["message"]] == counts[line["client"]], line
                counts[line["client"]] += 1
    assert export.returncode == 0
    assert counts == {device(number): BROADCASTS for number in range(SESSIONS)}
    for name in (device(0), device(SESSIONS - 1)):
        with pair.connected(client_id=name, **keep(wire.V5)) as client:
            for number in range(BROADCASTS):
                client.take(b"%d" % number)
    ctl_of(pair.primary).text("verify")


def test_broadcasts_cause_no_failover(pair):
    cluster = start_fleet(pair, policy="heartbeat", timing=as_shipped)
    term = cluster.primary.status()["term"]
    with sender_of(cluster) as sender:
        for number in range(BROADCASTS):
            assert sender.publish(TOPIC, b"%d" % number, qos=2).reason == 0
    assert cluster.primary.leads() and cluster.primary.status()["term"] == term, cluster.text()
    expect_each_message_once_in_order(cluster)


def test_a_failover_during_a_broadcast_loses_and_doubles_nothing(pair):
    """Each kill comes at a random moment between the PUBLISH and its PUBREC."""
    cluster, generator = start_fleet(pair, policy="heartbeat",
                                     timing=as_shipped), random.Random(seed())
    interrupted = generator.sample(range(1, BROADCASTS), FAILOVERS)
    sender, took_s = sender_of(cluster), 0
    for number in range(BROADCASTS):
        if number in interrupted:
            cluster.await_sync()
            sender.send(wire.publish(TOPIC, b"%d" % number, qos=2))
            time.sleep(generator.uniform(0, took_s))
            cluster.kill()
            sender.drop()
            cluster.launch()
            sender = sender_of(cluster)
        began = time.monotonic()
        assert sender.publish(TOPIC, b"%d" % number, qos=2, dup=number in interrupted).reason == 0
        took_s = time.monotonic() - began
    sender.drop()
    cluster.await_equal()
    expect_each_message_once_in_order(cluster)


def test_pipelined_broadcasts_are_committed_one_by_one(pair):
    """A single record for all of them would keep every other client waiting."""
    cluster = start_fleet(pair)
    with cluster.connected() as sender:
        before = cluster.primary.status()["lsn"]
        sender.send(b"".join(wire.publish(TOPIC, b"x", 1, number + 1) for number in range(10)))
        for number in range(10):
            sender.expect(wire.PUBACK, packet_id=number + 1)
    assert cluster.primary.status()["lsn"] >= before + 10


def test_status_does_not_wait_for_the_end_of_a_broadcast(pair):
    # A broadcast to them takes several time slices.
    cluster, sessions = pair(mode="flushed"), 50_000
    import_sessions(cluster.primary, sessions, qos=1)

    def sees_half_a_broadcast():
        before = queued = cluster.primary.status()["queued"]
        sender.send(wire.publish(TOPIC, b"x", qos=1))
        deadline = time.monotonic() + TIMEOUT_S
        while queued == before and time.monotonic() < deadline:
            queued = cluster.primary.status()["queued"]
        sender.expect(wire.PUBACK)
        return queued % sessions != 0

    with cluster.connected() as sender:
        assert any(sees_half_a_broadcast() for _ in range(200))


def test_switchovers_during_broadcasts_lose_and_double_nothing(pair):
    cluster, generator = start_fleet(pair), random.Random(seed())
    interrupted = generator.sample(range(BROADCASTS), FAILOVERS)
    sender = sender_of(cluster)
    for number in range(BROADCASTS):
        if number in interrupted:
            cluster.await_sync()
            sender.send(wire.publish(TOPIC, b"%d" % number, qos=2))
            cluster.switch_over(cluster.primary)
            sender.drop()
            sender = sender_of(cluster)
        assert sender.publish(TOPIC, b"%d" % number, qos=2, dup=number in interrupted).reason == 0
    sender.drop()
    cluster.await_equal()
    expect_each_message_once_in_order(cluster)


def test_an_operator_learns_that_a_full_queue_has_refused_a_broadcast(pair):
    cluster = start_fleet(pair, "--limits.max_queued_messages=1", "--queue_full=reject")
    words = ("publish", TOPIC, "x", "--qos=1")
    assert "matching subscribers" in ctl_of(cluster.primary).text(*words)
    assert "nothing was published" in ctl_of(cluster.primary).refused(*words)
