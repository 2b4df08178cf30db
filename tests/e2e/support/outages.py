"""Outages of a pair or a single node, and clients that reconnect by themselves. One thread plays
all clients, and only while the test waits in a method of Plant."""

import concurrent.futures
import itertools
import selectors
import time

from support import wire
from support.client import Client
from support.wait import TIMEOUT_S, wait_until

KILL, SWITCHOVER, RESTART, CRASH = "kill", "switchover", "restart", "crash of a single node"
RETRY_S = 0.1
SLICE_S = 0.02


class Station:
    """A client that connects whenever it `is_running`. Subclasses implement connect_packet() and
    the handlers that they need."""

    def __init__(self, name, version):
        self.name, self.version = name, version
        self.plant = None
        self.client = None
        self.is_running = True
        self.is_connected = False  # The broker has accepted the present connection.
        self.connections = 0  # The number of accepted connections.
        self.attempts = 0
        self.retry_at = 0
        self._packet_ids = itertools.cycle(range(1, 65536))

    def connect_packet(self):
        raise NotImplementedError

    def on_connect(self, connack):
        """The broker has accepted the connection."""

    def on_suback(self):
        """The broker has granted all filters of a SUBSCRIBE."""

    def on_puback(self):
        """The broker has accepted a PUBLISH."""

    def on_message(self, message):
        """A PUBLISH has arrived."""

    def on_close(self):
        """An accepted connection has ended."""

    def tick(self):
        """Is called about every SLICE_S, with or without a connection."""

    def send(self, data):
        try:
            self.client.send(data)
        except ConnectionError:
            pass  # The next read finds the end of the connection.

    def publish(self, topic, payload, qos=0, retain=False):
        self.send(wire.publish(topic, payload, qos, next(self._packet_ids), retain,
                               version=self.version))

    def subscribe(self, *filters):
        self.send(wire.subscribe([(topic_filter, 1) for topic_filter in filters],
                                 next(self._packet_ids), version=self.version))

    def die(self):
        """Closes the socket without DISCONNECT, and stays away until `is_running` is set."""
        self.is_running = False
        self.close()

    def open(self):
        """Tries the next node."""
        self.attempts += 1
        self.retry_at = time.monotonic() + RETRY_S
        try:
            self.client = Client(self.plant.nodes[self.attempts % len(self.plant.nodes)].port,
                                 self.version)
        except ConnectionError:
            return
        self.plant.selector.register(self.client.socket, selectors.EVENT_READ, self)
        self.send(self.connect_packet())

    def close(self):
        if self.client:
            self.plant.selector.unregister(self.client.socket)
            self.client.drop()
            self.client = None
        if self.is_connected:
            self.is_connected = False
            self.on_close()

    def read(self):
        self._handle(self.client.receive())
        while self.client and self.client.buffer:
            self._handle(self.client.receive())

    def _handle(self, packet):
        if not packet or packet.type == wire.DISCONNECT or (
                packet.type == wire.CONNACK and packet.reason):
            self.close()
        elif packet.type == wire.CONNACK:
            self.is_connected = True
            self.connections += 1
            self.on_connect(packet)
        elif packet.type == wire.SUBACK:
            assert max(packet.codes) < 0x80, f"{self.name}: {packet}"
            self.on_suback()
        elif packet.type == wire.PUBACK:
            assert packet.reason < 0x80, f"{self.name}: {packet}"
            self.on_puback()
        else:
            assert packet.type == wire.PUBLISH and packet.qos < 2, f"{self.name}: {packet}"
            if packet.qos:
                self.send(wire.ack(wire.PUBACK, packet.packet_id))
            self.on_message(packet)


class Plant:
    """The broker that suits a kind of outage, and its stations. `pair` and `daemon` are the
    fixtures. Use it in a `with` statement."""

    def __init__(self, kind, pair, daemon, *options):
        self.kind = kind
        self.pair = pair(*options) if kind in (KILL, SWITCHOVER) else None
        self.broker = self.pair or daemon(*options)
        self.nodes = self.pair.nodes if self.pair else [self.broker]
        self.stations = []
        self.selector = selectors.DefaultSelector()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for station in self.stations:
            station.close()
        self.selector.close()

    @property
    def primary(self):
        return self.pair.primary if self.pair else self.broker

    def add(self, station):
        station.plant = self
        self.stations.append(station)
        return station

    def _play_slice(self):
        end = time.monotonic() + SLICE_S
        for station in self.stations:
            station.tick()
            if station.is_running and not station.client and station.retry_at <= time.monotonic():
                station.open()
        while True:
            for key, _ in self.selector.select(max(0, end - time.monotonic())):
                key.data.read()
            if time.monotonic() >= end:
                return

    def until(self, condition, what, details=lambda: "", timeout_s=TIMEOUT_S):
        """Plays the stations until `condition` is true."""
        wait_until(lambda: self._play_slice() or condition(), what,
                   lambda: f"{details()}\n{self.broker.text()}", timeout_s)

    def play(self, seconds):
        """Plays the stations for a time that the scenario prescribes."""
        end = time.monotonic() + seconds
        self.until(lambda: time.monotonic() >= end, "the time", timeout_s=seconds + TIMEOUT_S)

    def await_wills(self, count, grace_s):
        """Waits until the broker keeps exactly `count` wills: no other will is still waiting."""
        self.until(lambda: (self.primary.ask("status") or {}).get("wills") == count,
                   f"the broker to keep {count} wills", timeout_s=grace_s + TIMEOUT_S)

    def await_sync(self):
        if self.pair:
            self.until(self.pair.in_sync, "the standby to be in sync")

    def outage(self, victims=()):
        """Ends all connections, and returns when a node serves again. Each of `victims` dies when
        the broker has closed its connection, so that the broker cannot notice the death."""
        for victim in victims:
            victim.is_running = False
        before = [(station, station.client) for station in self.stations if station.client]
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            done = pool.submit(self._interrupt)
            self.until(done.done, f"the end of the {self.kind}")
            done.result()
        self.until(lambda: all(station.client is not client for station, client in before),
                   "all clients to notice the outage")

    def _interrupt(self):
        if self.kind == SWITCHOVER:
            self.pair.switch_over(self.pair.primary)
        elif self.kind == KILL:
            self.pair.kill()
            self.pair.launch()
        elif self.kind == RESTART:
            self.broker.stop()
            self.broker.start()
        else:
            self.broker.restart()
