"""Clients that run against Mosquitto and against the imported broker.

A probe takes a `Setup` (mosquitto_options.py), and returns its observations by name.
"""

import contextlib
import socket
import ssl
import struct
import time

from support import wire
from support.client import Client, unique
from support.sessions import keep
from support.tls_client import TlsClient, context, s_client
from support.wire import V31, V311, V5
from support.ws_client import WsClient, request

PSK = "ab" * 16
CLOSED = "closed"


def login(user):
    return {"user": user, "password": f"{user}-pw".encode()}


def greet(client, name=None, **options):
    """Sends CONNECT, and returns the CONNACK or None."""
    client.send(wire.connect(unique("id") if name is None else name, client.version, login=None,
                             **{"keep_alive": 60, **options}))
    return client.receive()


def connack(setup, version=V5, name=None, dial=None, **options):
    """Connects and leaves. Returns the CONNACK, or None if the connection fails before that."""
    try:
        with dial() if dial else Client(setup.port, version) as client:
            answer = greet(client, name, **options)
            if answer and answer.reason == 0:
                client.disconnect()
            return answer
    except (ConnectionError, ssl.SSLError):
        return None


def code(setup, *words, **options):
    answer = connack(setup, *words, **options)
    return answer.reason if answer else CLOSED


def connected(port, version=V5, name=None, **options):
    client = Client(port, version)
    assert greet(client, name, **options).reason == 0
    return client


def drain(client):
    """Acknowledges and returns all messages for the client, up to one that it sends itself."""
    fence, messages = unique("fence/"), []
    client.send(wire.subscribe([(fence, 0)], 9, None, client.version))
    while True:  # Acknowledgements release more messages, so repeat until a round is empty.
        # Mosquitto would drop a fence that is sent while the queue is full.
        batch = before_pong(client) or before_fence(client, fence)
        if not batch:
            return messages
        messages += batch
        client.send(b"".join(wire.ack(wire.PUBACK, each.packet_id) for each in batch if each.qos))


def before_pong(client):
    client.send(wire.pingreq())
    packets = []
    while (packet := client.receive()).type != wire.PINGRESP:
        packets.append(packet)
    return [packet for packet in packets if packet.type == wire.PUBLISH]


def before_fence(client, fence):
    client.send(wire.publish(fence, version=client.version))
    packets = []
    while (packet := client.receive()).topic != fence:
        packets.append(packet)
    return [packet for packet in packets if packet.type == wire.PUBLISH]


def fate(setup, version, payload=b"x", topic="t", qos=1, **options):
    """Publishes, and returns the publisher's answer and the number of deliveries."""
    with connected(setup.spare) as reader, connected(setup.port, version) as writer:
        reader.subscribe("+")
        writer.send(wire.publish(topic, payload, qos, version=version, **options))
        answer = writer.receive()
        is_closed = answer is None or answer.type == wire.DISCONNECT
        return CLOSED if is_closed else answer.reason, len(drain(reader))


def limit(announced, **message):
    """Returns a probe that breaks a limit, which CONNACK announces, with this message."""
    def probe(setup):
        answer, delivered = fate(setup, V311, **message)
        return {"announced": connack(setup).props.get(announced), "5": fate(setup, V5, **message),
                "answer in 3": answer, "delivered in 3": delivered}
    return probe


def payload_sizes(setup):
    seen = {(version, size): fate(setup, version, b"x" * size)[1]
            for version in (V311, V5) for size in (1024, 1025, 60_000)}
    for name, version in (("3", V311), ("5", V5)):
        seen[f"answer in {name}"] = fate(setup, version, b"x" * 1025)[0]
        seen[f"will in {name}"] = code(setup, version, will=wire.Will("w", b"x" * 1025))
    return seen | {"long topic": fate(setup, V5, b"x" * 1024, "t" * 5000)}


def odd_messages(setup):
    return {"large": fate(setup, V311, b"x" * 1_900_000),
            "line feed": fate(setup, V5, topic="a\nb")[1],
            "not UTF-8": fate(setup, V5, b"\xff", props={"payload_format": 1})}


