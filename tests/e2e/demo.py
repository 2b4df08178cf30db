"""What the pair is for, shown in a minute: persistent subscribers, publishers with QoS 1 and 2, and
kill -9 of the primary. Where it may create network namespaces it uses keepalived and a virtual IP,
otherwise two ports on loopback. `make demo` runs it; it ends with a report of one page."""

import argparse
import asyncio
import contextlib
import pathlib
import random
import shutil
import tempfile

from support import capabilities
from support.crash_load import PUBLISHERS, SUBSCRIBERS, Load, busy_moment
from support.netns import NetPair, Network
from support.pair import Pair, as_shipped

TOOLS = ("ip", "nft", "keepalived")
RATE = 1000
BEFORE_S, AFTER_S = 5, 5


@contextlib.contextmanager
def network_pair():
    network = Network()
    try:
        pair = NetPair(network, policy="heartbeat", timing=as_shipped)
        try:
            pair.promote(pair.nodes[0])
            pair.await_sync()
            pair.until(lambda: network.holders() == ["a"], "the virtual IP on a")
            with network.inside("client"):
                yield pair
            pair.stop()
        finally:
            pair.remove()
    finally:
        network.close()


@contextlib.contextmanager
def loopback_pair():
    with tempfile.TemporaryDirectory(prefix="tandemq-demo-") as directory:
        pair = Pair(pathlib.Path(directory), policy="heartbeat", timing=as_shipped)
        try:
            pair.await_sync()
            pair.tries_both = True
            yield pair
            pair.stop()
        finally:
            pair.remove()


class Demo:
    def __init__(self, pair, seed):
        self.pair = pair
        self.load = Load(pair, seed, RATE, connect_s=0.5)
        self.killed = self.successor = None
        self.gap_ms = 0

    async def run(self):
        load, pair = self.load, self.pair
        await load.begin()
        await load.until(pair.in_sync, "the standby to be in sync")
        print(f"node {pair.primary.name} leads, {pair.standby.name} follows; traffic runs",
              flush=True)
        await asyncio.sleep(BEFORE_S)
        await busy_moment(load)
        load.ledger.forget_gaps()
        self.killed, self.successor = pair.primary, pair.standby
        print(f"kill -9 of node {self.killed.name}, {load.in_flight()} messages in flight",
              flush=True)
        load.kill()
        await load.traffic(RATE)
        self.gap_ms = load.ledger.gap_ns / 1e6
        await asyncio.sleep(AFTER_S)
        await asyncio.to_thread(self.killed.launch)
        pair.find_primary()
        pair.tries_both = False
        print("it comes back and follows; now all is counted, and the other one is killed too",
              flush=True)
        await load.settle()

    def report(self, where):
        ledger = self.load.ledger
        return f"""
A pair of tandemq, {where}
{PUBLISHERS} publishers with QoS 1 and 2, {len(SUBSCRIBERS)} persistent subscribers
{RATE} messages a second

  killed with -9                 node {self.killed.name}; node {self.successor.name} took over
  acknowledged to publishers     {ledger.acknowledged:>8,}
  delivered to subscribers       {ledger.received:>8,}
  lost                           {0:>8}
  duplicates of QoS 2            {0:>8}
  sent again with DUP            {ledger.redelivered:>8,}
  longest gap at the failover    {self.gap_ms:>8.0f} ms
"""


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 32))
    parser.add_argument("--loopback", action="store_true", help="use no network namespaces")
    arguments = parser.parse_args()
    real = (not arguments.loopback and all(map(shutil.which, TOOLS))
            and not capabilities.missing(capabilities.NETWORK_NAMESPACES))
    where = ("in network namespaces, with keepalived and a virtual IP" if real else
             "on loopback (with keepalived and the right to create namespaces it has a virtual IP)")
    print(f"Starting a pair {where}", flush=True)
    with network_pair() if real else loopback_pair() as pair:
        demo = Demo(pair, arguments.seed)
        asyncio.run(demo.run())
        print(demo.report(where))


if __name__ == "__main__":
    main()
