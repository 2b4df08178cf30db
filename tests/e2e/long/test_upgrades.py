"""`apt` upgrades a pair in any order, and clients notice at most 0.3 s. What systemd holds against a
service shows late, so the last look comes after its time-outs."""

import threading
import time

import pytest

from support.machine import built_package, with_epoch
from support.netns import VIP
from support.pairing import add_user, pair_up, serves
from support.wait import wait_until

GAP_MAX_S = 0.3
SETTLED_S = 70  # TimeoutStopSec and a little.


class Clients(threading.Thread):
    """New ones all the time, on the virtual address; `longest_s` is how long none was served."""

    def __init__(self, network):
        super().__init__(daemon=True)
        self.network = network
        self.longest_s = 0.0
        self.ends = threading.Event()

    def run(self):
        with self.network.inside("client"):
            served = time.monotonic()
            while not self.ends.is_set():
                # TCP repeats a lost SYN after a second only: clients try anew.
                if serves(VIP, timeout_s=0.1):
                    now = time.monotonic()
                    self.longest_s = max(self.longest_s, now - served)
                    served = now

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.ends.set()
        self.join()


@pytest.fixture
def pair(machines):
    a, b = both = machines("a", "b")
    for one in both:
        one.install()
    add_user(a)
    pair_up(a, b)
    return both


def await_in_sync(*nodes):
    for one in nodes:
        one.run("tandemqctl", "wait", "--in-sync", "--timeout=50s")


def leader(*nodes):
    [one] = [one for one in nodes if one.call("tandemqctl", "health", "--serving").returncode == 0]
    return one


def test_upgrades_in_any_order(pair, tmp_path):
    a, b = pair
    gaps = {}
    packages = [with_epoch(built_package(), epoch, tmp_path) for epoch in (1, 2, 3)]

    def upgrade(name, package, *nodes):
        """At the same time, as timers do it at night."""
        with Clients(a.network) as clients:
            running = [threading.Thread(target=one.install, args=(package,)) for one in nodes]
            for one in running:
                one.start()
            for one in running:
                one.join()
            await_in_sync(a, b)
        gaps[name] = round(clients.longest_s, 3)

    upgrade("the standby", packages[0], b)
    upgrade("the primary", packages[0], a)
    upgrade("both at once", packages[1], a, b)
    one = leader(a, b)
    other = b if one is a else a
    other.run("systemctl", "stop", "tandemq")
    program = one.unit("MainPID")
    with Clients(a.network) as clients:
        said = one.install(packages[2])
    assert "the old program goes on" in " ".join(said.split()).lower(), said
    assert one.unit("MainPID") == program
    gaps["the primary, whose standby is away"] = round(clients.longest_s, 3)
    other.run("systemctl", "start", "tandemq")
    await_in_sync(a, b)
    one.run("tandemqctl", "restart")
    print("\n".join(f"{name}: {gap} s" for name, gap in gaps.items()))
    began = time.monotonic()
    wait_until(lambda: time.monotonic() - began > SETTLED_S, "the time-outs of systemd",
               timeout_s=2 * SETTLED_S)
    for node in pair:
        assert node.unit("NRestarts", "SubState") == ["0", "running"], node.text()
    assert max(gaps.values()) <= GAP_MAX_S, gaps
