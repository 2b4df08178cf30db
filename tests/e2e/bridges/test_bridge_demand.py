"""Lines with `demand`: a bridge brings only what clients here subscribe to."""

from support.bridged import retained_of
from support.bridges import READER, await_connected, bridge_of, write_bridge
from support.client import Client
from support.ctl import ctl_of
from support.wait import wait_until
from support.wire import V5


def await_subscriptions(broker, count):
    wait_until(lambda: bridge_of(broker).get("subscriptions") == count, f"{count} subscriptions",
               broker.text)


def test_only_what_is_wanted_comes_also_over_a_failover(pair, edge, tmp_path):
    file = write_bridge(tmp_path / "b.conf", edge.port, '# in 1 west/ "" demand')
    cluster = pair(f"--bridge.file={file}")
    cluster.await_sync()
    await_connected(cluster.primary)
    with Client(edge.port, V5) as there:
        there.connect()
        there.publish("hall/state", "retained", 1, retain=True)
        with cluster.connected(V5, **READER) as reader:
            reader.subscribe(("west/hall/#", 1))
            await_subscriptions(cluster.primary, 1)
            there.publish("yard/t", "not wanted", 1)
            there.publish("hall/t", "wanted", 1, retain=True)
            reader.take("wanted")
        assert bridge_of(cluster.primary)["received"] == 1
        assert not retained_of(cluster.port, "west/#")
        cluster.kill()
        there.publish("hall/t", "meanwhile", 1)
        cluster.launch()
        with cluster.connected(V5, **READER) as reader:  # QoS 1: the first one may come again.
            assert b"meanwhile" in (reader.take().payload for _ in range(5))


def test_two_sites_do_not_repeat_each_others_demand(daemon, tmp_path):
    east, west = daemon(), daemon()
    with east.connected(V5) as first, west.connected(V5) as second:
        first.subscribe(("a/1", 1), ("a/2", 1))  # Before there is a bridge.
        for site, other in ((east, west), (west, east)):
            file = write_bridge(tmp_path / "b.conf", other.port, "# in 1 demand")
            ctl_of(site).text("config", "apply", "--bridges", str(file))
        await_subscriptions(east, 2)
        first.subscribe(("a/#", 1))
        await_subscriptions(east, 1)
        second.subscribe(("b", 1))
        await_subscriptions(west, 1)
        second.publish("a/3", "to the east", 1)
        first.take("to the east")
        first.publish("b", "to the west", 1)
        second.take("to the west")
        assert [bridge_of(broker)["subscriptions"] for broker in (east, west)] == [1, 1]
