#!/usr/bin/python3
"""Compares the failover times of Debian packages, each on the pair that its `pair create` makes.
The packages take turns. Needs root, `make ci-deps` and an idle machine."""

import argparse
import collections
import pathlib
import random
import signal
import statistics
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

# pylint: disable=wrong-import-position
from support.plant import Plant  # noqa: E402

RATE = 200  # Messages a second.
REST_S = (3, 4)  # Random, so that the faults are not in step with the heartbeats.
FAULTS = {
    "process killed": lambda primary: primary.signal(signal.SIGKILL),
    "switchover": lambda primary: primary.run("tandemqctl", "switchover"),
    "host lost": lambda primary: primary.halt(),  # The last one, because the host stays away.
}


def measure(package, options):
    """Yields each fault, and the longest time without an acknowledgement in seconds."""
    with Plant() as pair:
        pair.build(package=package, rate=RATE, router=options.router, cards=options.cards)
        for name, fault in FAULTS.items():
            primary, standby = pair.roles()
            time.sleep(random.uniform(*REST_S))
            pair.sensor.forget_outages()
            fault(primary)
            pair.await_service(standby, messages=RATE)
            yield name, pair.sensor.outage_s()
        pair.expect_no_loss()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("packages", type=pathlib.Path, nargs="+")
    parser.add_argument("--rounds", type=int, default=7)
    parser.add_argument("--cards", type=int, choices=(1, 2), default=1)
    parser.add_argument("--no-router", dest="router", action="store_false")
    options = parser.parse_args()
    outages = collections.defaultdict(list)
    for package in options.packages * options.rounds:
        for name, seconds in measure(package, options):
            outages[name, package].append(seconds)
    print("seconds          median    min    max")
    for name in FAULTS:
        for package in options.packages:
            times = outages[name, package]
            print(f"{name:16} {statistics.median(times):6.3f} {min(times):6.3f} {max(times):6.3f}  "
                  f"{package}")


if __name__ == "__main__":
    main()
