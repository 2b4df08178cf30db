"""Random faults among the two nodes and the built-in witness; see support/plant.py. The clients of
the crash test keep the ledger. Only the hardware is repaired, and nobody types a command."""

import asyncio
import contextlib
import random
import signal
import time

import pytest

from support import wire
from support.crash_clients import Publisher, Subscriber
from support.crash_load import Load
from support.frozen_disk import Disk
from support.netns import MQTT_PORT, VIP
from support.pairing import ONE_PAIR_AT_A_TIME
from support.plant import MEGABYTE
from support.scale import scaled, seed

pytestmark = [ONE_PAIR_AT_A_TIME, pytest.mark.scaled]
RATE = 50  # Messages a second.
DURATION_S = (0.1, 3)  # On both sides of the timeouts for a takeover and for going on alone.


class Clients(Load):
    """A publisher and a subscriber at the virtual IP address, with both QoS 1 and QoS 2."""

    host, port = VIP, MQTT_PORT

    def make_clients(self, rate):
        self.fence_topic = self.ledger.add_topic("fence", 1)
        topics = [self.ledger.add_topic(f"qos/{qos}", qos) for qos in (1, 2)]
        reader = self.ledger.add_reader("subscriber", 2, ("fence", "qos/#"), True)
        self.publishers = [Publisher(self, "publisher", wire.V311, topics, rate)]
        self.subscribers = [Subscriber(self, reader, wire.V311, late_s=0.02)]

    def check(self):
        assert not self.failure, f"{self.failure}\n{self.daemon.text()}"


class Faults:
    """Each fault is a context that ends with the repair, and yields its description."""

    def __init__(self, pair, rng):
        self.pair, self.rng = pair, rng
        self.snapshots = {}
        for node in pair.nodes:
            self.take_snapshot(node)

    def close(self):
        for disk in self.snapshots.values():
            disk.close()

    def take_snapshot(self, node):
        if older := self.snapshots.get(node):
            older.close()
        node.pause()
        self.snapshots[node] = Disk(original=node.disk)
        node.resume()

    def _some(self, machines):
        return self.rng.sample(machines, min(self.rng.choice((1, 1, 2, 3)), len(machines)))

    @contextlib.contextmanager
    def power_cut(self, machines):
        victims = self._some(machines)
        self.pair.cut_power(*victims)
        yield f"power cut of {victims}"
        self.pair.boot()

    @contextlib.contextmanager
    def partition(self, machines):
        machine, *others = self.rng.sample(machines, self.rng.choice((2, 3)))
        direction = self.rng.choice(("both", "to", "from"))
        for other in others:
            self.pair.network.cut(machine.host, other.host, direction, "clients")
        yield f"partition of {machine} and {others}, direction {direction}"
        self.pair.network.heal()

    @contextlib.contextmanager
    def kill(self, machines):
        victims = self._some(machines)
        for victim in victims:
            victim.signal(signal.SIGKILL)
        yield f"kill of {victims}"

    @contextlib.contextmanager
    def pause(self, machines):
        victims = self._some(machines)
        for victim in victims:
            victim.pause()
        yield f"pause of {victims}"
        for victim in victims:
            victim.resume()

    @contextlib.contextmanager
    def revert(self, _):
        """The pair is whole, so the other node has every acknowledged message."""
        node = self.rng.choice(self.pair.nodes)
        node.power_off()
        node.disk.close()
        node.disk = self.snapshots.pop(node)
        yield f"revert of {node}"
        node.boot()
        self.take_snapshot(node)

    def play(self, fault):
        """A third of the faults meet a partition too. A revert does not, because no record shows
        that a disk is old: its node must find either the other node or that node's claim."""
        kinds = [fault]
        if fault not in (self.partition, self.revert) and self.rng.random() < 1 / 3:
            kinds.insert(0, self.partition)
        with contextlib.ExitStack() as repairs:
            for kind in kinds:
                what = repairs.enter_context(kind(self.pair.machines))
                seconds = self.rng.uniform(*DURATION_S)
                print(f"  {time.strftime('%X')} {what} for {seconds:.1f} s", flush=True)
                time.sleep(seconds)

    def schedule(self, count):
        kinds = (self.power_cut, self.partition, self.kill, self.pause, self.revert)
        return [kind for _ in range(count // len(kinds))
                for kind in self.rng.sample(kinds, len(kinds))]


def test_random_faults_lose_nothing_and_need_no_person(plant):
    pair = plant(witness=True, disk_bytes=2048 * MEGABYTE, rate=10)
    pair.add_node_sensors()
    clients = Clients(pair, seed(), RATE, connect_s=0.2)

    async def course(faults):
        await clients.begin()
        clients.keep_alive(silence_s=3)
        for number, fault in enumerate(faults.schedule(scaled(5, 200)), 1):
            primary, _ = await asyncio.to_thread(pair.roles)
            await clients.traffic(RATE // 5)
            print(f"{number}: {primary} is the primary", flush=True)
            await asyncio.to_thread(faults.play, fault)
        await asyncio.to_thread(pair.roles)
        await clients.rest()

    with (contextlib.closing(Faults(pair, random.Random(clients.seed))) as faults,
          pair.network.inside("client")):
        asyncio.run(course(faults))
    clients.ledger.verify()
    pair.expect_recovery()
    assert not pair.overlaps()
    assert not any("set_aside" in node.summary() for node in pair.nodes)
    print(f"{clients.ledger.acknowledged} messages were acknowledged, and by each node's own sensor",
          [len(sensor.acknowledged) for sensor in pair.node_sensors])
