#!/usr/bin/python3
"""Clients that mean harm, one kind a process: `hostile.py NAME PORT SECONDS` attacks for that long
and prints its counts as JSON. `entered` counts the connections that were let in without a right to.
An attacker from inside has the user mallory, and rights below `mallory/` alone."""

import collections
import contextlib
import json
import resource
import select
import socket
import ssl
import sys
import time

from support import wire
from support.fortress import PASSWORD, RETAINED_MAX, USER
from support.ws_client import BINARY, CONTINUATION, FIN, PING, frame, header, request

SOURCES = 100  # Addresses of loopback that attackers come from.
HALF_OPEN = 10_000
LEVELS = 65_535
TIMEOUT_S = 60
UNREAD_S = 2  # After this time, a blocked send counts as not being read.
COMPRESSED = 0x40  # A bit that belongs to an extension.

_connections = 0


def connected(port, wait=True):
    """A socket to the broker, from an address that is not the one of others."""
    global _connections  # pylint: disable=global-statement
    _connections += 1
    made = socket.socket()
    made.settimeout(TIMEOUT_S)
    made.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    made.bind((f"127.1.0.{1 + _connections % SOURCES}", 0))
    if not wait:
        made.setblocking(False)
    made.connect_ex(("127.0.0.1", port))
    return made


def got_in(data):
    """Whether it begins with a CONNACK that accepts."""
    return len(data) >= 4 and data[0] == wire.CONNACK << 4 and 0 in data[2:5][1:2]


class Inside:
    """A connection of mallory's, with a buffer of what came."""

    def __init__(self, port, version=wire.V5, **options):
        self.version = version
        self.socket = connected(port)
        self.send(wire.connect(f"mallory-{_connections}", version=version, user=USER,
                               password=PASSWORD, **options), reads=False)
        self.open = got_in(self.receive())

    def receive(self):
        """Waits for the next bytes. Returns none if the broker has closed."""
        self.socket.settimeout(TIMEOUT_S)
        try:
            return self.socket.recv(4096)
        except ConnectionError:
            return b""

    def send(self, data, reads=True, unread_s=UNREAD_S):
        """Sends, and discards the input so far if it `reads`. False: the broker has closed."""
        try:
            self.socket.settimeout(unread_s)
            self.socket.sendall(data)
            ready = reads and select.select([self.socket], [], [], 0)[0]
            self.open = not ready or bool(self.socket.recv(65_536))
        except TimeoutError:
            return True  # It is not read from any more, which is an answer too.
        except OSError:
            self.open = False
        return self.open

    def close(self):
        self.socket.close()


class Herd:
    """Many open sockets, each with its next step. A closed one makes room for another."""

    def __init__(self, port, size):
        self.port, self.size = port, size
        self.sockets = collections.deque()
        self.found = collections.Counter()

    def fill(self, at_most=200):
        for _ in range(min(at_most, self.size - len(self.sockets))):
            try:
                self.sockets.append(connected(self.port, wait=False))
            except OSError:
                self.found["refused"] += 1
                return

    def tend(self, step, count):
        """Takes the next ones; `step` returns the bytes to send."""
        for _ in range(min(count, len(self.sockets))):
            connection = self.sockets.popleft()
            try:
                data = step(connection)
                if data:
                    connection.send(data)
                with contextlib.suppress(BlockingIOError):
                    answer = connection.recv(4096)
                    self.found["entered" if got_in(answer) else "closed"] += 1
                    connection.close()
                    continue
            except BlockingIOError:
                pass
            except OSError:
                self.found["closed"] += 1
                connection.close()
                continue
            self.sockets.append(connection)

    def close(self):
        for connection in self.sockets:
            connection.close()


def herd(port, seconds, size, step, per_turn=100):
    flock = Herd(port, size)
    ends = time.monotonic() + seconds
    most = 0
    while time.monotonic() < ends:
        flock.fill()
        most = max(most, len(flock.sockets))
        flock.tend(step, per_turn)
        time.sleep(0.001)  # The pace of the attack, no more.
    flock.close()
    return {"most_open": most, **flock.found}


def half_open(port, seconds):
    """Ten thousand connections on which nothing ever comes."""
    return herd(port, seconds, HALF_OPEN, lambda _: b"", per_turn=20)


