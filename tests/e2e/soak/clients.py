"""MQTT clients that follow the standard and report to the ledger."""

import asyncio
import contextlib
import socket
import time

from soak.ledger import number_of, payload_of
from soak.plant import TLS_PORT
from support import wire

KEEP_ALIVE_S = 10
PING_S = 4  # After this much silence a client sends a PINGREQ, and after twice as much it gives up.
CONNECT_S = 5
RETRY_S = 1
WINDOW = 10  # A device stops measuring while this many messages are unacknowledged.
SESSION = {"session_expiry": 86400}
FAILED = 0x80  # The lowest reason code of an error.
QUOTA_EXCEEDED = 0x97


def take_packet(buffer, version):
    """Removes the first packet from the bytearray and returns it, or None if it is incomplete."""
    length = 0
    for index, byte in enumerate(buffer[1:5]):
        length |= (byte & 0x7F) << 7 * index
        if byte < 0x80:
            start = index + 2
            if len(buffer) < start + length:
                break
            packet = wire.parse(buffer[0], bytes(buffer[start:start + length]), version)
            del buffer[:start + length]
            return packet
    return None


class Site:
    """A broker's address, with the certificates and passwords for it."""

    def __init__(self, host, trust, passwords):
        self.host = self.certified_name = host
        self.trust, self.passwords = trust, passwords
        self.may_refuse = False  # Set while a fault fills the primary's disk.


class Link(asyncio.Protocol):
    """One connection of a Session."""

    def __init__(self, session):
        self.session, self.transport, self.buffer = session, None, bytearray()
        self.host, self.heard_at = session.site.host, time.monotonic()
        self.closed = asyncio.get_running_loop().create_future()

    def connection_made(self, transport):
        self.transport = transport

    def data_received(self, data):
        self.heard_at = time.monotonic()
        self.buffer += data
        try:
            while self.session.link is self and (
                    packet := take_packet(self.buffer, self.session.version)):
                self.session.on_packet(packet)
        except (AssertionError, KeyError, ValueError) as error:
            self.session.complain(f"received an invalid packet: {error!r}")

    def connection_lost(self, exc):
        self.closed.set_result(None)


class Session:
    """A client with a persistent session, which reconnects for as long as `is_wanted` is set."""

    def __init__(self, ledger, site, name, user, version):
        self.ledger, self.site, self.name, self.user = ledger, site, name, user
        self.version = version
        self.link = None
        self.is_wanted, self.is_online, self.has_session = True, False, False

    def complain(self, text):
        self.ledger.violations.append(f"{self.name} {text}")

    def is_at(self, host):
        link = self.link
        return self.is_online and link is not None and link.host == host

    def send(self, data):
        if self.link and not self.link.transport.is_closing():
            self.link.transport.write(data)

    async def stay_connected(self, rng):
        while True:
            await asyncio.sleep(RETRY_S * rng.uniform(0.2, 1))
            if self.is_wanted:
                with contextlib.suppress(OSError):
                    await self._connect()

    async def _connect(self):
        async with asyncio.timeout(CONNECT_S):
            transport, link = await asyncio.get_running_loop().create_connection(
                lambda: Link(self), self.site.host, TLS_PORT, ssl=self.site.trust,
                server_hostname=self.site.certified_name)
        self.link = link
        try:
            self.send(wire.connect(self.name, self.version, False, KEEP_ALIVE_S, SESSION,
                                   user=self.user, password=self.site.passwords[self.user]))
            while self.is_wanted and time.monotonic() - link.heard_at < 2 * PING_S:
                if (await asyncio.wait([link.closed], timeout=PING_S))[0]:
                    break
                if self.is_online:
                    self.send(wire.pingreq())
        finally:
            self.link, self.is_online = None, False
            transport.abort()

    def on_packet(self, packet):
        if packet.type == wire.CONNACK and packet.reason in Probe.DENIED[self.version]:
            self.complain(f"was denied its login: {packet}")
        elif packet.type == wire.CONNACK and packet.reason == 0:
            if self.has_session and not packet.session_present:
                self.complain("has lost its session")
            self.has_session = self.is_online = True
            self.on_connected()
        elif packet.type not in (wire.CONNACK, wire.PINGRESP, wire.DISCONNECT):
            self.on_message_packet(packet)

    def on_connected(self):
        raise NotImplementedError

    def on_message_packet(self, packet):
        raise NotImplementedError


