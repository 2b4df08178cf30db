"""The relay of the standby under the load of the crash test, and in a storm of connections."""

import asyncio
import contextlib
import resource

import pytest

from support import wire
from support.balanced import RELAY, Numbered, await_ready
from support.client import Client
from support.crash_load import RATE, busy_moment, run_load
from support.pair import as_shipped

STORM = 10_000


@pytest.mark.also_without_net_threads
def test_clients_of_both_nodes_lose_nothing_in_switchovers_and_crashes(pair):
    cluster = pair(RELAY, policy="heartbeat")

    async def harm(load):
        cluster.tries_both = True
        for number in range(12):
            await asyncio.to_thread(await_ready, cluster)
            await load.traffic(RATE // 2)
            await busy_moment(load)
            if number % 3 == 0:
                await asyncio.to_thread(cluster.switch_over, cluster.primary)
            elif number % 3 == 1:
                load.kill()
                await asyncio.to_thread(load.launch)
            else:
                cluster.standby.kill()
                await asyncio.to_thread(cluster.standby.launch)
            await load.serving()
        cluster.tries_both = False

    run_load(cluster, harm)
    cluster.await_equal()


def test_a_storm_of_relayed_connections_does_not_disturb_the_pair(pair):
    files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    count = min(STORM, files // 3)  # The standby needs two descriptors for each client.
    cluster = pair(RELAY, "--limits.connect_timeout_ms=60000", policy="heartbeat",
                   timing=as_shipped)
    await_ready(cluster)
    links = cluster.primary.says("has connected from")
    with Numbered(cluster.primary.port) as load, contextlib.ExitStack() as stack:
        clients = []
        for number in range(count):
            clients.append(stack.enter_context(
                Client(cluster.standby.port, source=f"127.0.1.{1 + number % 250}")))
            clients[-1].send(wire.connect(f"storm-{number}"))
        for client in clients:
            client.expect(wire.CONNACK, reason=0)
        assert cluster.standby.status()["relay"]["connections"] == count
        load.traffic(cluster)
    assert cluster.primary.leads() and cluster.in_sync(), cluster.text()
    assert cluster.primary.says("has connected from") == links, cluster.text()
    cluster.until(lambda: cluster.standby.status()["relay"]["connections"] == 0,
                  "all clients to be gone")
