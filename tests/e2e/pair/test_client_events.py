"""A subscriber that follows the client events knows exactly who is connected."""

import collections
import itertools
import json
import random

import pytest

from support import wire
from support.ctl import ctl_of
from support.pair import as_shipped, rows
from support.profile import USER, add_rules
from support.scale import scaled, seed
from support.sessions import keep

EVENTS_ON = "--mqtt.client_events=true"
FILTER = "$SYS/brokers/+/clients/+/+"
PREFIX = "$SYS/brokers/tandemq/clients"


class Tracker:
    """A persistent QoS 2 subscriber, which checks that the events of each client alternate."""

    def __init__(self, node):
        self.online = {"tracker"}
        self.connects = collections.Counter()
        self.reasons = collections.Counter()
        self.unreleased = set()
        self.connect(node)
        self.client.subscribe((FILTER, 2))

    def connect(self, node):
        self.client = node.connected(client_id="tracker", **keep(wire.V5, 3600))

    def read_packet(self):
        packet = self.client.receive()
        assert packet, "the broker has closed the tracker's connection"
        if packet.type == wire.PUBREL:
            self.unreleased.discard(packet.packet_id)
            self.client.send(wire.ack(wire.PUBCOMP, packet.packet_id))
            return
        if packet.packet_id not in self.unreleased:
            self.unreleased.add(packet.packet_id)
            self.apply(packet.topic.endswith("/connected"), json.loads(packet.payload))
        self.client.send(wire.ack(wire.PUBREC, packet.packet_id))

    def apply(self, is_connect, event):
        name = event["clientid"]
        assert (name in self.online) != is_connect, event
        self.online ^= {name}
        if is_connect:
            self.connects[name] += 1
        else:
            self.reasons[event["reason"]] += 1


def come_and_go(node, names, choices, connects):
    """Connects most of the clients, some of them twice, and ends a few. Returns the others."""
    clients = {}
    groups = [names[first:first + 40] for first in range(0, len(names), 40)]
    for share, group in itertools.product((0.8, 0.2), groups):
        arrivals = {name: node.client(choices.choice((wire.V311, wire.V5)))
                    for name in group if choices.random() < share}
        for name, client in arrivals.items():
            session = choices.choice(({}, keep(client.version)))
            client.send(wire.connect(name, client.version, **session))
        for name, client in arrivals.items():
            client.expect(wire.CONNACK, reason=0)
            connects[name] += 1
            if name in clients:
                clients[name].drop()
        clients.update(arrivals)
    for name in choices.sample(sorted(clients), len(clients) // 4):
        with clients.pop(name) as client:
            if choices.random() < 0.5:
                client.send(wire.disconnect(None, None))
    return clients


@pytest.mark.scaled
def test_client_events_end_with_the_list_of_clients_after_failovers(pair):
    choices = random.Random(seed())
    names = [f"line/{number}/+#" for number in range(scaled(60, 1000))]
    changes = ["kill"] * scaled(3, 20) + ["switchover"] * scaled(1, 3)
    choices.shuffle(changes)
    nodes = pair(EVENTS_ON, mode="flushed", policy="heartbeat", timing=as_shipped)
    tracker, connects = Tracker(nodes.primary), collections.Counter()
    for change in changes:
        nodes.await_sync()
        clients = come_and_go(nodes.primary, names, choices, connects)
        # The change finds some events in flight and others queued.
        wanted = connects.total() - choices.randrange(len(names))
        while tracker.connects.total() < wanted:
            tracker.read_packet()
        if change == "kill":
            nodes.kill()
            nodes.launch()
        else:
            nodes.switch_over(nodes.primary)
        for client in (*clients.values(), tracker.client):
            client.drop()
        nodes.await_sync()
        tracker.connect(nodes.primary)
        connects["tracker"] += 1
    clients = come_and_go(nodes.primary, names, choices, connects)
    while tracker.connects.total() < connects.total() or len(tracker.online) > len(clients) + 1:
        tracker.read_packet()
    listed = {row["client"] for row in rows(nodes.primary, "clients", "list")}
    print(f"{len(names)} clients, {dict(collections.Counter(changes))}: "
          f"{connects.total()} connections, {tracker.connects.total()} connected events, "
          f"disconnected events {dict(tracker.reasons)}; "
          f"{len(tracker.online)} online by the events, {len(listed)} listed")
    assert tracker.online == listed == {"tracker", *clients}
    assert tracker.connects == connects
    assert tracker.reasons["broker_stopped"] > len(changes)
    for client in (*clients.values(), tracker.client):
        client.drop()


@pytest.mark.once
def test_client_events_obey_the_access_rules_and_cannot_be_forged(daemon):
    node = daemon()
    add_rules(node, f"topic write $SYS/#\ntopic deny {PREFIX}/secret/#")
    with node.connected(client_id="reader") as reader:
        reader.subscribe((FILTER, 1))
        ctl_of(node).text("config", "set", "mqtt.client_events", "true")
        reader.take(topic=f"{PREFIX}/reader/connected")
        with node.connected(client_id="secret") as forger:
            assert forger.publish(f"{PREFIX}/ghost/connected", b"{}", 1).reason >= 0x80
        with node.connected(wire.V311, "pump", keep_alive=60) as pump:
            pump.disconnect()
        first, last = (json.loads(reader.take(topic=f"{PREFIX}/pump/{event}").payload)
                       for event in ("connected", "disconnected"))
    shared = {"clientid": "pump", "username": USER, "ipaddress": "127.0.0.1", "sockport": node.port,
              "proto_name": "MQTT", "proto_ver": 4, "connected_at": first["ts"]}
    assert first == {**shared, "ts": first["ts"], "connack": 0, "keepalive": 60,
                     "clean_start": True, "expiry_interval": 0}
    assert last == {**shared, "ts": last["ts"], "disconnected_at": last["ts"], "reason": "normal"}


@pytest.mark.once
def test_queued_client_events_survive_an_export_and_import(daemon, tmp_path):
    source, target = daemon(EVENTS_ON), daemon()
    with Tracker(source).client as client:
        client.disconnect()
    exported = tmp_path / "export.jsonl"
    exported.write_text(ctl_of(source).text("export"))
    ctl_of(target).text("import", str(exported))
    with target.connected(client_id="tracker", **keep(wire.V5)) as client:
        client.take(topic=f"{PREFIX}/tracker/disconnected")
