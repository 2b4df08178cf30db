"""Planned switchovers behind HAProxy with a cloud's checks (inter 5s fall 2 rise 2), with and
without failover.relay. Prints the longest time without a message for clients that retry at once.
Fails if a message is lost or doubled, if the primary does not see the clients' addresses, or if a
gap with the relay exceeds GAP_MAX_S. `make long` runs it."""

import argparse
import pathlib
import random
import statistics
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

# pylint: disable=wrong-import-position
from support import profile  # noqa: E402
from support.balanced import RELAY, Backends, Numbered, await_ready  # noqa: E402
from support.pair import Pair, as_shipped  # noqa: E402

GAP_MAX_S = 0.3
CHECK_S = 5


def switch_over(pair, balancer, load, relays):
    """Returns the gap of one switchover, and the time until the old primary was a standby."""
    await_ready(pair)
    wanted = {node.name for node in (pair.nodes if relays else [pair.primary])}
    pair.until(lambda: balancer.settled() == wanted, "HAProxy's checks to settle")
    if not relays:  # Otherwise each switchover would directly follow a check.
        time.sleep(random.uniform(0, CHECK_S))
    load.traffic(pair)
    load.take_gap_s()
    with pair.connected():  # This client never closes its connection.
        began = time.monotonic()
        pair.switch_over(pair.primary)
        assert pair.standby.status()["role"] == "standby"
        standby_s = time.monotonic() - began
    load.traffic(pair)
    return load.take_gap_s(), standby_s


def measure(rounds, relays, balance):
    """Returns the gaps, and a line of the table."""
    with tempfile.TemporaryDirectory(prefix="tandemq-balancer-") as name:
        directory, backends = pathlib.Path(name), Backends()
        pair = Pair(directory, *([RELAY] if relays else []), policy="heartbeat", timing=as_shipped,
                    own=backends.options)
        try:
            await_ready(pair)
            route = "/health/ready" if relays else "/health/primary"
            times, relayed = [], 0
            with backends.balancer(directory, route=route, balance=balance) as balancer:
                pair.until(lambda: len(balancer.settled() or ()) == 1 + relays, "the first checks")
                with Numbered(balancer.port) as load:
                    for _ in range(rounds):
                        times.append(switch_over(pair, balancer, load, relays))
                        relayed += load.check_addresses(pair)
            pair.stop()
        finally:
            pair.remove()
    gaps, standby = zip(*times)
    return gaps, (f"{'yes' if relays else 'no':5} {balance:10} {rounds:6} "
                  f"{statistics.median(gaps):10.3f} {max(gaps):7.3f} {max(standby):16.3f} "
                  f"{relayed:7} {load.sent:8} {load.lost():4} {load.doubled():7}")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--switchovers", type=int, default=10,
                        help="with the relay, for each of two algorithms")
    parser.add_argument("--without", type=int, default=3, help="switchovers without the relay")
    arguments = parser.parse_args()
    profile.switch_off()
    print("relay balance    rounds gap median, most s  standby after, s "
          "relayed messages lost doubled")
    longest_s = 0
    for rounds, relays, balance in ((arguments.switchovers, True, "roundrobin"),
                                    (arguments.switchovers, True, "source"),
                                    (arguments.without, False, "roundrobin")):
        if rounds == 0:
            continue
        gaps, line = measure(rounds, relays, balance)
        print(line, flush=True)
        longest_s = max(longest_s, *gaps) if relays else longest_s
    print("The primary saw the clients' own addresses after each switchover.")
    if longest_s > GAP_MAX_S:
        return f"With the relay, a gap of {longest_s:.3f} s exceeds {GAP_MAX_S} s."
    return 0


if __name__ == "__main__":
    sys.exit(main())