def slow_connect(port, seconds):
    """A CONNECT that comes byte by byte."""
    packet = wire.connect("slow", user=USER, password=PASSWORD)[:-1]  # Its last byte never comes.
    sent = collections.Counter()

    def step(connection):
        at = sent[connection.fileno()] = sent[connection.fileno()] % len(packet) + 1
        return packet[at - 1:at]

    return herd(port, seconds, 1_000, step)


def large_connect(port, seconds):
    """The largest CONNECT that is taken, but for its last byte."""
    packet = wire.connect("large", will=wire.Will("w", bytes(60_000)), user=USER,
                          password=bytes(60_000))[:-1]
    sent = collections.Counter()

    def step(connection):
        at = sent[connection]
        if at == len(packet):
            return b""
        sent[connection] = min(at + 16_384, len(packet))
        return packet[at:at + 16_384]

    return herd(port, seconds, 1_000, step)


def client_hello():
    """The first message of a handshake, as OpenSSL sends it."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    to, out = ssl.MemoryBIO(), ssl.MemoryBIO()
    with contextlib.suppress(ssl.SSLWantReadError):
        context.wrap_bio(to, out).do_handshake()
    return out.read()


def slow_tls(port, seconds):
    """Handshakes that begin and do not go on."""
    hello = client_hello()
    begun = set()

    def step(connection):
        if connection.fileno() in begun:
            return b""
        begun.add(connection.fileno())
        return hello[:-7] if connection.fileno() % 2 else hello

    return herd(port, seconds, 1_000, step)


def oversized(port, seconds):
    """Packets that claim to be as large as a packet can be, before and after CONNECT."""
    claim = bytes([wire.PUBLISH << 4]) + b"\xff\xff\xff\x7f"
    found = collections.Counter()
    ends = time.monotonic() + seconds
    while time.monotonic() < ends:
        insider = Inside(port)
        while insider.open and insider.send(claim + bytes(65_536)):
            found["taken"] += 1
        insider.close()
        found["closed"] += 1
        for first in (wire.CONNECT << 4, wire.PUBLISH << 4):
            with contextlib.suppress(OSError), connected(port) as outside:
                outside.sendall(bytes([first]) + b"\xff\xff\xff\x7f" + bytes(4096))
                found["entered"] += got_in(outside.recv(4096))
    return found


def connect_storm(port, seconds):
    """Logins with wrong passwords, as fast as they come."""
    number = 0

    def step(_):
        nonlocal number
        number += 1
        return wire.connect(f"storm-{number}", user=USER, password=f"guess-{number}")

    return herd(port, seconds, 500, step, per_turn=200)


def subscription_bomb(port, seconds):
    """All wildcards that there are, filters of 65,535 levels, and as many of them as are taken."""
    ends = time.monotonic() + seconds
    found = collections.Counter()
    deep = "mallory" + "/+" * 30_000
    while time.monotonic() < ends:
        insider = Inside(port)
        for filters in (["#"] * 200, ["+/#"] * 200, [deep], ["/" * LEVELS],
                        ["+/" * 100 + "#"] * 50):
            if insider.open:
                insider.send(wire.subscribe([(name, 0) for name in filters], 1))
        number = 0
        while insider.open and time.monotonic() < ends and number < 20_000:
            names = [(f"mallory/{number + at}/+/#", 0) for at in range(500)]
            number += 500
            insider.send(wire.subscribe(names, 1 + number % 65_535))
        found["filters"] += number
        found["closed"] += not insider.open
        insider.close()
    return found


def retained_flood(port, seconds):
    """A retained message for each topic that there could be."""
    ends = time.monotonic() + seconds
    found = collections.Counter()

    def goes_on():  # Well beyond the limit, however slow the machine is.
        return time.monotonic() < ends or found["sent"] < 2 * RETAINED_MAX

    while goes_on():
        client = Inside(port)
        while client.open and goes_on():
            topics = (f"mallory/{found['sent']}/{at}" for at in range(100))
            # A send that gives up tears a packet, and all that follows it is lost.
            client.send(b"".join(wire.publish(topic, bytes(1_000), retain=True)
                                 for topic in topics),
                        unread_s=TIMEOUT_S)
            found["sent"] += 100
        client.close()
    return found


def alias_abuse(port, seconds):
    """Aliases that are 0, too high, unknown, and always new ones."""
    ends = time.monotonic() + seconds
    found = collections.Counter()
    while time.monotonic() < ends:
        for alias in (0, 11, 65_535):
            insider = Inside(port)
            insider.send(wire.publish("mallory/a", b"", props={"topic_alias": alias}), reads=False)
            found["closed"] += insider.receive()[:1] in (b"\xe0", b"")
            insider.close()
        insider = Inside(port)
        insider.send(wire.publish("", b"", props={"topic_alias": 3}), reads=False)
        found["closed"] += insider.receive()[:1] in (b"\xe0", b"")
        insider.close()
        insider = Inside(port)
        for number in range(2_000):
            topic = "mallory/" + "x" * 60_000 + str(number)
            if not insider.send(wire.publish(topic, b"", props={"topic_alias": 1 + number % 10})):
                break
        insider.close()
        found["rounds"] += 1
    return found


def packet_ids(port, seconds):
    """QoS 2 messages that are never released, with each packet id that there is."""
    ends = time.monotonic() + seconds
    found = collections.Counter()
    while time.monotonic() < ends:
        for version in (wire.V311, wire.V5):
            insider = Inside(port, version)
            for first in range(1, 65_536, 500):
                batch = b"".join(wire.publish("mallory/q", b"", 2, number, version=version)
                                 for number in range(first, min(first + 500, 65_536)))
                if not insider.send(batch):
                    break
            found["closed" if not insider.open else "kept"] += 1
            insider.close()
    return found


def never_reading(port, seconds):
    """Subscribers that get much and take nothing."""
    deaf = []
    for _ in range(50):
        client = Inside(port)
        client.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        client.send(wire.subscribe([("mallory/#", 1)], 1), reads=False)
        deaf.append(client)
    ends = time.monotonic() + seconds
    found = collections.Counter()
    talker = Inside(port)
    while talker.open and time.monotonic() < ends:
        talker.send(b"".join(wire.publish("mallory/loud", bytes(4_000)) for _ in range(10)))
        found["sent"] += 10
    for client in [*deaf, talker]:
        client.close()
    return found


REQUEST = request()[:-2]  # Without the line that ends it.


def web_headers(port, seconds):
    """Requests for a WebSocket that never end: line after line, and lines without an end."""
    begun = set()

    def step(connection):
        if connection.fileno() not in begun:
            begun.add(connection.fileno())
            return REQUEST
        return b"X" * 2_000 if connection.fileno() % 2 else b"X-More: of the same\r\n" * 20

    return herd(port, seconds, 500, step)


def web_slow(port, seconds):
    """Requests for a WebSocket that come byte by byte."""
    sent = collections.Counter()

    def step(connection):
        at = sent[connection.fileno()] = sent[connection.fileno()] % len(REQUEST) + 1
        return REQUEST[at - 1:at]

    return herd(port, seconds, 1_000, step)


def web_frames(port, seconds):
    """Frames of one byte and of none, pings whose responses nobody reads, compressed frames, and
    frames that claim all the memory there is."""
    begun = frame(wire.connect("web", user=USER, password="wrong")[:1], BINARY)
    abuses = (
        begun + frame(b"", CONTINUATION) * 20_000,
        frame(b"p" * 125, FIN | PING) * 5_000,
        frame(b"zip bomb", FIN | COMPRESSED | BINARY),
        header(FIN | BINARY, 2**63 - 1, bytes(4)) + bytes(60_000),
        begun + b"".join(frame(bytes([byte]), CONTINUATION) for byte in b"\xff\xff\xff\x7f" * 2),
    )
    found = collections.Counter()
    ends = time.monotonic() + seconds
    while time.monotonic() < ends:
        for abuse in abuses:
            with contextlib.suppress(OSError), connected(port) as client:
                client.settimeout(0.5)
                client.sendall(REQUEST + b"\r\n" + abuse)
                answer = client.recv(4_096).partition(b"\r\n\r\n")[2]
                found["entered"] += got_in(answer[2:])
            found["rounds"] += 1
    return found


ATTACKS = {attack.__name__: attack for attack in (
    half_open, slow_connect, large_connect, slow_tls, oversized, connect_storm, subscription_bomb,
    retained_flood, alias_abuse, packet_ids, never_reading, web_headers, web_slow, web_frames)}


def none(_, seconds):
    """No attack, to compare with."""
    time.sleep(seconds)
    return {}


def main():
    name, port, seconds = sys.argv[1:]
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    print(json.dumps({**ATTACKS, "none": none}[name](int(port), float(seconds))))


if __name__ == "__main__":
    main()
