"""A stranger connects to the replication port: it is refused, the log says why, nothing is applied,
and the pair goes on as if nobody had come."""

import contextlib
import threading

import pytest

from support.certificates import Authority
from support.flow import Flow
from support.pair import Node, long_timeouts, meeting, write_secret
from support.peer_speaker import PLAIN, Speaker, greeting
from support.ports import free_port

RATE = 200
HTTP = b"GET / HTTP/1.1\r\nHost: broker\r\n\r\n"
HUGE = 600 << 20

# The stranger's bytes, whether the stranger stays connected, and the expected log text.
STRANGERS = {
    "garbage": (bytes(range(256)) * 50, "does not greet as a tandemq node"),
    "a web browser": (HTTP, "does not greet as a tandemq node"),
    "a part of a greeting": (greeting(b"x")[:20], "closed the connection before it had proved"),
    "a greeting and no proof": (greeting(b"x"), "closed the connection before it had proved"),
    "a huge greeting": (b"TMQR\xff\xff", "announces a greeting of 65541 bytes"),
    "a greeting of another length": (greeting(b"x").replace(b"\x01x", b"\x02x"),
                                     "fields do not fit their length"),
    "no node.id": (greeting(b""), "has a node.id that is not valid"),
    "another cluster": (greeting(b"x", b"other"), "belongs to the cluster 'other'"),
    "a version of the future": (greeting(b"x", versions=(99, 99)), "speaks the versions 99 to 99"),
    "an acceptor": (greeting(b"x", side=1), "acts as the acceptor"),
}

# Frames from a peer that knows the secret, and the expected log text.
BAD_FRAMES = {
    "an unknown kind": (lambda peer: peer.say(b"\x63"), "that is not valid"),
    "an empty frame": (lambda peer: peer.say(b""), "that is not valid"),
    "records before Hello": (lambda peer: peer.say(b"\x04\x01\x00\x00\x00"),
                             "did not send Hello first"),
    "a truncated Hello": (lambda peer: peer.say(b"\x01\x01\x00\x00"), "that is not valid"),
    "a huge frame": (lambda peer: peer.say(b"", HUGE), f"announces a frame of {HUGE} bytes"),
    "a wrong tag": (lambda peer: peer.send(b"\x00\x00\x00\x01\x06" + bytes(16)), "wrong tag"),
    "a frame left out": (lambda peer: (setattr(peer, "number", 1), peer.say(b"\x06\x00\x00")),
                         "wrong tag"),
}


@pytest.fixture
def busy(pair, request):
    """A pair with traffic, that must not notice anything of what the test does."""
    cluster = pair(PLAIN, *getattr(request, "param", ()))
    cluster.await_sync()
    with Flow(cluster, rate=RATE, retain=True) as flow:
        cluster.until(lambda: flow.acknowledged >= 10, "traffic")
        yield cluster
        before = flow.acknowledged
        cluster.until(lambda: flow.acknowledged > before, "traffic afterwards")
    for node in cluster.nodes:
        assert node.says("has ended") == 0 and node.says("is in sync") == 1, cluster.text()
    cluster.await_equal()


def test_strangers_are_refused(busy):
    for words, reason in STRANGERS.values():
        for node, port in zip(busy.nodes, busy.listen_ports):
            with Speaker(port) as stranger:
                stranger.send(words)
            busy.until(lambda: node.says(reason), f"the log to say: {reason}")


@pytest.mark.parametrize("busy", [["--replication.timeout_ms=4000"]], indirect=True, ids=["4 s"])
def test_who_says_nothing_is_sent_away(busy):
    with Speaker(busy.listen_ports[0]) as first, Speaker(busy.listen_ports[1]) as second:
        for node, silent in zip(busy.nodes, (first, second)):
            assert silent.rest()[:4] == b"TMQR"  # Until the node closes.
            node.await_text("the peer said nothing within 4000 ms")


def test_the_pair_does_not_wait_for_a_silent_stranger(pair):
    cluster = pair(PLAIN)
    cluster.await_sync()
    with Speaker(cluster.listen_ports[0]), Speaker(cluster.listen_ports[1]), Flow(cluster) as flow:
        cluster.until(lambda: flow.acknowledged >= 50, "traffic")
        assert not any(node.says("said nothing") for node in cluster.nodes), cluster.text()


def test_who_has_our_own_name_or_another_secret_is_refused(busy):
    for node, port in zip(busy.nodes, busy.listen_ports):
        with Speaker(port) as twin:
            twin.send(greeting(node.name.encode()))
            twin.rest()
        busy.until(lambda: node.says(f"has our own node.id, '{node.name}'"), "its refusal")
        with Speaker(port) as liar:
            assert liar.prove(b"guessed", b"x") == bytes(32)
            assert liar.rest() == b""
        busy.until(lambda: node.says("the peer 'x' does not know our secret"), "its refusal")


