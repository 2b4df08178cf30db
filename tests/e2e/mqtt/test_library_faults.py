"""A common client library survives a failover with the defaults, or `problems` names it.

These clients imitate the libraries. long/test_libraries.py runs real ones."""

import socket
import struct

import pytest

from support import wire
from support.balanced import RELAY, SESSION, await_ready
from support.client import Client, unique
from support.ports import free_port
from support.tls_client import TlsClient, TlsListener, context
from support.wait import wait_until

DATA_SEGMENTS_IN = struct.Struct("152xI")  # tcpi_data_segs_in of struct tcp_info.


def segments(client):
    info = client.socket.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, DATA_SEGMENTS_IN.size)
    return DATA_SEGMENTS_IN.unpack(info)[0]


def retain(broker, payloads):
    with broker.connected() as publisher:
        for number, payload in enumerate(payloads, 1):
            publisher.send(wire.publish(f"burst/{number}", payload, 1, number, retain=True))
        for _ in payloads:
            publisher.expect(wire.PUBACK)


def test_separate_packets_hold_with_tls_and_through_the_relay(pair, tmp_path):
    listener = TlsListener(tmp_path, separate_packets="true")
    ports = {name: (free_port(), free_port()) for name in "ab"}
    cluster = pair(RELAY, own=lambda name: [
        f"--listener=mqtt://127.0.0.1:{ports[name][0]}?separate_packets=true",
        listener.option(ports[name][1])])
    await_ready(cluster)
    payloads = [bytes(size) for size in (*range(1, 700), 2048, 5000, 100_000)]
    retain(cluster, payloads)
    for plain, secure in ports.values():
        for client in (Client(plain), TlsClient(secure, context(listener.authority))):
            with client:
                client.connect()
                before = segments(client)
                client.subscribe("burst/#")
                assert sorted(client.take().payload for _ in payloads) == payloads
                assert segments(client) - before > len(payloads)


def test_a_client_that_closes_in_each_burst_is_named(daemon):
    broker = daemon()
    retain(broker, [b"21.5"] * 60)
    for name in ("script", "device") * 3:
        with broker.connected(wire.V311, name) as client:
            client.subscribe("burst/#")
            for _ in range(60):
                client.take()
            if name == "script":
                client.send(wire.disconnect())
        wait_until(lambda: not broker.ask_rows("clients list"), "the end of the connection")
    finding = wait_until(lambda: broker.problem("closes_in_burst"), "the problem")
    assert finding.startswith("device: ") and "lwIP" in finding and "script" not in finding


@pytest.mark.parametrize("clean", [False, True])
@pytest.mark.parametrize("expiry_s", [0, 60])
def test_aliases_are_accepted_but_not_sent_nor_offered_to_a_session(broker, clean, expiry_s):
    topic = unique("alias")
    with broker.client() as client:
        connack = client.connect(clean=clean,
                                 props={"session_expiry": expiry_s, "topic_alias_max": 10})
        assert ("topic_alias_max" in connack.props) == (clean and not expiry_s)
        client.subscribe(topic)
        for name in (topic, "", ""):
            client.publish(name, b"x", props={"topic_alias": 10})
            assert "topic_alias" not in client.take(topic=topic).props


def test_an_offered_alias_that_is_resent_without_its_topic_is_named(daemon):
    port = free_port()
    broker = daemon(f"--listener=mqtt://127.0.0.1:{port}?offer_topic_aliases=true")
    broker.connected().drop()  # All listeners are open once the first one serves.
    with Client(port) as client:
        assert client.connect("java", **SESSION).props["topic_alias_max"] == 10
        client.send(wire.publish("", b"x", 1, dup=True, props={"topic_alias": 1}))
        client.expect_refusal(0x82)
    assert broker.problem("unknown_topic_alias").startswith("java: ")


def test_ignored_pubrels_leave_the_whole_window_after_a_failover(pair):
    cluster, open_ids = pair(), []
    for fails_over in (True, False):
        cluster.await_sync()
        with cluster.connected(wire.V5, "boost", **SESSION) as client, \
                cluster.connected() as publisher:
            assert [client.expect(wire.PUBREL).packet_id for _ in open_ids] == open_ids
            client.subscribe(("t", 2))
            for number in range(1, 101):
                publisher.send(wire.publish("t", b"x", 2, number))
            ids = [client.expect(wire.PUBLISH).packet_id for _ in range(100)]
            assert not set(ids) & set(open_ids)
            client.send(b"".join(wire.ack(wire.PUBREC, number) for number in ids))
            open_ids = [client.expect(wire.PUBREL).packet_id for _ in ids]
        if fails_over:
            cluster.kill()
            cluster.launch()