def overlap(setup):
    with connected(setup.port) as client:
        client.subscribe("a/+", "a/#")
        client.publish("a/b")
        return {"copies": len(drain(client))}


def backlog(count, qos=1, while_away=lambda setup: None):
    """Returns a probe that publishes `count` messages for an absent client."""
    def probe(setup):
        with connected(setup.port, V311, "away", clean=False) as client:
            client.subscribe(("t", 1))
            client.disconnect()
        with connected(setup.port, V311) as writer:
            for number in range(count):
                writer.publish("t", f"{number:0100}", qos)
            drain(writer)
        while_away(setup)
        with connected(setup.port, V311, "away", clean=False) as client:
            numbers = [int(message.payload) for message in drain(client)]
        return {"first": numbers[:3], "count": len(numbers), "all": len(numbers) == count}
    return probe


def session_expiry(setup):
    for version in (V311, V5):
        connack(setup, version, f"v{version}", **keep(version))
    time.sleep(4)  # A reconnect would restart the interval under test, so polling is impossible.
    return {version: connack(setup, version, f"v{version}", **keep(version)).session_present
            for version in (V311, V5)}


def window(setup):
    def unacknowledged(version, **options):
        with connected(setup.port, version, **options) as reader, connected(setup.port) as writer:
            reader.subscribe(("t", 1))
            for _ in range(30):
                writer.publish("t", b"x", 1)
            return len(before_pong(reader) + before_pong(reader))  # The first may overtake.
    return {"3": unacknowledged(V311), "5": unacknowledged(V5),
            "asks for more": unacknowledged(V5, props={"receive_max": 25})}


def keep_alive(setup):
    return {"5": connack(setup, keep_alive=600).props.get("server_keep_alive"),
            "3": code(setup, V311, keep_alive=600)}


def statistics(setup):
    with connected(setup.port) as client:
        client.subscribe("$SYS/broker/uptime")
        client.socket.settimeout(7)  # Less than the default interval, of which two would pass.
        with contextlib.suppress(TimeoutError):
            return {"updates": len([client.take() for _ in range(4)])}
    return {}


def logged(setup):
    assert code(setup, name="meter-7") == 0
    with open(setup.daemon.log if setup.daemon else setup.directory / "log") as log:
        setup.close()  # The log is complete only after the broker has stopped.
        return {"connection": "meter-7" in log.read()}


def logins(setup):
    return {"anonymous": code(setup), "anonymous in 3": code(setup, V311),
            "ann": code(setup, **login("ann")), "wrong": code(setup, user="ann", password=b"no"),
            "stranger gets in": code(setup, **login("eve")) == 0,
            "other listener": code(setup, dial=lambda: Client(setup.spare))}


def takeover(setup):
    connack(setup, V311, "shared", clean=False, **login("ann"))
    return {"other user": code(setup, V311, "shared", clean=False, **login("bob"))}


def writable(client):
    topics = ("user/ann", "user/bob", "user/press1", "user/CN=press1", "id/ann", "id/mine")
    return [topic for topic in topics if client.publish(topic, b"x", 1).reason < 0x80]


def rights(setup):
    with connected(setup.port, V5, "mine", **login("ann")) as client:
        return {"writes": writable(client), "subscribes": client.subscribe("user/bob").codes}


def user_as_id(setup):
    seen = {"anonymous": code(setup), "anonymous in 3": code(setup, V311),
            "assigned": connack(setup, V5, "", **login("ann")).props["assigned_client_id"]}
    for user, name in (("ann", "a"), ("ann", "b"), ("bob", "b")):
        seen[user, name] = connack(setup, V311, name, clean=False, **login(user)).session_present
    with connected(setup.port, V5, "mine", **login("ann")) as client:
        return seen | {"writes": writable(client)}


