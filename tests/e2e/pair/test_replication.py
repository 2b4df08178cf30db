"""The standby comes and goes, the link is cut, and bits on it are flipped: the log is followed all
the same, and nothing is applied that the primary has not written. The checker is that of the crash
test: in the end the standby leads, and must have all."""

import time

import pytest

from support.crash_load import run_load
from support.flow import Flow
from support.peer_speaker import PLAIN, Speaker
from support.scale import scaled

pytestmark = pytest.mark.also_without_net_threads

RATE = 600  # Messages a second.


def full_syncs(pair):
    return sum(node.says("a full sync from") for node in pair.nodes)


def test_an_acknowledgement_waits_for_the_standby(pair, proxy):
    cluster = pair(peer_ports=proxy.between)
    cluster.await_sync()
    proxy.to["b"].delay_s = 0.2
    with cluster.connected() as client:
        begin = time.monotonic()
        client.publish("t", b"x", 1, retain=True)
        assert time.monotonic() - begin >= 0.2


@pytest.mark.parametrize("end", ["kill", "stop"])
def test_after_a_short_absence_the_standby_catches_up_from_the_log(pair, end):
    # The node's own limit of the log is smaller than what is written in the meantime.
    cluster = pair("--store.log_keep_bytes=1M", "--replication.log_keep_bytes=200M")

    async def harm(load):
        await load.until(cluster.in_sync, "the standby to be in sync")
        standby = cluster.standby
        getattr(standby, end)()
        with Flow(cluster, size=5000, rate=400, retain=True) as flow:
            await load.until(lambda: flow.acknowledged >= 1200, "some megabytes of log")
        assert cluster.primary.status()["replication"]["acknowledges"] == "alone"
        standby.launch()
        await load.until(cluster.in_sync, "the standby to be in sync again")

    run_load(cluster, harm, RATE)
    assert full_syncs(cluster) == 0, cluster.text()
    cluster.await_equal()


@pytest.mark.scaled
def test_a_link_that_is_cut_again_and_again_loses_nothing(pair, proxy):
    cluster = pair(peer_ports=proxy.between)

    async def harm(load):
        await load.until(cluster.in_sync, "the standby to be in sync")
        for _ in range(scaled(6, 30)):
            wanted = proxy.to["b"].passed + load.rng.random() * 30_000
            await load.until(lambda: proxy.to["b"].passed > wanted, "traffic over the link")
            proxy.cut()
        await load.until(cluster.in_sync, "the standby to be in sync again")

    run_load(cluster, harm, RATE)
    assert full_syncs(cluster) == 0, cluster.text()
    cluster.await_equal()


@pytest.mark.scaled
def test_a_flipped_bit_ends_the_link_and_nothing_of_it_is_applied(pair, proxy):
    # A flipped length makes a node wait for bytes that never come, until this timeout.
    cluster = pair("--replication.timeout_ms=3000", PLAIN, peer_ports=proxy.between)
    flips = scaled(6, 12)

    def wrong_tags():
        return sum(node.says("with a wrong tag") for node in cluster.nodes)

    async def harm(load):
        await load.until(cluster.in_sync, "the standby to be in sync")
        for number in range(5 * flips):
            if number >= flips and wrong_tags() >= flips // 3:
                break
            node = cluster.nodes[number % 2]
            # Anywhere in the handshake, or in the frames behind it; each node dials the other
            # one, so on whichever of their links has the byte.
            to = proxy.to[node.name]
            to.flip(load.rng.randrange(2_000))
            await load.until(lambda: to.flipped, "traffic over a link")
            await load.until(lambda: to.flipped.over, "the end of that link")
        await load.until(cluster.in_sync, "the standby to be in sync again")

    run_load(cluster, harm, RATE)
    assert full_syncs(cluster) == 0, cluster.text()
    assert wrong_tags() >= flips // 3, cluster.text()
    assert not any(node.says("this node differs") for node in cluster.nodes), cluster.text()
    cluster.await_equal()


def frames_of(recorded):
    """The bytes behind greeting and proof (docs/internals/replication-protocol.md)."""
    return recorded[6 + int.from_bytes(recorded[4:6], "big") + 32:]


def first_frame(recorded):
    frames = frames_of(recorded)
    return frames[:4 + int.from_bytes(frames[:4], "big") + 16]


def say_again(port, recorded):
    """The answer to all that somebody has said once."""
    with Speaker(port) as stranger:
        stranger.send(recorded)
        return stranger.rest()


def test_what_was_recorded_on_the_link_is_worth_nothing_later(pair, proxy):
    """Neither on the connection from which it comes nor on a new one."""
    cluster = pair(PLAIN, peer_ports=proxy.between)
    cluster.await_sync()
    with cluster.connected() as client:
        client.publish("t", b"once", 1, retain=True)
    cluster.await_equal()
    before = cluster.positions()
    cluster.until(lambda: len(proxy.alive()) == 1, "the other calls to end")
    link = proxy.alive()[0]
    acceptor = next(node for node in cluster.nodes if node.name != link.dialler)
    port = cluster.listen_ports[cluster.nodes.index(acceptor)]
    assert frames_of(say_again(port, link.recorded[acceptor.name])) == b""
    acceptor.await_text("does not know our secret")
    assert acceptor.says("does not know our secret") == 1, cluster.text()

    link.ends["b"].sendall(first_frame(link.recorded["b"]))
    cluster.until(lambda: link.over, "the end of the link")
    cluster.until(lambda: cluster.standby.says("with a wrong tag") == 1, "the reason of it")
    cluster.await_equal()
    assert cluster.positions() == before
