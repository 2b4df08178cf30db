#!/usr/bin/python3
"""Compares the failover times of Debian packages, each on the pair that its `pair create` makes.
The packages take turns. Needs root, `make ci-deps` and an idle machine."""

import argparse
import collections
import itertools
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
WITNESSES = {"none": False, "built-in": True, "etcd": "etcd"}
FAULTS = {
    "process killed": lambda primary: primary.signal(signal.SIGKILL),
    "switchover": lambda primary: primary.run("tandemqctl", "switchover"),
    "host lost": lambda primary: primary.halt(),  # The last one, because the host stays away.
}


def measure(package, witness, options):
    """Yields each fault, and the longest time without an acknowledgement in seconds."""
    with Plant() as pair:
        pair.build(package=package, rate=RATE, router=options.router, cards=options.cards,
                   witness=WITNESSES[witness])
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
    parser.add_argument("--witness", choices=WITNESSES, nargs="+", default=["none"])
    options = parser.parse_args()
    setups = list(itertools.product(options.packages, options.witness))
    outages = collections.defaultdict(list)
    for setup in setups * options.rounds:
        for name, seconds in measure(*setup, options):
            outages[name, setup].append(seconds)
    print("seconds          median    min    max")
    for name in FAULTS:
        for package, witness in setups:
            times = outages[name, (package, witness)]
            print(f"{name:16} {statistics.median(times):6.3f} {min(times):6.3f} {max(times):6.3f}  "
                  f"{package}, witness: {witness}")


if __name__ == "__main__":
    main()
