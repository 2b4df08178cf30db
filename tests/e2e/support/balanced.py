"""A pair behind HAProxy, and two clients that exchange numbered messages through it."""

import threading
import time

from support import wire
from support.client import Client, unique
from support.haproxy import SOURCE, Balancer
from support.ports import free_port

RELAY = "--failover.relay=true"
RETRY_S = 0.005
PACE_S = 0.005
JOIN_S = 60
SESSION = {"clean": False, "props": {"session_expiry": 3600}}


class Backends:
    """The ports at which the balancer reaches the nodes. Pass `options` to a Pair as `own`."""

    def __init__(self):
        self.ports = {name: (free_port(), free_port()) for name in "ab"}

    def options(self, name):
        mqtt, http = self.ports[name]
        return [f"--listener=mqtt://127.0.0.1:{mqtt}?proxy={SOURCE}",
                f"--admin.http=127.0.0.1:{http}"]

    def balancer(self, directory, **how):
        return Balancer(directory, self.ports, **how)


def await_ready(pair):
    """Waits until the standby is in sync and, with failover.relay, passes clients on."""
    pair.await_sync()
    pair.until(lambda: (pair.standby.ask("health") or {}).get("ready"), "the standby to be ready")


class Numbered:
    """A publisher and a subscriber with QoS 2, each with a thread and a source address of its own.
    Both reconnect at once. Leaving `with` waits for the last message, and asserts that each one
    has arrived once and in order."""

    def __init__(self, port):
        self.port, self.topic = port, unique("numbered")
        self.sources = {unique("publisher"): "127.0.0.21", unique("subscriber"): "127.0.0.22"}
        self.sent, self.received = 0, []
        self._awaits = None  # The packet that the publisher needs for its last message.
        self._held = set()  # The subscriber's packet identifiers that await PUBREL.
        self._received_at, self._gap_s = time.monotonic(), 0
        self._is_over = self._is_abandoned = False
        self._failure = None
        self._threads = [threading.Thread(target=self._run, args=pair, daemon=True)
                         for pair in zip(self.sources, (self._publish, self._receive))]

    def __enter__(self):
        with Client(self.port) as client:
            client.connect(list(self.sources)[1], **SESSION)
            client.subscribe((self.topic, 2))
            client.disconnect()
        for thread in self._threads:
            thread.start()
        return self

    def __exit__(self, kind, *_):
        self._is_over, self._is_abandoned = True, kind is not None
        if kind is not None:
            return
        for thread in self._threads:
            thread.join(JOIN_S)
        self._is_abandoned = True
        assert not self._failure, self._failure
        assert self.received == list(range(1, self.sent + 1)), (
            f"lost {self.lost()}, doubled {self.doubled()} of {self.sent}")

    def lost(self):
        return self.sent - len(set(self.received))

    def doubled(self):
        return len(self.received) - len(set(self.received))

    def traffic(self, pair, count=20):
        """Waits until `count` more messages have arrived."""
        wanted = len(self.received) + count
        pair.until(lambda: self._failure or len(self.received) >= wanted, "numbered messages")
        assert not self._failure, self._failure

    def take_gap_s(self):
        """Returns the longest time between two arrivals since the last call."""
        gap_s, self._gap_s = self._gap_s, 0
        return gap_s

    def check_addresses(self, pair):
        """Asserts that the primary sees each client's own address. Returns how many are relayed."""
        def connection(name):
            row = pair.primary.ask("clients show", client=name) or {}
            return "address" in row and row

        relayed = 0
        for name, source in self.sources.items():
            row = pair.until(lambda name=name: connection(name), name)
            assert row["address"].startswith(f"{source}:"), row
            relayed += row["relayed"]
        return relayed

    def _run(self, name, work):
        while not self._is_abandoned:
            try:
                with Client(self.port, source=self.sources[name]) as client:
                    client.send(wire.connect(name, **SESSION))
                    assert self._next(client, wire.CONNACK).reason == 0
                    work(client)
                    return
            except OSError:
                time.sleep(RETRY_S)
            except AssertionError as failure:
                self._failure = f"{name}: {failure!r}"
                return

    @staticmethod
    def _next(client, *types):
        packet = client.receive()
        if packet is None or packet.type == wire.DISCONNECT:
            raise ConnectionError
        assert packet.type in types, packet
        return packet

    def _publish(self, client):
        is_repeat = self._awaits is not None
        while self._awaits is not None or not self._is_over:
            if self._awaits is None:
                time.sleep(PACE_S)
                self.sent += 1
                self._awaits, is_repeat = wire.PUBREC, False
            self._complete(client, b"%d" % self.sent, is_repeat)
        client.send(wire.publish(self.topic, b"end", 1))
        self._next(client, wire.PUBACK)

    def _complete(self, client, payload, is_repeat):
        packet_id = self.sent % 65535 + 1
        if self._awaits == wire.PUBREC:
            client.send(wire.publish(self.topic, payload, 2, packet_id, dup=is_repeat))
            assert self._next(client, wire.PUBREC).reason < 0x80
            self._awaits = wire.PUBCOMP
        client.send(wire.ack(wire.PUBREL, packet_id))
        self._next(client, wire.PUBCOMP)
        self._awaits = None

    def _receive(self, client):
        while True:
            packet = self._next(client, wire.PUBLISH, wire.PUBREL)
            if packet.type == wire.PUBREL:
                self._held.discard(packet.packet_id)
                client.send(wire.ack(wire.PUBCOMP, packet.packet_id))
            elif packet.payload == b"end":
                return
            else:
                if packet.packet_id not in self._held:
                    self._note(int(packet.payload))
                self._held.add(packet.packet_id)
                client.send(wire.ack(wire.PUBREC, packet.packet_id))

    def _note(self, number):
        now = time.monotonic()
        self._gap_s, self._received_at = max(self._gap_s, now - self._received_at), now
        self.received.append(number)
