"""With failover.relay, the standby passes its clients on to the primary."""

import hashlib
import hmac
import socket
import struct

from support.balanced import RELAY, Backends, Numbered, await_ready
from support.client import Client
from support.monitoring import ANY_PORT, ask_health, metrics, value
from support.ports import free_port, is_listening
from support.tls_client import TlsClient, TlsListener, context
from support.ws_client import WsClient

NOT_AUTHORIZED = 0x87
GREETING = b"QRLY\x01" + bytes(16)
ACCEPTED, UNPROVED = 0, 0xFF


def shown(pair, client):
    return pair.primary.ask("clients show", client=client.client_id)


def relay_problem(node):
    return node.status().get("relay", {}).get("problem", "")


def test_a_relayed_client_is_served_as_on_the_primary_but_is_never_local(pair, tmp_path):
    listener = TlsListener(tmp_path).asks_clients()
    query = listener.option().partition("?")[2]
    urls = {"tls": f"mqtts://127.0.0.1:{{}}?{query}", "ws": "ws://127.0.0.1:{}",
            "open": "mqtt://127.0.0.1:{}?auth.anonymous=loopback"}
    ports = {name: {kind: free_port() for kind in urls} for name in "ab"}

    def listeners(name):  # In another order on each node.
        options = [f"--listener={url.format(ports[name][kind])}" for kind, url in urls.items()]
        return options if name == "a" else options[::-1]

    cluster = pair(RELAY, ANY_PORT, own=listeners)
    await_ready(cluster)
    standby = ports["b"]
    with (Client(cluster.standby.port, source="127.0.0.21") as plain,
          WsClient(standby["ws"]) as web,
          TlsClient(standby["tls"],
                    context(listener.authority, listener.authority.issue("sensor"))) as tls,
          cluster.connected() as direct):
        plain.connect()
        web.connect()
        tls.connect(login=None)
        assert shown(cluster, plain)["address"] == "%s:%d" % plain.socket.getsockname()
        assert shown(cluster, web)["listener"] == urls["ws"].format(ports["a"]["ws"])
        assert shown(cluster, tls)["user"] == "sensor"
        assert [shown(cluster, client)["relayed"] for client in (plain, web, tls, direct)] == \
            [True, True, True, False]
        web.subscribe(("large", 1))
        plain.publish("large", bytes(range(256)) * 2000, qos=1)
        web.take(bytes(range(256)) * 2000)
        assert value(metrics(cluster.standby), "tandemq_relay_connections") == 3
        plain.disconnect()
    for name, reason in (("a", 0), ("b", NOT_AUTHORIZED)):
        with Client(ports[name]["open"]) as anonymous:
            anonymous.connect(reason=reason, login=None)
    cluster.until(lambda: cluster.standby.status()["relay"]["connections"] == 0,
                  "all clients to be gone")
    assert value(metrics(cluster.standby), "tandemq_relay_connections_total") == 4


def header(key, greetings):
    """Returns the header for a client at 192.0.2.7, as docs/internals/replication-protocol.md specifies it."""
    end = b"\0" + socket.inet_aton("192.0.2.7") + bytes(12) + struct.pack(">H", 50123)
    fields = b"\0" + end + end + bytes(2) + hashlib.sha256(b"mqtt").digest()[:16]
    return fields + 2 * hmac.digest(key, b"header" + greetings + fields, "sha256")[:16]


def handshake(client, make_header):
    """Plays the standby. Returns the header that was sent, and the primary's verdict."""
    def read(size):
        data = b""
        while len(data) < size:
            part = client.socket.recv(size - len(data))
            assert part, "closed in the handshake"
            data += part
        return data

    client.send(GREETING)
    sent = make_header(GREETING + read(len(GREETING)))
    client.send(sent)
    return sent, read(17)[0]


