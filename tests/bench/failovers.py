"""Failovers of every kind under load: two hosts in network namespaces with the real keepalived, and
clients that know the virtual IP only. A client waits for its SYN as the kernel does, so a SYN that
is lost costs it a second. Prints what was lost or doubled, and how long nothing was delivered, by
kind. `make long` runs it; tests/e2e/test_net_kinds.py plays a short round. It needs root."""

import argparse
import asyncio
import collections
import os
import pathlib
import random
import shlex
import signal
import statistics
import subprocess
import sys
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/e2e"))

# pylint: disable=wrong-import-position
from support.crash_load import Load  # noqa: E402
from support.netns import GATEWAY, NetPair, Network, end_all  # noqa: E402
from support.pair import as_shipped  # noqa: E402
from support.crash_load import busy_moment  # noqa: E402

RATE = 400  # Messages a second, all publishers together.
WORK = RATE // 4  # Messages that prove that all is well again.
SYN_S = 10  # A client waits for its kernel, which sends a lost SYN again after 1 s.
PAUSE_S = 3  # A host that is paused, a cable that is pulled.
FAST_S, SLOW_S, MOST_S = 0.3, 1.3, 2.0  # Median of what is noticed at once, of the rest; at the most.


def end_unit(node):
    """What systemd runs after the daemon's process has ended, as the unit says."""
    for line in (ROOT / "systemd/tandemq.service").read_text().splitlines():
        if line.startswith("ExecStopPost="):
            command = line.partition("=")[2].replace("%t/tandemq", str(node.run_folder))
            subprocess.run(shlex.split(command), check=True)


class Harm:
    """What is done to the primary, and how it is undone. The other node leads then."""

    def __init__(self, do, undo, median_s):
        self.do, self.undo, self.median_s = do, undo, median_s


def kill(_, node):
    node.kill()
    end_unit(node)


def stop(_, node):
    node.stop()
    end_unit(node)


def launch(_, node):
    node.launch()


def switch_over(pair, _):
    done = pair.standby.ctl("switchover")
    assert done.returncode == 0, f"{done.stderr}\n{pair.text()}"


def restart_keepalived(pair, node):
    pair.keepalived[node.name].stop()
    pair.keepalived[node.name].start()


def cut(direction):
    """On the clients' side, between the node and all others there."""
    def do(pair, node):
        for other in ("client", pair.standby.name):
            pair.network.cut(node.name, other, direction, network="clients")
    return do


def nothing(*_):
    pass


KINDS = {
    "process killed": Harm(kill, launch, FAST_S),
    "planned stop": Harm(stop, launch, FAST_S),
    "switchover": Harm(switch_over, nothing, FAST_S),
    "host lost": Harm(lambda pair, node: pair.lose_host(node),
                      lambda pair, node: pair.return_host(node), SLOW_S),
    "process hangs": Harm(lambda _, node: node.pause(), lambda _, node: node.go_on(), SLOW_S),
    "host paused": Harm(lambda pair, node: pair.pause_host(node),
                        lambda pair, node: pair.resume_host(node), SLOW_S),
    "clients' cable pulled": Harm(lambda pair, node: pair.network.unplug(node.name, "clients"),
                                  lambda pair, node: pair.network.plug(node.name, "clients"),
                                  SLOW_S),
    "switch forwards nothing": Harm(cut("both"), lambda pair, _: pair.heal(), SLOW_S),
    "cut from the node": Harm(cut("to"), lambda pair, _: pair.heal(), SLOW_S),
    "cut to the node": Harm(cut("from"), lambda pair, _: pair.heal(), SLOW_S),
    "keepalived restarted": Harm(restart_keepalived, nothing, SLOW_S),
}


def is_well(pair):
    """In sync is not enough: a standby whose host has just started may lack its gateway."""
    if not pair.in_sync() or pair.network.holders() != [pair.primary.name]:
        return False
    status = pair.standby.ask("status")
    return bool(status) and status["failover"]["serves_if_peer_dies"]