def test_bad_frames_of_somebody_who_knows_the_secret_are_refused(busy):
    secret = busy.secret.read_bytes().strip()
    for say, reason in BAD_FRAMES.values():
        for node, port in zip(busy.nodes, busy.listen_ports):
            with Speaker(port) as peer:
                assert peer.prove(secret, b"x") != bytes(32)
                say(peer)
                assert peer.rest() == b""
            busy.until(lambda: node.says(reason), f"the log to say: {reason}")


def test_a_flood_of_connections_does_not_keep_the_peer_out(pair):
    cluster = pair()
    cluster.await_sync()
    over = threading.Event()

    def flood():
        port = cluster.listen_ports[0]
        while not over.is_set():
            with contextlib.suppress(OSError), Speaker(port, "127.0.0.7") as stranger:
                stranger.send(HTTP)

    flooder = threading.Thread(target=flood)
    flooder.start()
    try:
        cluster.primary.await_text("too many connections from 127.0.0.7")
        cluster.standby.kill()
        cluster.standby.launch()
        cluster.await_sync()
    finally:
        over.set()
        flooder.join()


def test_the_same_refusal_is_logged_once_a_minute(busy):
    node, port = busy.primary, busy.listen_ports[0]
    for _ in range(10):
        with Speaker(port) as stranger:
            stranger.send(HTTP)
            stranger.rest()
    with Speaker(port) as last:  # The log has its refusal after all the others.
        last.send(greeting(b"x", b"other"))
        node.await_text("belongs to the cluster 'other'")
    assert node.says("does not greet as a tandemq node") == 1, node.text()


def intruder(pair, name, secret, *options):
    """A third node that takes the primary for its peer."""
    port = free_port()
    return Node(name, (*meeting(port, pair.listen_ports[0], secret), *long_timeouts(()), *options))


@pytest.mark.parametrize("name, other_secret, options, reason", [
    ("c", True, [], "does not know our secret"),
    ("c", False, ["--cluster.id=other"], "belongs to the cluster"),
    ("a", False, [], "has our own node.id, 'a'"),
])
def test_a_node_that_is_set_up_wrong_is_told_why(busy, tmp_path, name, other_secret, options,
                                                 reason):
    secret = write_secret(tmp_path / "other") if other_secret else busy.secret
    third = intruder(busy, name, secret, PLAIN, *options)
    try:
        busy.until(lambda: third.says(reason), "its own log to say why")
        busy.until(lambda: busy.primary.says(reason), "the log of the primary to say why")
        assert third.status()["lsn"] == 0 and not third.status()["peer"]["connected"]
        third.stop()
    finally:
        third.remove()


# ---------------------------------------------------------------- TLS


def signed_by(authority, trusted=None):
    """The options of a node with a certificate of `authority`, that trusts those of `trusted`."""
    node = authority.issue("node")
    return (f"--replication.tls.cert={node.cert}", f"--replication.tls.key={node.key}",
            f"--replication.tls.ca={(trusted or authority).pem}")


def publish_secretly(pair):
    with pair.connected() as client:
        client.publish("t", b"between us", 1, retain=True)


@pytest.mark.parametrize("how", ["certificates", "the secret", "nothing"])
def test_only_tls_hides_what_is_said(pair, proxy, tmp_path, how):
    options = {"certificates": signed_by(Authority(tmp_path / "ca")), "the secret": (),
               "nothing": (PLAIN,)}[how]
    cluster = pair(*options, peer_ports=proxy.between)
    cluster.await_sync()
    publish_secretly(cluster)
    cluster.await_equal()
    seen = b"".join(said for link in proxy.links for said in link.recorded.values())
    assert (b"between us" in seen) is (how == "nothing")


@pytest.mark.parametrize("has_certificate", [True, False])
def test_over_tls_nobody_is_let_in_without_a_certificate_of_ours(pair, tmp_path, has_certificate):
    ours = Authority(tmp_path / "ours")
    cluster = pair(*signed_by(ours))
    cluster.await_sync()
    theirs = signed_by(Authority(tmp_path / "theirs"), ours) if has_certificate else ()
    third = intruder(cluster, "c", cluster.secret, *theirs)
    reason = "not signed by replication.tls.ca" if has_certificate else "refused our certificate"
    try:
        cluster.until(lambda: cluster.primary.says(reason), "the log to say why")
        assert third.status()["lsn"] == 0 and not third.status()["peer"]["connected"]
        third.stop()
    finally:
        third.remove()
    publish_secretly(cluster)
    assert cluster.in_sync()
    cluster.await_equal()
