"""The faults. Each one returns when its hardware is repaired; none repairs the software."""

import collections
import contextlib
import os
import pathlib
import secrets
import time

from soak.clients import FAILED, QUOTA_EXCEEDED, Probe
from soak.plant import RECOVERY_S, SINKS, TLS_PORT, Failure
from support import broadcasts, kafka_remote, wire
from support.frozen_disk import Disk
from support.netns import VIP, address
from support.pairing import DATA
from support.plant import Server, in_parallel
from support.slow_devices import SlowDevices

PRIMARY, STANDBY = "primary", "standby"
# The processes that a fault may end: none, those of its node, or any.
NONE, NODE, ANY = range(3)
OUTAGE_S = (4, 15)
DAMAGE_BYTES = 64
QUEUE_MAX = 20_000  # All devices fill it in 200 s. The offline shift gets a quarter of that.
FILL_BYTES_PER_S = 48 << 20
FULL_BYTES = 400 << 20  # The free space of a full disk, below the default of store.low_bytes.
# Faults of the standby in the last quarter. A primary doubles its delay in readmitting a standby
# each time that it drops out, so more of them would fill the quarter with waiting.
DROPOUTS_MAX = 3
FLEET = "fleet"  # The user of the broadcast's sessions, and of the slow devices.
FLEET_SESSIONS = 20_000
FLEET_SAMPLE = 20  # This many of the sessions connect, and read the broadcast.
SLOW_DEVICES = 300
SLOW_HANDSHAKE_S = 2.5

Kind = collections.namedtuple("Kind", "name play role ends keeps_primary", defaults=(False,))


