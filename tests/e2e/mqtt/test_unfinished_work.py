"""Work that is half done when the primary changes is finished by the next primary."""

import pytest

from support import wire

PERSISTENT = {"clean": False, "props": {"session_expiry": 3600}}


def publish_many(broker, topics, **options):
    """Publishes with QoS 1, in windows. The payload of each message is its number."""
    with broker.connected() as publisher:
        for first in range(0, len(topics), 50):
            numbers = range(first, min(first + 50, len(topics)))
            for n in numbers:
                publisher.send(wire.publish(topics[n], b"%d" % n, 1, n + 1, **options))
            for _ in numbers:
                publisher.expect(wire.PUBACK)


def take_numbers(client, count):
    return [int(client.take().payload) for _ in range(count)]


def crash(broker):
    broker.kill()
    broker.launch()


def switchover(pair):
    pair.switch_over(pair.primary)


@pytest.mark.parametrize("change_primary", [switchover, crash])
def test_retained_messages_of_a_suback_continue_on_the_next_primary(pair, change_primary):
    cluster, count = pair(), 1200
    publish_many(cluster, [f"state/{n}" for n in range(count)], retain=True)
    with cluster.connected(client_id="reader", **PERSISTENT) as reader:
        reader.subscribe(("state/#", 1))
        cluster.await_equal()
        change_primary(cluster)
    with cluster.connected(client_id="reader", **PERSISTENT) as reader:
        assert sorted(take_numbers(reader, count)) == list(range(count))
        reader.expect_silence()


def test_a_shared_group_gets_the_messages_of_a_member_that_died_with_the_primary(pair):
    cluster, count = pair(), 500
    with cluster.connected(client_id="survivor", **PERSISTENT) as survivor:
        survivor.subscribe(("$share/workers/jobs", 1))
        survivor.disconnect()
    with cluster.connected(client_id="victim", **PERSISTENT) as victim:
        victim.subscribe(("$share/workers/jobs", 1))
        publish_many(cluster, ["jobs"] * count)
        cluster.await_equal()
        crash(cluster)
    with cluster.connected(client_id="survivor", **PERSISTENT) as survivor:
        numbers = take_numbers(survivor, count)
        # The unsent messages move at once. Those in flight wait a second for the victim to return.
        window = 100  # limits.max_inflight
        assert [n for n in numbers if n >= window] == list(range(window, count))
        assert [n for n in numbers if n < window] == list(range(window))