def client_ids(setup):
    return {(version, name): code(setup, version, name) == 0
            for version in (V311, V5) for name in ("", "dev-1", "other")}


def versions(setup):
    return {version: code(setup, version) == 0 for version in (V31, V311, V5)}


def addresses(setup):
    return {host: code(setup, dial=lambda host=host: Client(setup.port, host=host))
            for host in ("127.0.0.1", "127.0.0.2", "::1")}


def crowd(setup):
    with contextlib.ExitStack() as clients:
        for _ in range(2):
            clients.enter_context(connected(setup.port, **keep(V5)))
        return {"third": code(setup, **keep(V5)) == 0}


def mounted(setup):
    with connected(setup.spare) as outside:
        outside.subscribe("t", "+/t", "will", "+/will")
        with connected(setup.port, will=wire.Will("will")) as inside:
            inside.subscribe("t")
            inside.publish("t")
            seen = inside.take().topic
        return {"inside": seen, "outside": [outside.take().topic for _ in range(2)]}


def segments(setup):
    def received(client):
        info = client.socket.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 160)
        return struct.unpack_from("I", info, 152)[0]  # tcpi_data_segs_in

    with connected(setup.port) as client:
        for topic in "abcde":
            client.publish(topic, b"x", 1, retain=True)
        before = received(client)
        client.subscribe("+")
        for _ in "abcde":
            client.take()
        return {"one for each packet": received(client) - before >= 6}


def aliases(setup):
    with connected(setup.port) as client:
        return {"announced": connack(setup).props.get("topic_alias_max"),
                "highest": client.publish("t", b"x", 1, props={"topic_alias": 3}).reason}


def sent_aliases(setup):
    with connected(setup.port, props={"topic_alias_max": 9}) as client:
        client.subscribe("+")
        for topic in "abcabc":
            client.publish(topic)
        return {"highest": max(client.take().props.get("topic_alias", 0) for _ in range(6))}


def pages(setup):
    def gets_in(origin):
        headers = [f"Origin: {origin}"]
        with Client(setup.port) as client, contextlib.suppress(ConnectionError):
            client.send(request(more=headers))
            if b" 101 " in client.socket.recv(4096):
                with WsClient(setup.port, more=headers) as page:
                    return greet(page).reason == 0
        return False
    return {origin: gets_in(origin) for origin in ("http://a.example", "http://b.example")}


def proxied(setup):
    def dial():
        client = Client(setup.port)
        client.send(b"\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0c" + socket.inet_aton("192.0.2.1") * 2 +
                    struct.pack(">HH", 1, 2))
        return client
    return {"with header": code(setup, dial=dial) == 0}


def dial_tls(setup, machine=None, version=None):
    return TlsClient(setup.port,
                     context(setup.pki.trusted, setup.pki.machines.get(machine), version))


def certificates(setup):
    return {machine: code(setup, dial=lambda machine=machine: dial_tls(setup, machine)) == 0
            for machine in (None, "press1", "revoked", "stranger")}


def certified_rights(setup):
    with dial_tls(setup, "press1") as client:
        return {"code": greet(client).reason, "writes": writable(client)}


def cipher(version):
    def probe(setup):
        with contextlib.suppress(ConnectionError, ssl.SSLError):
            with dial_tls(setup, version=version) as client:
                return {"cipher": client.socket.cipher()[0]}
        return {"cipher": CLOSED}
    return probe


def shared_keys(setup):
    """Uses TLS 1.2, because 1.3 falls back to the listener's certificate without the key."""
    visit = wire.connect("keyed", V311, keep_alive=60, login=None) + wire.publish(
        "t", b"x", 1, version=V311) + wire.disconnect()
    with connected(setup.spare) as reader:
        reader.subscribe("t")
        seen = {}
        for key in (PSK, "cd" * 16):
            s_client(setup.port, "-quiet", "-tls1_2", "-cipher", "PSK", "-psk_identity", "ann",
                     "-psk", key, sends=visit)
            seen[key] = len(drain(reader))
        return seen