class Failovers:
    """The ledger of the load fails at once when something is lost or comes twice."""

    def __init__(self, pair, seed, kinds=tuple(KINDS)):
        self.pair = pair
        self.kinds = kinds
        self.load = Load(pair, seed, RATE, connect_s=SYN_S)
        self.gaps = collections.defaultdict(list)  # By kind, in seconds.

    def run(self, count):
        with self.pair.network.inside("client"):
            asyncio.run(self._course(count))

    async def _course(self, count):
        await self.load.begin()
        row = []
        for _ in range(count):
            row = row or self.load.dice.sample(self.kinds, len(self.kinds))
            await self._fail_over(row.pop())
        await self.load.settle()

    async def _fail_over(self, kind):
        load, pair, harm = self.load, self.pair, KINDS[kind]
        await load.until(lambda: is_well(pair), "the pair to be well")
        await self._work()
        lost, heir = pair.primary, pair.standby
        assert lost.leads(), load.story(f"{heir.name} has taken over by itself:\n{pair.text()}")
        await busy_moment(load)
        load.ledger.forget_gaps()
        began = time.monotonic()
        await asyncio.to_thread(harm.do, pair, lost)
        await self._work()
        await load.until(heir.leads, f"{heir.name} to lead after: {kind}")
        await self._work()  # The gap is counted when it has ended.
        self.gaps[kind].append(load.ledger.gap_ns / 1e9)
        print(f"{load.age_s():7.1f} s  {kind:24} {self.gaps[kind][-1]:6.2f} s", flush=True)
        await asyncio.sleep(began + PAUSE_S - time.monotonic())
        pair.call_primary(heir)
        await asyncio.to_thread(harm.undo, pair, lost)

    async def _work(self):
        wanted = self.load.ledger.acknowledged + WORK
        await self.load.until(lambda: self.load.ledger.acknowledged >= wanted, "traffic")

    def report(self):
        ledger = self.load.ledger
        count = sum(map(len, self.gaps.values()))
        lines = [f"{count} failovers, seed {self.load.seed}: {ledger.acknowledged} acknowledged, "
                 f"{ledger.received} delivered, lost 0, doubled 0",
                 f"{'nothing delivered for, s':26} count  median    p90   most  wanted median"]
        for kind, gaps in sorted(self.gaps.items()):
            gaps = sorted(gaps)
            lines.append(f"{kind:26} {len(gaps):5} {statistics.median(gaps):7.2f} "
                         f"{gaps[int(0.9 * (len(gaps) - 1))]:6.2f} {gaps[-1]:6.2f}  "
                         f"{KINDS[kind].median_s:.1f}")
        return "\n".join(lines)

    def too_slow(self):
        """What misses its budget, as sentences."""
        return [f"{kind}: {sorted(gaps)}" for kind, gaps in self.gaps.items()
                if statistics.median(gaps) > KINDS[kind].median_s or max(gaps) > MOST_S]


def net_pair(network, timing=as_shipped):
    """With a second path and a gateway, as docs/OPERATIONS.md advises."""
    pair = NetPair(network, f"--failover.gateway={GATEWAY}", policy="gateway", second_path=True,
                   timing=timing)
    pair.promote(pair.nodes[0])
    pair.await_sync()
    pair.until(lambda: network.holders() == ["a"], "the virtual IP on a")
    return pair


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--failovers", type=int, default=200)
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 32))
    parser.add_argument("--kind", action="append", choices=KINDS, help="only these")
    arguments = parser.parse_args()
    network = Network()
    started = [network]
    try:
        started[0] = pair = net_pair(network)
        failovers = Failovers(pair, arguments.seed, tuple(arguments.kind or KINDS))
        try:
            failovers.run(arguments.failovers)
        finally:
            print(failovers.report())
    finally:
        end_all(started)
    return "\n".join(failovers.too_slow()) or 0


if __name__ == "__main__":
    sys.exit(main())