class Faults:
    """Each public method is a fault, and takes the node that has the role of its Kind. It may
    return a remark for the progress line."""

    def __init__(self, plant, load, chores, on_call, rng):
        self.plant, self.network, self.load = plant, plant.network, load
        self.chores, self.on_call, self.rng = chores, on_call, rng
        self.keeps_primary = False
        self.blackouts = []  # A wall time during each power cut of both nodes.
        self.saved_events = []  # The timeline as it was before each of those.

    def _last(self, must_serve=True):
        """Lets a fault last. The service must not depend on the repair."""
        ledger = self.plant.ledger
        self.plant.pause(self.rng.uniform(*OUTAGE_S))
        served_at = ledger.served_at

        def silence():
            if ledger.served_at != served_at:
                return None
            self.on_call.promote_if_asked()
            return "nothing is acknowledged"

        if must_serve:
            self.plant.until(silence, "the pair to serve before the repair")

    def _await_problem(self, code, since):
        """Waits until the timeline has the problem, so that its warning will be checked. Polling
        the open problems first costs far less."""
        self.plant.until(lambda: not self.plant.problems(code), f"the problem {code}")
        self.plant.until(lambda: ("problem", code) not in {
            (row["kind"], row["code"]) for row in self.plant.events(since)}, f"the problem {code}")

    def _revoke_meanwhile(self):
        """The absent machine misses a revocation. The survivor must know the earlier ones."""
        self.chores.check_rights()
        self.chores.admit_guest(self.plant.primary())
        self.chores.revoke(self.plant.primary())

    # --- processes

    @staticmethod
    def _signal(machine, name, *units):
        machine.run("systemctl", "kill", f"--signal={name}", *units)

    def kill(self, node):
        self._signal(node, "KILL", "tandemq")

    def freeze(self, node):
        self._signal(node, "STOP", "tandemq")
        self.plant.pause(self.rng.uniform(1, 4))
        node.call("systemctl", "kill", "--signal=CONT", "tandemq")

    def hang(self, node):
        """The watchdog of systemd has to end the process."""
        pid = node.unit("MainPID")
        self._signal(node, "STOP", "tandemq")
        self.plant.until(lambda: node.unit("MainPID") == pid, "the watchdog")

    def restart(self, node):
        node.run("systemctl", "restart", "tandemq")

    def switch_over(self, _):
        self.plant.ctl(self.rng.choice(self.plant.nodes), "switchover")

    def kill_keepalived(self, node):
        self._signal(node, "KILL", "tandemq-vip")

    def kill_sinks(self, node):
        self._signal(node, "KILL", *SINKS)

    # --- machines

    def cut_power(self, machine):
        machine.power_off()
        self._last()
        self._revoke_meanwhile()
        machine.boot()

    def _black_out(self, machines):
        # The timeline is not synced, so both nodes can lose the entries of the previous fault.
        self.saved_events += self.plant.events(0)
        for step in (Server.pause, Server.halt):  # So that no machine outlives another.
            for machine in machines:
                step(machine)
        in_parallel(Server.power_off, machines)
        self.blackouts.append(time.time())

    def _cut_power_together(self, machines):
        self._black_out(machines)
        for machine in self.rng.sample(machines, len(machines)):
            self.plant.pause(self.rng.uniform(0, 5))
            machine.boot()

    def cut_power_of_both(self, _):
        self._cut_power_together(self.plant.nodes)

    def cut_power_of_all_three(self, _):
        self._cut_power_together([*self.plant.nodes, self.plant.witness])

    def boot_alone(self, _):
        """Without a witness, the node waits for the person on call."""
        first, second = self.rng.sample(self.plant.nodes, 2)
        self._black_out(self.plant.nodes)
        first.boot()
        self._last()
        self._revoke_meanwhile()
        second.boot()
        return f"{first.host} booted first"

    def boot_before_network(self, _):
        self._black_out(self.plant.nodes)
        in_parallel(Server.boot_without_network, self.plant.nodes)
        self._last(must_serve=False)
        for node in self.rng.sample(self.plant.nodes, 2):
            node.connect()

    def cut_power_of_follower(self, _):
        self.cut_power(self.plant.follower)

    def pause_machine(self, node):
        node.pause()
        try:
            self._last()
        finally:
            node.resume()

    # --- networks

    def _unplug(self, machine, *networks):
        self.network.unplug(machine.host, *networks)
        self._last()
        self.network.plug(machine.host, *networks)

    def pull_cable(self, node):
        self._unplug(node, "clients")

    def isolate(self, node):
        self._unplug(node)

    def isolate_follower(self, _):
        self._unplug(self.plant.follower)

    def _cut(self, node, other, direction="both", percent=100):
        self.network.cut(node.host, other, direction, "clients", percent)
        self._last()
        self.network.heal()

    def partition(self, node):
        direction = self.rng.choice(("both", "to", "from"))
        self._cut(node, self.plant.peer_of(node).host, direction)
        return f"direction: {direction}"

    def split(self, node):
        """Cuts both paths. Without a witness, this leaves two primaries."""
        peer = self.plant.peer_of(node).host
        self.network.cut(node.host, peer, network="replication")
        self._cut(node, peer)

    def lose_packets(self, node):
        self._cut(node, self.plant.peer_of(node).host, percent=20)

    def cut_from_witness(self, node):
        self._cut(node, "witness")

    # --- other servers

    def stop_witness(self, node):
        """In half of the cases the primary dies too, and the pair has to wait for the witness."""
        self.plant.witness.power_off()
        if is_double := self.rng.random() < 0.5:
            self.kill(node)
        self._last(must_serve=False)
        self.plant.witness.boot()
        return "the primary was killed too" if is_double else None

    def _block(self, port):
        """Drops the packets of the pair, and then makes the other node the primary half of the
        time, so that it inherits the backlog. The readers of the load still reach the server."""
        sources = ", ".join((VIP, *(address("clients", node.host) for node in self.plant.nodes)))
        self.network.run("client", ["nft", "-f", "-"], input=(
            "table ip outage { chain input {\ntype filter hook input priority 0;\n"
            f"ip saddr {{ {sources} }} tcp dport {port} drop;\n}}\n}}\n"))
        self._last()
        if switches := not self.keeps_primary and self.rng.random() < 0.5:
            self.switch_over(None)
        self.network.run("client", ["nft", "delete", "table", "ip", "outage"])
        return "with a switchover" if switches else None

    def block_remote_site(self, _):
        return self._block(TLS_PORT)

    def block_kafka(self, _):
        return self._block(kafka_remote.PORT)

    def kill_postgres(self, _):
        with self.load.database_lock:
            self.plant.postgres.kill()
            try:
                self._last()
            finally:
                self.plant.postgres.start()

    # --- queues

    def fill_queue(self, node):
        plant, site = self.plant, self.load.pair
        name = f"historian-{self.rng.randrange(10_000)}"
        self.load.change_shifts()
        self.load.await_delivery()
        before = node.status()["max_queued_messages"]
        plant.ctl(node, "config", "set", "limits.max_queued_messages", str(QUEUE_MAX), "--force")
        with Probe(site) as probe:
            assert probe.log_in("auditor", site.passwords["auditor"], session=name)
            probe.subscribe("hall/#")
        self._await_problem("queue_full", time.time())
        plant.ctl(node, "sessions", "delete", name, "--force")
        plant.ctl(node, "config", "set", "limits.max_queued_messages", str(before))

    # --- crowds

    @contextlib.contextmanager
    def _fleet(self, node):
        """Yields the login of a new user. Deleting the user afterwards ends all its sessions."""
        login = FLEET, secrets.token_hex(8)
        self.plant.ctl(node, "passwd", "set", FLEET, input=login[1])
        yield login
        self.chores.delete_user(self.plant.primary(), FLEET)

    def broadcast(self, node):
        """The primary is killed as soon as it has acknowledged a message for many sessions."""
        plant, site, token = self.plant, self.load.pair, secrets.token_bytes(8)
        names = [f"{FLEET}-{number}" for number in range(FLEET_SESSIONS)]
        broadcasts.write_sessions(plant.directory / "fleet.jsonl", names, FLEET, qos=1)
        node.copy(plant.directory / "fleet.jsonl", "/root/fleet.jsonl")

        def publish():
            with Probe(site) as probe:
                assert probe.log_in(*login), f"{FLEET} cannot log in"
                assert probe.publish(broadcasts.TOPIC, token) < FAILED, "the broadcast was refused"

        def receive(name):
            with Probe(site) as probe:
                assert probe.log_in(*login, session=name), f"{name} cannot log in"
                probe.read_until(lambda messages: token in [message.payload
                                                            for message in messages])

        with self._fleet(node) as login:
            plant.ctl(node, "import", "/root/fleet.jsonl", "--replace")
            plant.await_whole()
            self.load.conclusively(publish, "the broadcast")
            self.kill(plant.primary())
            self._last()
            plant.await_whole()
            if (queued := plant.primary().status()["queued"]) < len(names):
                raise Failure(f"only {queued} messages are queued for {len(names)} sessions")
            for name in (names[0], *self.rng.sample(names[1:-1], FLEET_SAMPLE - 2), names[-1]):
                self.load.conclusively(lambda name=name: receive(name), f"the broadcast at {name}")
        return f"to {len(names):,} sessions"

    def connect_slow_devices(self, node):
        """The first chore has given the pair a certificate of the company."""
        with (self._fleet(node) as login,
              SlowDevices(self.plant.company, SLOW_HANDSHAKE_S, VIP, login) as devices):
            if (count := devices.connect(TLS_PORT, SLOW_DEVICES, RECOVERY_S)) < SLOW_DEVICES:
                raise Failure(f"only {count} of {SLOW_DEVICES} slow devices have connected")
        return f"{count} devices needed {devices.attempts} attempts"

    # --- disks

    def _fill(self, *nodes):
        """Another program fills the disks within about a minute. Call this again while waiting
        for the effect, because a broker that lacks space deletes old parts of its WAL."""
        while disks := [node.disk for node in nodes
                        if node.disk.free_bytes() >= FULL_BYTES + FILL_BYTES_PER_S]:
            for disk in disks:
                disk.occupy(FILL_BYTES_PER_S)
            self.plant.pause(1)

    def fill_disk(self, node):
        self.load.pair.may_refuse = node is self.plant.primary()
        began = time.time()
        self.plant.until(lambda: self._fill(node) or not self.plant.problems("disk_full"),
                         "the disk to be low")
        self._await_problem("disk_full", began)
        self._last()
        node.disk.make_room()
        self.load.pair.may_refuse = False

    def _refuses(self):
        site = self.load.pair
        with Probe(site) as probe:
            assert probe.log_in("auditor", site.passwords["auditor"]), "auditor cannot log in"
            return probe.publish("gate/disk", b"space?", retain=True) == QUOTA_EXCEEDED

    def fill_both_disks(self, _):
        """The MQTT 3 devices have to wait. The MQTT 5 devices stay away, because one that had a
        message refused and the next one accepted would itself change their order."""
        plant, load = self.plant, self.load
        absent = [publisher for publisher in load.publishers
                  if publisher.site is load.pair and publisher.version == wire.V5]

        def accepts():
            self._fill(*plant.nodes)
            return not self._refuses()

        for device in absent:
            device.is_wanted = False
        load.conclusively(accepts, "messages to be refused")
        self._last(must_serve=False)
        for node in plant.nodes:
            node.disk.make_room()
        plant.await_whole()
        load.conclusively(self._refuses, "messages to be accepted again")
        for device in absent:
            device.is_wanted = True

    def revert_disk(self, node):
        """The snapshot is taken during a power cut. The node then gets its role back, and stores
        further messages and a revocation, which only its peer has after the revert."""
        plant, was_primary = self.plant, node.is_primary()
        node.power_off()
        with contextlib.ExitStack() as on_failure:
            snapshot = on_failure.enter_context(contextlib.closing(Disk(original=node.disk)))
            self._last()
            node.boot()
            plant.await_whole()
            if node.is_primary() != was_primary:
                self.switch_over(None)
            self._last()
            self._revoke_meanwhile()
            plant.await_whole()
            node.power_off()
            on_failure.pop_all()
        node.disk.close()
        node.disk = snapshot
        self._last()
        node.boot()

    def _damage(self, node, pattern):
        """Inverts bytes in the middle of the newest matching file that has enough of them. Waits
        until the file is gone, because a second fault could otherwise hit the only intact copy."""
        store, damage = pathlib.Path(f"{node.root()}{DATA}/store"), []

        def lacks_file():
            for path in sorted(store.glob(pattern), reverse=True):
                with contextlib.suppress(FileNotFoundError), open(path, "r+b", 0) as file:
                    content = file.read().rstrip(b"\0")
                    if path.name.startswith("records-") and (store / "log-sectors").exists():
                        content = content[:4096].rstrip(b"\0")  # Later pages may be stale.
                    if (offset := len(content) // 2) > 4 * DAMAGE_BYTES:
                        wrong = bytes(byte ^ 0xFF for byte in content[offset:][:DAMAGE_BYTES])
                        os.pwrite(file.fileno(), wrong, offset)
                        os.fsync(file.fileno())
                        damage.extend((path, offset, wrong))
                        return None
            return f"{node.host} has no such file"

        def remains():
            path, offset, wrong = damage
            with contextlib.suppress(FileNotFoundError), open(path, "rb") as file:
                return os.pread(file.fileno(), len(wrong), offset) == wrong and path.name
            return None

        def full_syncs():
            return node.journal("--unit=tandemq").count("the full sync is complete")

        self.plant.until(lacks_file, f"a file {pattern}")
        before = full_syncs()
        self.plant.until(remains, "the damaged file to be replaced")
        self.plant.await_whole()
        return "repaired by a full sync" if full_syncs() > before else "deleted before it was read"

    def damage_wal(self, node):
        return self._damage(node, "records-*")

    def damage_table(self, node):
        self.chores.back_up(node)  # This flushes the tables, which may have no file yet.
        return self._damage(node, "*.sst")

    # --- versions

    def change_version(self, _):
        """Followers are upgraded first and downgraded last."""
        plant = self.plant
        plant.versions.reverse()
        version = plant.versions[0]
        machines = [plant.follower, *self.rng.sample(plant.nodes, 2)]
        for machine in machines if version == max(plant.versions) else reversed(machines):
            plant.install(machine, version)
            plant.until(lambda machine=machine: machine.status().get("version") != version,
                        f"{machine.host} to run {version}")
            plant.await_whole()
            self.load.await_delivery()
        return f"to {version}"


KINDS = (
    Kind("primary killed", Faults.kill, PRIMARY, NODE),
    Kind("standby killed", Faults.kill, STANDBY, NODE, keeps_primary=True),
    Kind("primary frozen", Faults.freeze, PRIMARY, NONE),
    Kind("standby frozen", Faults.freeze, STANDBY, NONE, keeps_primary=True),
    Kind("primary hangs", Faults.hang, PRIMARY, NODE),
    Kind("primary restarted", Faults.restart, PRIMARY, NODE),
    Kind("switchover", Faults.switch_over, PRIMARY, NONE),
    Kind("keepalived killed", Faults.kill_keepalived, PRIMARY, NONE),
    Kind("sinks killed", Faults.kill_sinks, PRIMARY, NODE),
    Kind("primary loses power", Faults.cut_power, PRIMARY, NODE),
    Kind("standby loses power", Faults.cut_power, STANDBY, NODE, keeps_primary=True),
    Kind("both lose power", Faults.cut_power_of_both, PRIMARY, ANY),
    Kind("one node boots alone", Faults.boot_alone, PRIMARY, ANY),
    Kind("network comes late", Faults.boot_before_network, PRIMARY, ANY),
    Kind("follower loses power", Faults.cut_power_of_follower, PRIMARY, ANY),
    Kind("primary's machine paused", Faults.pause_machine, PRIMARY, NODE),
    Kind("primary's cable pulled", Faults.pull_cable, PRIMARY, NONE),
    Kind("primary isolated", Faults.isolate, PRIMARY, NONE),
    Kind("follower isolated", Faults.isolate_follower, PRIMARY, NONE, keeps_primary=True),
    Kind("nodes partitioned", Faults.partition, PRIMARY, NONE),
    Kind("link loses packets", Faults.lose_packets, PRIMARY, NONE),
    Kind("remote site unreachable", Faults.block_remote_site, PRIMARY, NONE, keeps_primary=True),
    Kind("Kafka unreachable", Faults.block_kafka, PRIMARY, NONE, keeps_primary=True),
    Kind("PostgreSQL killed", Faults.kill_postgres, PRIMARY, NONE, keeps_primary=True),
    Kind("queue fills", Faults.fill_queue, PRIMARY, ANY),  # ANY: not while memory is sampled.
    Kind("broadcast", Faults.broadcast, PRIMARY, ANY),
    Kind("slow TLS devices", Faults.connect_slow_devices, PRIMARY, ANY),
    Kind("primary's disk fills", Faults.fill_disk, PRIMARY, NONE),
    Kind("standby's disk fills", Faults.fill_disk, STANDBY, NONE),
    Kind("both disks fill", Faults.fill_both_disks, PRIMARY, NONE),
    Kind("primary's disk reverted", Faults.revert_disk, PRIMARY, NODE),
    Kind("standby's disk reverted", Faults.revert_disk, STANDBY, NODE),
    Kind("primary's WAL damaged", Faults.damage_wal, PRIMARY, NODE),
    Kind("standby's WAL damaged", Faults.damage_wal, STANDBY, NODE, keeps_primary=True),
    Kind("primary's table damaged", Faults.damage_table, PRIMARY, NODE),
    Kind("standby's table damaged", Faults.damage_table, STANDBY, NODE, keeps_primary=True),
    Kind("version changed", Faults.change_version, PRIMARY, ANY),
    Kind("version changed", Faults.change_version, PRIMARY, ANY),  # Up, and back.
)
SPLIT = Kind("both paths cut", Faults.split, PRIMARY, ANY)
WITNESS_KINDS = (
    SPLIT,
    Kind("all three lose power", Faults.cut_power_of_all_three, PRIMARY, ANY),
    Kind("primary cut from witness", Faults.cut_from_witness, PRIMARY, NONE),
    Kind("witness down", Faults.stop_witness, PRIMARY, NODE),
)


def schedule(kinds, count, rng):
    """Returns the first half, the third quarter and the last quarter of a run of `count` faults,
    each in shuffled rounds. The first half has every kind at least once, if necessary at the
    expense of the third quarter."""
    def rounds(choice, length):
        drawn = []
        while choice and len(drawn) < length:
            drawn += rng.sample(choice, len(choice))
        return drawn[:length]

    first = rounds(kinds, max(count // 2, len(kinds)))
    quarter = min(max(count - len(first), 0), count // 4)
    calm = [kind for kind in kinds if kind.keeps_primary]
    last = rounds([kind for kind in calm if kind.role == STANDBY], min(quarter, DROPOUTS_MAX))
    last += rounds([kind for kind in calm if kind.role != STANDBY], quarter - len(last))
    rng.shuffle(last)
    third = rounds([kind for kind in kinds if kind.ends != ANY], count - len(first) - len(last))
    return first, third, last
