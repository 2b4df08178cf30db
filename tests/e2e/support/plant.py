"""The pair that users get: two booted machines with the package, systemd and keepalived, paired by
`pair create` and `pair join`, with the default timeouts. A sensor publishes all the time.

    def test_the_primary_loses_power(plant):
        pair = plant(router=False, cards=2)
        primary, standby = pair.roles()
        primary.power_off()
        pair.await_service(standby)
        pair.await_problem(standby, "no_standby")
        primary.boot()
        pair.expect_recovery()
"""

import concurrent.futures
import contextlib
import inspect
import itertools
import os
import pathlib
import re
import subprocess
import time
import uuid
import warnings

import pytest

from support import wire
from support.capabilities import LOOP_MOUNTS, require
from support.client import Client
from support.daemon import ALARMS
from support.etcd import Etcd
from support.frozen_disk import Disk
from support.machine import Machine
from support.netns import CLIENTS, GATEWAY, MQTT_PORT, VIP, Network, address
from support.packages import built_package, uncompressed
from support.pairing import DATA, SETTINGS, pair_up
from support.scale import scaled
from support.sensor import FAILURES, RESPONSE_S, Sensor
from support.wait import TIMEOUT_S, wait_until
from support.witnessed_pair import StallMeter

MEGABYTE = 1 << 20
IPV6_PREFIX = "2001:db8::"
SERVED_MESSAGES = 20  # More than the sensor has in flight, so some were sent after the wait began.
ROLES = ("primary", "standby")
POLL_S = 0.2
NODE_SENSOR_RATE = 10
STALL_S = 0.4  # A longer stall of the host can exceed heartbeat.timeout_ms.
# A unit with ProtectProc would see the boot id of the host, so the broker would notice no reboot.
OWN_BOOT_ID = "[Service]\nBindReadOnlyPaths=/etc/boot-id:/proc/sys/kernel/random/boot_id\n"


def in_parallel(action, items):
    with concurrent.futures.ThreadPoolExecutor() as pool:
        return list(pool.map(action, items))


class Server(Machine):
    """A machine whose settings and data are on `disk`, in the directories etc and data."""

    def __init__(self, network, host, disk, **options):
        self.disk = disk
        self.address = address("clients", host)
        for name in ("etc", "data"):
            (disk.path / name).mkdir(exist_ok=True)
        super().__init__(network, host, **options)

    def __repr__(self):
        return self.host

    def _start(self, *options):
        (self.directory / "upper/etc/boot-id").write_text(f"{uuid.uuid4()}\n")
        super()._start(f"--bind={self.disk.path}/etc:{SETTINGS}",
                       f"--bind={self.disk.path}/data:{DATA}", *options)

    def close(self):
        with contextlib.closing(self.disk):
            super().close()

    # --- faults

    def halt(self):
        """Makes the machine dead to all others. This is the first, quick half of power_off()."""
        self.pause()
        self.network.unplug(self.host)

    def power_off(self):
        """Also loses all writes that have not reached the disk."""
        self.halt()
        with contextlib.closing(self.disk):
            self.disk = Disk(original=self.disk)
            self._end()

    def disconnect(self):
        """Pulls the client cable and removes the IPv4 addresses, as a network manager does."""
        self.network.unplug(self.host, "clients")
        self.network.ip(self.host, f"address flush dev clients to {self.address}/24")

    def connect(self):
        self.network.plug(self.host)
        self.network.ip(self.host, f"address replace {self.address}/24 dev clients",
                        f"route replace default via {GATEWAY}")

    def boot_without_network(self):
        """Boots without a carrier or an address, until connect()."""
        self.disconnect()
        self._start()

    def signal(self, number, unit="tandemq"):
        """Signals the processes of a unit without the delay of systemctl."""
        pids = {pid for group in self.cgroups
                for file in group.glob(f"*/system.slice/{unit}.service/cgroup.procs")
                for pid in file.read_text().split()}
        assert pids, f"{unit} does not run on {self}"
        for pid in pids:
            os.kill(int(pid), number)

    @contextlib.contextmanager
    def firewall(self, rule):
        """Applies an nftables rule to incoming packets."""
        self.network.run(self.host, ["nft", "-f", "-"], input=(
            "table inet plant { chain input {\n"
            f"type filter hook input priority 0;\n{rule};\n}}\n}}\n"))
        yield
        self.network.run(self.host, ["nft", "delete", "table", "inet", "plant"])

    # --- what it reports

    def is_primary(self):
        return self.status().get("role") == "primary"

    def problems(self):
        """Returns the open problems."""
        return [row for row in self.ask("problems") if "kind" in row and not row.get("resolved")]

    def health(self):
        """Returns the line `health` of `tandemqctl status`."""
        found = re.search(r"(?m)^health:? +(.*)", self.call("tandemqctl", "status").stdout)
        return found[1] if found else "no response"

    def summary(self):
        if not (status := self.status()):
            return f"{self} {'stopped' if self.is_on() else 'off'}"
        kinds = ", ".join(sorted({row["kind"] for row in self.problems()}))
        return (f"{self} {status['role']} in term {status['term']}: {self.health()}"
                + (f" ({kinds})" if kinds else ""))

    def text(self):
        return self.journal("--lines=100", "--unit=tandemq*")


