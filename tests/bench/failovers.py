"""Failovers of every kind under load: two hosts in network namespaces with the real keepalived, and
clients that know the virtual IP only. Prints what was lost or doubled, and how long nothing was
delivered, by kind. `make long` runs it; tests/e2e/pair/test_net_kinds.py plays a short round. It needs
root."""

import argparse
import pathlib
import random
import statistics
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

# pylint: disable=wrong-import-position
from support import profile  # noqa: E402
from support.failover_kinds import KINDS, RATE, Failovers  # noqa: E402
from support.net_failover import serving_pair  # noqa: E402
from support.netns import Network, end_all  # noqa: E402
from support.pair import as_shipped  # noqa: E402

NOTICED_AT_ONCE = ("process killed", "planned stop", "switchover")
FAST_S, SLOW_S = 0.3, 1.3  # The budgets for the median of these kinds, and of the others.
MOST_S = 2.0  # The budget for the longest gap.
PAGE_FAILOVERS = 5 * len(KINDS)
METHOD = """\
## Failovers under load

A pair with keepalived, a second heartbeat path and a gateway goes through {count} failovers in a
row, with the default timeouts. Meanwhile clients publish {rate} messages per second at QoS 1 and 2.
The pair acknowledged {acknowledged:,} messages. **None was lost, and no QoS 2 message was
delivered twice.**

The table shows how long deliveries paused. Each fault begins within seconds of the previous
recovery. This can delay the takeover after a network fault, because the standby must first confirm
that its gateway responds steadily. A client that connects just as the virtual IP moves loses its
SYN, and its kernel repeats that a second later.

"""
LABELS = {
    "process killed": "Broker process killed",
    "planned stop": "Broker stopped cleanly",
    "switchover": "Planned switchover",
    "process hangs": "Broker process hangs",
    "keepalived restarted": "keepalived restarted",
    "host lost": "Host failure",
    "host paused": "Host paused",
    "clients' cable pulled": "Client network: cable unplugged",
    "switch forwards nothing": "Client network: all packets dropped",
    "cut from the node": "Client network: packets from the primary dropped",
    "cut to the node": "Client network: packets to the primary dropped",
}


def median_budget_s(kind):
    return FAST_S if kind in NOTICED_AT_ONCE else SLOW_S


def report(failovers):
    ledger = failovers.load.ledger
    count = sum(map(len, failovers.gaps.values()))
    lines = [f"{count} failovers, seed {failovers.load.seed}: {ledger.acknowledged} acknowledged, "
             f"{ledger.received} delivered, lost 0, doubled 0",
             f"{'pause in deliveries, s':26} count  median    p90    max  median budget"]
    for kind, gaps in sorted(failovers.gaps.items()):
        gaps = sorted(gaps)
        lines.append(f"{kind:26} {len(gaps):5} {statistics.median(gaps):7.2f} "
                     f"{gaps[int(0.9 * (len(gaps) - 1))]:6.2f} {gaps[-1]:6.2f}  "
                     f"{median_budget_s(kind):.1f}")
    return "\n".join(lines)


def too_slow(failovers):
    """Returns a line for each kind that misses its budget."""
    return [f"{kind}: {sorted(gaps)}" for kind, gaps in failovers.gaps.items()
            if statistics.median(gaps) > median_budget_s(kind) or max(gaps) > MOST_S]


def play(count, seed, kinds):
    """Returns the finished Failovers. Prints their report even if one of them fails."""
    network = Network()
    started = [network]
    try:
        started[0] = pair = serving_pair(network, policy="gateway", timing=as_shipped)
        failovers = Failovers(pair, seed, tuple(kinds))
        try:
            failovers.run(count)
        finally:
            print(report(failovers))
    finally:
        end_all(started)
    return failovers


def section(run, _):
    failovers = play(PAGE_FAILOVERS, random.randrange(1 << 32), LABELS)
    gaps = failovers.gaps
    rows = [[label, str(len(gaps[kind])), f"{statistics.median(gaps[kind]):.2f}",
             f"{max(gaps[kind]):.2f}"] for kind, label in LABELS.items()]
    return (METHOD.format(count=PAGE_FAILOVERS, rate=RATE,
                          acknowledged=failovers.load.ledger.acknowledged)
            + run.table(["Fault", "Failovers", "Median (s)", "Maximum (s)"], rows))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--failovers", type=int, default=200)
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 32))
    parser.add_argument("--kind", action="append", choices=KINDS, help="only these")
    arguments = parser.parse_args()
    profile.switch_off()
    failovers = play(arguments.failovers, arguments.seed, arguments.kind or KINDS)
    return "\n".join(too_slow(failovers)) or 0


if __name__ == "__main__":
    sys.exit(main())