class Publisher(Session):
    """Publishes the stream of one topic."""

    def __init__(self, ledger, site, topic, user, version, is_at_pair=True):
        super().__init__(ledger, site, topic.rpartition("/")[2], user, version)
        self.topic, self.stream, self.is_at_pair = topic, ledger.streams[topic], is_at_pair
        self.pending = {}  # By packet id, in order: the payload, or None after the PUBREC.
        self.transmitted = set()  # The packet ids whose next PUBLISH needs DUP.

    def publish(self, filler):
        if len(self.pending) < WINDOW:
            number = self.ledger.next_number(self.topic)
            packet_id = number % 0xFFFF + 1
            self.pending[packet_id] = payload_of(number, filler)
            if self.is_online:
                self._transmit(packet_id)

    def _transmit(self, packet_id):
        if (payload := self.pending[packet_id]) is None:
            self.send(wire.ack(wire.PUBREL, packet_id))
        else:
            self.send(wire.publish(self.topic, payload, self.stream.qos, packet_id,
                                   self.stream.is_retained, packet_id in self.transmitted,
                                   version=self.version))
            self.transmitted.add(packet_id)

    def on_connected(self):
        for packet_id in self.pending:
            self._transmit(packet_id)

    def on_message_packet(self, packet):
        packet_id = packet.packet_id
        if packet.reason == QUOTA_EXCEEDED and self.site.may_refuse:
            self.transmitted.discard(packet_id)
            self.link.transport.abort()  # The next connection publishes the message anew.
            return
        if packet.type != wire.PUBCOMP:
            if packet.reason >= FAILED:
                self.complain(f"had a message refused: {packet}")
            self.ledger.acknowledge(self.topic, number_of(self.pending[packet_id]))
            self.transmitted.discard(packet_id)
            if self.is_at_pair:
                self.ledger.note_service()
        if packet.type == wire.PUBREC:
            self.pending[packet_id] = None
            self._transmit(packet_id)
        else:
            del self.pending[packet_id]


class Subscriber(Session):
    """Is a destination of the ledger. It subscribes only once, and relies on its session."""

    def __init__(self, ledger, site, name, user, version, *prefixes):
        super().__init__(ledger, site, name, user, version)
        ledger.add_destination(name, *prefixes)
        self.filters = [(f"{prefix}#", 2) for prefix in prefixes]
        self.is_subscribed = False
        self.unreleased = set()  # The packet ids of QoS 2 messages that await their PUBREL.

    def on_connected(self):
        if not self.is_subscribed:
            self.send(wire.subscribe(self.filters, version=self.version))

    def on_message_packet(self, packet):
        if packet.type == wire.SUBACK:
            self.is_subscribed = set(packet.codes) == {2}
        elif packet.type == wire.PUBREL:
            self.unreleased.discard(packet.packet_id)
            self.send(wire.ack(wire.PUBCOMP, packet.packet_id))
        else:
            if packet.qos != 2 or packet.packet_id not in self.unreleased:
                self.ledger.receive(self.name, packet.topic, number_of(packet.payload))
            if packet.qos == 2:
                self.unreleased.add(packet.packet_id)
            self.send(wire.ack(wire.PUBREC if packet.qos == 2 else wire.PUBACK, packet.packet_id))


class Probe(contextlib.AbstractContextManager):
    """A short, blocking MQTT 5 connection. It raises OSError if the result is inconclusive."""

    DENIED = {wire.V311: (4, 5), wire.V5: (0x86, 0x87)}

    def __init__(self, site, source=""):
        self.buffer, self.messages = bytearray(), []
        self.socket = site.trust.wrap_socket(
            socket.create_connection((site.host, TLS_PORT), CONNECT_S, (source, 0)),
            server_hostname=site.certified_name)

    def __exit__(self, *_):
        self.socket.close()

    def _next(self):
        while not (packet := take_packet(self.buffer, wire.V5)):
            if not (data := self.socket.recv(1 << 16)):
                raise ConnectionError("the broker has closed the connection")
            self.buffer += data
        if packet.type == wire.PUBLISH:
            self.messages.append(packet)
            if packet.qos:
                self.socket.sendall(wire.ack(wire.PUBACK, packet.packet_id))
        return packet

    def _request(self, data, response):
        self.socket.sendall(data)
        while (packet := self._next()).type != response:
            pass
        return packet

    def log_in(self, user, password, session=""):
        """Returns whether the login is accepted. With `session`, it is persistent."""
        reason = self._request(wire.connect(
            session, clean=not session, props={"session_expiry": 1800} if session else None,
            user=user, password=password), wire.CONNACK).reason
        if reason not in (0, *self.DENIED[wire.V5]):
            raise ConnectionError(f"CONNACK has the reason {reason:#x}")
        return reason == 0

    def subscribe(self, *filters):
        self._request(wire.subscribe([(topic_filter, 1) for topic_filter in filters]), wire.SUBACK)

    def publish(self, topic, payload, retain=False):
        """Returns the reason code."""
        return self._request(wire.publish(topic, payload, 1, retain=retain), wire.PUBACK).reason

    def read_until(self, is_complete):
        """Returns the messages so far, as soon as `is_complete` accepts them."""
        while not is_complete(self.messages):
            self._next()
        return self.messages