class Plant:
    """The sensor and the router are on the host `client`. The witness is on the host `far`, which
    is otherwise free. Use it in a `with` statement, and call build()."""

    def __init__(self):
        require(LOOP_MOUNTS)
        self._stack = contextlib.ExitStack()
        self.network = self._closing(Network())
        self.vip = VIP
        self.nodes = []
        self.machines = []  # The nodes, and a built-in witness.
        self.node_sensors = []
        self.sensor = self.witness = self._stalls = None
        self.notes = []  # Observations for outcome().

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self._stack.close()

    def _closing(self, resource):
        return self._stack.enter_context(contextlib.closing(resource))

    # --- setup

    def build(self, router=True, cards=1, ipv6=False, witness=False, primary="a",
              disk_bytes=16384 * MEGABYTE, settings="", rate=25, package=None, suite="bookworm"):
        """Returns when the pair is whole and serves the sensor. With `router`, the default gateway
        responds to pings. The first card is in the network `clients`, the second in `replication`.
        Node a runs `pair create`, and hands over if `primary` is b. `settings` are lines for
        90-local.conf on both nodes. `witness` is True for a built-in one, or "etcd". `rate` is in
        messages a second."""
        package = package or uncompressed(built_package())
        self._lay_cables(cards, ipv6)
        self.set_router(router)
        if witness == "etcd":
            self.witness = Etcd(self.network, host="far", interface="clients")

        def install(host):
            node = self._closing(Server(self.network, host, Disk(disk_bytes), suite=suite))
            if suite == "bookworm":  # A newer systemd keeps the boot id of systemd-nspawn.
                node.write("/etc/systemd/system/tandemq.service.d/boot-id.conf", OWN_BOOT_ID)
            if settings:
                node.write(f"{SETTINGS}/conf.d/90-local.conf", settings)
            node.copy(package, "/tmp/tandemq.deb")
            node.run("dpkg", "--install", "/tmp/tandemq.deb")
            node.run("systemctl", "start", "tandemq")
            node.run("sync", "--file-system", SETTINGS)  # This dpkg does not sync.
            return node

        self.machines = in_parallel(install, ["a", "b", "far"] if witness is True else "ab")
        a, b = self.nodes = self.machines[:2]
        pair_up(a, b, invitation=(
            "create", f"{self.vip}/{64 if ipv6 else 24}",
            *([f"--witness={self.witness.url}"] if self.witness else [])))
        if witness is True:
            self.witness = self.machines[2]
            pair_up(b, self.witness, invitation=("add", "witness"))
        a.run("tandemqctl", "passwd", "set", wire.LOGIN[0], input=wire.LOGIN[1])
        if self.roles()[0].host != primary:
            self.roles()[0].run("tandemqctl", "switchover")
            self.roles()
        self.sensor = self._closing(Sensor(self.network, self.vip, rate))
        self.await_service()
        self.sensor.forget_outages()
        self._stalls = StallMeter()
        self._stack.callback(self._stalls.ends.set)
        return self

    def add_node_sensors(self):
        """Gives each node a sensor that uses the node's own address."""
        self.node_sensors = [
            self._closing(Sensor(self.network, self.vip, NODE_SENSOR_RATE, node.address))
            for node in self.nodes]

    def _lay_cables(self, cards, ipv6):
        for host in "ab":
            for card in ("clients", "replication", "witness")[cards:]:
                self.network.ip(host, f"link set {card} down", f"address flush dev {card}")
        if ipv6:
            self.vip = f"{IPV6_PREFIX}10"
            for host, number in CLIENTS.items():
                self.network.ip(host, f"address add {IPV6_PREFIX}{number}/64 dev clients nodad")
            for host in "ab":
                self.network.ip(host, f"route add default via {IPV6_PREFIX}{CLIENTS['client']}")

    # --- faults

    def set_router(self, responds):
        with self.network.inside("client"):
            for name in ("ipv4/icmp_echo_ignore_all", "ipv6/icmp/echo_ignore_all"):
                pathlib.Path("/proc/sys/net", name).write_text(str(int(not responds)))

    @contextlib.contextmanager
    def dead_ports(self, *nodes, carrier, networks=("clients",)):
        """The switch forwards nothing from or to `nodes`, which keep their `carrier` or lose it."""
        ports = [(self.network.port(name, node.host), name) for node in nodes for name in networks]
        self.network.ip("switch", *(f"link set {port} {'nomaster' if carrier else 'down'}"
                                    for port, _ in ports))
        yield
        self.network.ip("switch", *(f"link set {port} master {name} up" for port, name in ports))

    def cut_power(self, *machines):
        """Cuts the power of `machines`, or else of both nodes, at the same moment."""
        for step in (Server.pause, Server.power_off):
            for machine in machines or self.nodes:
                step(machine)

    def let_last(self, seconds):
        """Lets a fault last for the time that its scenario prescribes."""
        time.sleep(seconds)
        self.note(f"after {seconds} s")

    def boot(self):
        in_parallel(Server.boot, [machine for machine in self.machines if not machine.is_on()])

    def clone(self, node):
        """Boots a snapshot of a running node on the host `far`, with the address of that host."""
        node.pause()
        disk = Disk(original=node.disk)
        node.resume()
        subprocess.run(["sed", "-i", rf"s/{node.address}\b/{address('clients', 'far')}/",
                        *disk.path.glob("etc/**/*.conf")], check=True)
        return self._closing(Server(self.network, "far", disk, original=node))

    # --- waiting

    def until(self, condition, what, timeout_s=TIMEOUT_S):
        """As wait_until(), but polls less often, to leave the processors to the nodes."""
        return wait_until(lambda: condition() or time.sleep(POLL_S), what, self.text, timeout_s)

    def roles(self):
        """Waits until the nodes are in sync, either could serve alone, and only the primary has the
        virtual IP address. Returns the primary and the standby."""
        def whole():
            statuses = {node: node.status() for node in self.nodes}
            by_role = {status["role"]: node for node, status in statuses.items()
                       if status.get("peer", {}).get("in_sync")
                       and status["failover"].get("serves_if_peer_dies")}
            return (len(by_role) == 2 and self.holders() == [by_role["primary"]]
                    and (by_role["primary"], by_role["standby"]))

        return self.until(whole, "the pair to be whole")

    @property
    def standby(self):
        return self.roles()[1]

    def victim_and_survivor(self, role):
        """Returns the node of a whole pair that has `role`, and the other node."""
        return self.roles()[::1 if role == "primary" else -1]

    def holders(self):
        """Returns the running nodes that have the virtual IP address."""
        return [node for node in self.nodes
                if node.is_on() and self.network.ip(node.host, f"address show to {self.vip}")]

    def await_service(self, node=None, messages=SERVED_MESSAGES):
        """Waits until `node`, if given, is the primary, and then for new acknowledgements."""
        if node:
            self.until(node.is_primary, f"{node} to be the primary")
        wanted = len(self.sensor.acknowledged) + messages
        self.until(lambda: len(self.sensor.acknowledged) >= wanted, "the sensor to be served")

    def await_problem(self, node, *patterns):
        """Returns an open problem whose line "KIND SUBJECT: FINDING REMEDY" matches all regular
        expressions."""
        def matches(row):
            line = "{kind} {subject}: {finding} {remedy}".format_map(row)
            return all(re.search(pattern, line) for pattern in patterns)

        began = time.monotonic()
        problem = self.until(lambda: next(filter(matches, node.problems()), None),
                             f"a problem on {node} with {patterns}")
        self.note(f"{problem['kind']} after {time.monotonic() - began:.0f} s")
        return problem

    # --- results

    def connected(self, host=None, **options):
        """Returns a further client of the virtual IP address, or of another address."""
        with self.network.inside("client"):
            client = Client(MQTT_PORT, host=host or self.vip)
        client.connect(**options)
        return client

    @contextlib.contextmanager
    def same_primary(self):
        """Yields the primary and the standby. Afterwards expects a recovery in the same term."""
        primary, standby = self.roles()
        term = primary.status()["term"]
        yield primary, standby
        if (self.expect_recovery(), primary.status()["term"]) != (primary, term):
            assert self._stall(), f"{primary} has not stayed the primary:{self.text()}"
            warnings.warn(f"{self._stall()} This run does not show that the roles are stable.")

    def _stall(self):
        """Describes a stall of the host that may have caused a failover, if there was one."""
        seconds = self._stalls.longest_s() if self._stalls else 0
        return f"The host stalled for {seconds:.1f} s." if seconds > STALL_S else ""

    def expect_no_loss(self):
        self.await_service()
        missing = [number for sensor in (self.sensor, *self.node_sensors)
                   for number in sensor.missing()]
        assert not missing, f"{len(missing)} acknowledged messages are missing:\n{self.text()}"

    def overlaps(self):
        """Counts the messages that one node has acknowledged while the other did so too."""
        first, second = self.node_sensors
        return first.overlaps(second) + second.overlaps(first)

    def expect_recovery(self):
        """Expects a whole pair that has lost nothing and never crashed. Returns its primary."""
        primary, _ = self.roles()
        self.expect_no_loss()
        primary.run("tandemqctl", "verify")
        for machine in self.machines:
            log = machine.journal("--unit=tandemq")
            assert not any(alarm in log for alarm in (*ALARMS, "/SEGV")), log
        return primary

    def note(self, moment):
        """Records what the nodes report now."""
        self.notes.append(f"*{moment}:* {'; '.join(node.summary() for node in self.nodes)}")

    def outcome(self):
        """Returns table cells: the longest time without service in seconds, the number of missing
        messages, and what the nodes reported."""
        self.note("at the end")
        outage, missing = "down", "unknown"
        if self.sensor and self.sensor.silence_s() < RESPONSE_S:
            outage = f"{self.sensor.outage_s():.2f}"
            with contextlib.suppress(*FAILURES):
                missing = f"{len(self.sensor.missing())} of {len(self.sensor.acknowledged)}"
        return outage, missing, " ".join((*self.notes, self._stall())).strip()

    def text(self):
        return self._stall() + "".join(f"\n--- {machine}\n{machine.text()}"
                                       for machine in self.machines)


def variants(unless=lambda **_: False, **choices):
    """Parametrises a test with the first value of each choice or, with --full, all combinations
    that `unless` does not exclude. The test gets the options of Plant.build() together as `layout`.
    Combinations that differ in one step have different primaries."""
    own = [name for name in choices if name not in inspect.signature(Plant.build).parameters]
    cases = []
    for combination in itertools.product(*map(enumerate, choices.values())):
        steps, values = zip(*combination)
        chosen = {"primary": "ab"[sum(steps) % 2], **dict(zip(choices, values))}
        if not unless(**chosen):
            label = "-".join(f"{name}:{value}" for name, value in zip(choices, values))
            arguments = [chosen.pop(name) for name in own]
            cases.append(pytest.param(chosen, *arguments, id=label))
    return pytest.mark.parametrize(["layout", *own], scaled(cases[:1], cases))


@pytest.fixture
def plant(request):
    """Plant.build(), for one call."""
    with Plant() as pair:
        yield pair.build
        if path := request.config.getoption("--outcomes"):
            cells = (request.node.name, request.node.result, *pair.outcome())
            with open(path, "a", encoding="utf-8") as table:
                table.write(f"| {' | '.join(cells)} |\n")