def test_a_forged_or_replayed_header_is_refused(pair):
    cluster = pair(RELAY, ANY_PORT)
    secret = cluster.secret.read_bytes().strip()
    key = hmac.digest(secret, b"tandemq relay", "sha256")
    with Client(cluster.listen_ports[0]) as peer:
        recorded, verdict = handshake(peer, lambda greetings: header(key, greetings))
        assert verdict == ACCEPTED
        peer.connect()
        assert shown(cluster, peer)["address"] == "192.0.2.7:50123"
    followers = hmac.digest(secret, b"tandemq follower at another site", "sha256")
    for forge in (lambda _: recorded, lambda greetings: header(bytes(32), greetings),
                  lambda greetings: header(followers, greetings)):
        with Client(cluster.listen_ports[0]) as stranger:
            assert handshake(stranger, forge)[1] == UNPROVED
            stranger.expect_closed()
    assert value(metrics(cluster.primary), "tandemq_relay_refused_total", reason="proof") >= 3
    assert cluster.primary.says("is not proved by the secret of the pair") == 1
    await_ready(cluster)
    # A header is no more than bytes to a client's port.
    with Client(cluster.standby.port) as client:
        client.send(GREETING + recorded)
        client.socket.shutdown(socket.SHUT_WR)
        client.expect_closed()


def test_behind_haproxy_a_switchover_and_a_crash_lose_nothing(pair, tmp_path):
    """HAProxy checks nothing here, so each node gets clients whatever its role is."""
    backends = Backends()
    cluster = pair(RELAY, policy="heartbeat", own=backends.options)
    await_ready(cluster)
    with backends.balancer(tmp_path, route=None) as balancer, Numbered(balancer.port) as load:
        for _ in range(2):
            load.traffic(cluster)
            load.check_addresses(cluster)
            cluster.switch_over(cluster.primary)
            await_ready(cluster)
            with cluster.standby.connected() as client:
                assert shown(cluster, client)["relayed"]
        load.traffic(cluster)
        with cluster.standby.connected() as idle:
            cluster.primary.kill()
            idle.expect_closed()
        cluster.await_takeover()
        load.traffic(cluster)
        assert load.check_addresses(cluster) == 0
    assert not any(node.says("in use by another process") for node in cluster.nodes), cluster.text()


def test_a_standby_that_loses_its_link_closes_the_relayed_connections(pair, proxy):
    cluster = pair(RELAY, peer_ports=proxy.between)
    await_ready(cluster)
    with cluster.standby.connected() as client:
        for link in proxy.alive():
            if not link.recorded["a"].startswith(GREETING[:4]):
                link.cut()
        client.expect_closed()
    proxy.refuse()
    cluster.until(lambda: not is_listening(cluster.standby.port), "the standby to refuse clients")
    proxy.allow()
    await_ready(cluster)
    with cluster.standby.connected() as client:
        client.ping()


def test_a_relay_that_cannot_work_is_a_problem_and_the_standby_is_not_ready(pair):
    stricter = f"mqtt://127.0.0.1:{free_port()}?max_qos=1"
    cluster = pair(RELAY, ANY_PORT, own=lambda name: [f"--listener={stricter}"]
                   if name == "b" else [])
    b = cluster.standby
    cluster.await_sync()

    def problem():
        return [row for row in b.ask_rows("problems") or () if row.get("kind") == "relay_failed"
                and f"no listener with the scheme, path and parameters of {stricter}" in
                row["finding"]]

    cluster.until(problem, "the problem")
    status, body = ask_health(b, "ready")
    assert status == 503 and "cannot pass clients on" in body
    assert not is_listening(b.port)
    assert b.says("it has no listener with") == 1

    b.stop()
    b.options = tuple(option for option in b.options if stricter not in option)
    with socket.create_server(("127.0.0.1", b.port)):
        b.launch()
        cluster.until(lambda: "is in use by another process" in relay_problem(b),
                      "the port's error")
    await_ready(cluster)

    b.options = tuple(option for option in b.options if option != RELAY)
    b.restart()
    cluster.until(lambda: relay_problem(b) ==
                  "failover.relay is false here, and true on the primary",
                  "the setting's error")
