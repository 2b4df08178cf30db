"""Upgrades a pair of booted machines with `apt`, in any order, while clients connect."""

import concurrent.futures
import threading
import time

from support.netns import VIP
from support.packages import built_package, with_epoch
from support.pairing import add_user, pair_up, serves


class Clients(threading.Thread):
    """Keeps making new connections to the virtual IP; `longest_s` is the longest outage."""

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


def await_in_sync(*nodes):
    for node in nodes:
        node.run("tandemqctl", "wait", "--in-sync", "--timeout=50s")


def leader(*nodes):
    [machine] = [node for node in nodes
                 if node.call("tandemqctl", "health", "--serving").returncode == 0]
    return machine


def upgrade_in_any_order(a, b, directory):
    """Makes a pair of two bare machines and upgrades it. Returns for each order the longest time
    in which no client was served, in seconds."""
    for machine in (a, b):
        machine.install()
    add_user(a)
    pair_up(a, b)
    gaps = {}
    packages = [with_epoch(built_package(), epoch, directory) for epoch in (1, 2, 3)]

    def upgrade(name, package, *nodes):
        """At the same time, as timers do it at night."""
        with Clients(a.network) as clients, concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(lambda machine: machine.install(package), nodes))
            await_in_sync(a, b)
        gaps[name] = round(clients.longest_s, 3)

    upgrade("the standby", packages[0], b)
    upgrade("the primary", packages[0], a)
    upgrade("both at once", packages[1], a, b)
    machine = leader(a, b)
    other = b if machine is a else a
    other.run("systemctl", "stop", "tandemq")
    program = machine.unit("MainPID")
    with Clients(a.network) as clients:
        said = machine.install(packages[2])
    assert "the broker keeps running" in " ".join(said.split()).lower(), said
    assert machine.unit("MainPID") == program
    gaps["the primary, whose standby is away"] = round(clients.longest_s, 3)
    other.run("systemctl", "start", "tandemq")
    await_in_sync(a, b)
    machine.run("tandemqctl", "restart")
    return gaps
