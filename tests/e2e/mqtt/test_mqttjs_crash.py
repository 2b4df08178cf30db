"""MQTT.js 5.15.2, which Node-RED 5.0.7 contains, repeats a QoS 2 PUBLISH without DUP."""

import collections
import json
import os
import random
import subprocess

import pytest

from support import wire
from support.paths import ROOT, SUPPORT
from support.ports import free_port
from support.rule import rule
from support.scale import scaled, seed
from support.wait import TIMEOUT_S

TOPIC = "line/count"


def start_publisher(broker, port, version):
    url = f"mqtt://{':'.join(broker.login)}@127.0.0.1:{port}"
    return subprocess.Popen(
        ["node", SUPPORT / "qos2_publisher.js", url, str(version), TOPIC],
        stdin=subprocess.PIPE, stdout=subprocess.PIPE,
        env={**os.environ, "NODE_PATH": str(ROOT / "src/admin/console/node_modules")})


def join_archive(broker):
    return broker.connected(wire.V311, "archive", clean=False)


def watch_until_crash(broker, count):
    """Kills the daemon after `count` messages, and returns the numbers received with QoS 0."""
    with broker.connected() as watcher:
        watcher.subscribe(TOPIC)
        packets = [watcher.take() for _ in range(count)]
        broker.kill()
        packets += iter(watcher.receive, None)
    return [int(packet.payload) for packet in packets]


def doubled(numbers):
    return [number for number, count in collections.Counter(numbers).items() if count > 1]


@pytest.mark.scaled
@pytest.mark.on_disk  # A commit takes long enough for a crash to interrupt it.
@rule("[MQTT-4.3.3-10, MQTT311-4.3.3-2] QoS 2 of MQTT.js arrives once through crashes")
def test_qos2_of_mqttjs_arrives_once_through_crashes(daemon, version):
    port = free_port()
    broker = daemon(f"--listener=mqtt://127.0.0.1:{port}?offer_topic_aliases=true")
    rng, crashes = random.Random(seed()), scaled(2, 20)
    with join_archive(broker) as archive:
        archive.subscribe((TOPIC, 2))
    watched = []
    with start_publisher(broker, port, version) as publisher:
        try:
            for _ in range(crashes):
                watched += watch_until_crash(broker, rng.randrange(15, 50))
                broker.start()
            counts = json.loads(publisher.communicate(timeout=TIMEOUT_S)[0])
        finally:
            publisher.kill()
    with broker.connected() as last:
        last.publish(TOPIC, b"end", 2)
    with join_archive(broker) as archive:
        archived = [int(payload) for payload in iter(lambda: archive.take().payload, b"end")]
    print(f"{crashes} crashes: {counts}, doubled {len(doubled(archived))} for a persistent "
          f"session, {len(doubled(watched))} for a subscriber with QoS 0")
    assert archived == list(range(counts["published"]))
    assert not doubled(watched)
