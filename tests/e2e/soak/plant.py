"""The machines and servers of the plant, set up with the commands of an administrator."""

import contextlib
import json
import shutil
import ssl
import subprocess
import time

from soak.rebuild import version_of, with_higher_version
from support import postgres
from support.certificates import Authority
from support.frozen_disk import Disk
from support.kafka_remote import RemoteKafka
from support.machine import Machine
from support.netns import CLIENTS, Network, address
from support.packages import fetched
from support.pairing import SETTINGS, pair_up
from support.plant import OWN_BOOT_ID, Server, in_parallel

SINKS = ("tandemq-sink-postgresql", "tandemq-kafka")  # Packages and units.
PACKAGES = ("tandemq", *SINKS)
OFFICE = address("clients", "client")  # Has the clients, the remote site, PostgreSQL and Kafka.
FOLLOWER = address("clients", "far")
TLS_PORT = 8883
# A plant that needs longer counts as waiting for an operator. A primary delays the return of a
# standby that keeps dropping out by up to 300 s.
RECOVERY_S = 360
POLL_S = 0.5
ATTEMPTS = 5
DISK_BYTES = 4 << 30  # The size of each node's disk.
WITNESS_NUMBER = 5  # The last number of the witness's address in the clients' network.

# The only default that the plant changes for good. At 10G a day, each damaged file would hold up
# the run for up to half an hour.
FAST_SCRUB = "store.scrub_bytes_per_day = 150G\n"
# With --small-store, the WAL and the buffers in memory reach their full size within minutes.
SMALL_STORE = """store.log_keep_bytes = 2M
replication.log_keep_bytes = 16M
memory.message_cache_bytes = 1M
memory.max_bytes = 192M
"""
REMOTE_SITE = f"""\
listener = mqtts://{OFFICE}:{TLS_PORT}?cert={SETTINGS}/site.crt&key={SETTINGS}/site.key
auth.password_file = {SETTINGS}/passwd
auth.trust = bridge user plant
"""
BRIDGE = f"""[office]
address = mqtts://{OFFICE}:{TLS_PORT}?ca={SETTINGS}/company.crt
user = plant
password_file = {SETTINGS}/office.password
topic = hall/1/# out 2
topic = recipes/# out 2
topic = commands/# in 2
"""
SINK_LOGIN = f"broker.user = sink\nbroker.password_file = {SETTINGS}/sink.password\n"
RULES = """pattern write hall/+/%u
pattern write recipes/%u

user scada
topic read hall/#
topic read recipes/#
topic read commands/#
topic read orders/#

user sink
topic read hall/#
topic write orders/#

user fleet
topic readwrite fleet/#
topic write status/#

user auditor
topic read hall/#
topic read recipes/#
topic read commands/#
topic readwrite gate/#
"""


class Failure(Exception):
    """The run cannot pass."""


class Plant:
    """Everything that it starts is ended by `stack`. The calling thread stays on the host of the
    clients, and so do the threads that it starts."""

    def __init__(self, stack, directory, ledger):
        self.stack, self.directory, self.ledger = stack, directory, ledger
        self.machines, self.nodes = [], []
        self.network = self.follower = self.remote = self.witness = None
        self.postgres = self.kafka = None
        self.company = Authority(directory / "company")
        self.trust = ssl.create_default_context(cafile=self.company.pem)
        self.passwords, self.remote_passwords = {}, {}
        self.versions = []  # The installed version, and the other one.

    # --- setup

    def build(self, packages, users, has_witness, settings):
        """`settings` are lines for 90-local.conf on each broker."""
        # A machine joins through the clients' network, where other tests have no witness.
        CLIENTS["witness"] = WITNESS_NUMBER
        self.network = Network()
        self.stack.callback(self.network.close)
        self.nodes = [self._add_server(host) for host in "ab"]
        self.follower = self._add(Machine(self.network, "far"))
        self.remote = self._add(Machine(self.network, "client"))
        self.witness = self._add_server("witness") if has_witness else None
        self._install(packages, settings)
        self.stack.enter_context(self.network.inside("client"))
        self.postgres = postgres.Postgres(address=OFFICE)
        self.stack.callback(self.postgres.remove)
        self.kafka = self.stack.enter_context(
            RemoteKafka(self.network.words("client"), "plant", "orders", host=OFFICE))
        self._make_pair(users)
        self._connect_remote_site()
        self._start_sinks()
        self.until(self._lacking_subscriptions, "the sinks and the bridge to subscribe")
        for node in self.nodes:
            node.run("sync", "--file-system", SETTINGS)  # Unlike an editor, write() does not sync.
        self.await_whole()

    def _add(self, machine):
        self.machines.append(self.stack.enter_context(contextlib.closing(machine)))
        return machine

    def _add_server(self, host):
        """Adds a machine that loses its unsynced writes and its boot id in a power cut."""
        server = self._add(Server(self.network, host, Disk(DISK_BYTES, lifetime_s=0)))
        server.write("/etc/systemd/system/tandemq.service.d/boot-id.conf", OWN_BOOT_ID)
        return server

    def _install(self, packages, settings):
        debs = fetched(self.nodes[0], self.directory / "debs", "librdkafka1", "libpq5")
        for package in packages:
            for deb in (package, with_higher_version(package, self.directory)):
                (debs / version_of(deb)).mkdir(exist_ok=True)
                shutil.copy(deb, debs / version_of(deb))
        self.versions = sorted(path.parent.name for path in debs.glob("*/tandemq_*.deb"))

        def prepare(machine):
            machine.copy(debs, "/srv/debs")
            self.install(machine, self.versions[0],
                         libraries="/srv/debs/*.deb" if machine in self.nodes else "")
            if machine is not self.witness:
                machine.write(f"{SETTINGS}/conf.d/90-local.conf", settings)
                machine.write(f"{SETTINGS}/company.crt", self.company.pem.read_text())

        in_parallel(prepare, self.machines)

    def install(self, machine, version, libraries=""):
        files = " ".join(f"/srv/debs/{version}/{name}_*.deb" for name in self.units_of(machine))
        machine.run("sh", "-c", f"apt-get install --yes --allow-downgrades {files} {libraries}")
        if isinstance(machine, Server):
            machine.run("sync", "--file-system", SETTINGS)  # This dpkg does not sync.

    def _make_pair(self, users):
        a, b = self.nodes
        created, _ = pair_up(a, b)
        if self.primary().status()["replication"]["mode"] != "flushed":
            raise Failure(f"this disk is too slow or too busy to survive power cuts: {created}")
        if self.witness:
            self.witness.run("systemctl", "start", "tandemq")
            pair_up(b, self.witness, invitation=("add", "witness"))
        self.trust.load_verify_locations(cadata=a.run("cat", f"{SETTINGS}/pair/ca.crt"))
        self.passwords = self._generate(a, "sink", "auditor", *users)
        self.apply_rules(a, RULES)
        pair_up(self.primary(), self.follower, invitation=("add", "follower"))

    def _generate(self, machine, *users):
        rows = self.ctl(machine, "--json", "passwd", "generate", "--replace", *users).splitlines()
        return {row["user"]: row["password"] for row in map(json.loads, rows) if "password" in row}

    def _connect_remote_site(self):
        site, certificate = self.remote, self.company.issue("site", san=f"IP:{OFFICE}")
        for name, text in (("site.crt", certificate.cert.read_text()), ("passwd", ""),
                           ("site.key", certificate.key.read_text())):
            site.write(f"{SETTINGS}/{name}", text, "-m600", "-otandemq")
        site.write(f"{SETTINGS}/conf.d/80-site.conf", REMOTE_SITE)
        site.run("systemctl", "restart", "tandemq")
        self.remote_passwords = self._generate(site, "plant", "office")
        for node in self.nodes:
            node.write(f"{SETTINGS}/office.password", self.remote_passwords["plant"], "-m600",
                       "-otandemq")
        self.nodes[0].write("/root/bridges.conf", BRIDGE)
        self.ctl(self.nodes[0], "config", "apply", "--bridges", "/root/bridges.conf")

    def _start_sinks(self):
        for node in self.nodes:
            for name, text in (("sink", self.passwords["sink"]), ("database", postgres.PASSWORD)):
                node.write(f"{SETTINGS}/{name}.password", text, "-m600", "-otandemq-sink")
            node.write(f"{SETTINGS}/sink-postgresql.conf", (
                f"topic = hall/#\ndatabase.password_file = {SETTINGS}/database.password\n"
                f"database = host={OFFICE} port={self.postgres.port} dbname=plant user=sink\n"
                f"{SINK_LOGIN}"))
            node.write(f"{SETTINGS}/kafka.conf", (
                f"site = plant\nkafka = {self.kafka.address}\nout = hall/2/# plant\n"
                f"in = orders orders/{{key}}\nin.start = earliest\n{SINK_LOGIN}"))
            node.run("systemctl", "enable", "--now", *SINKS)

    def _lacking_subscriptions(self):
        filters = {row.get("filter") for machine in (self.primary(), self.remote)
                   for row in machine.ask("subscriptions list")}
        lacking = sorted({"hall/#", "hall/2/#", "commands/#"} - filters)
        return lacking or self.postgres.try_sql("SELECT FROM mqtt").stderr

    def units_of(self, machine):
        return PACKAGES if machine in self.nodes else PACKAGES[:1]

    # --- commands

    def ctl(self, machine, *words, **options):
        """Runs tandemqctl. Repeats a failed command, as an unplanned failover can interrupt it."""
        for _ in range(ATTEMPTS - 1):
            done = machine.call("tandemqctl", *words, **options)
            if done.returncode == 0:
                return done.stdout
            print(f"    repeating '{' '.join(words[:2])}' on {machine.host}: {done.stderr.strip()}")
            self.pause(2)
        return machine.run("tandemqctl", *words, **options)

    def apply_rules(self, node, rules):
        node.write("/root/plant/acl", rules)
        self.ctl(node, "config", "apply", "/root/plant")

    def primary(self):
        leaders = []

        def problem():
            leaders[:] = [node for node in self.nodes if node.status().get("role") == "primary"]
            return len(leaders) != 1 and f"{len(leaders)} primaries"

        self.until(problem, "one primary")
        return leaders[0]

    def events(self, since):
        """Returns the timeline's role changes, outages, problems and alerts from a wall time on."""
        rows = self.ctl(self.primary(), "--json", "events", "--limit=100000",
                        "--kind=role,outage,problem,alert").splitlines()
        return [row for row in map(json.loads, rows) if row["at"] >= since * 1000]

    def problems(self, kind):
        """Returns the open problems of one kind that either node reports."""
        return [row for node in self.nodes for row in node.problems() if row["kind"] == kind]

    def trim_disks(self):
        """A power cut copies the image of a disk, which would otherwise keep all deleted files.
        Without support for trimming, the copy only takes longer."""
        for node in self.nodes:
            subprocess.run(["fstrim", node.disk.path], check=False)

    def peer_of(self, node):
        return self.nodes[1 - self.nodes.index(node)]

    # --- waiting

    def pause(self, seconds):
        """Lets the load run. Raises Failure as soon as the ledger has a violation."""
        end = time.monotonic() + seconds
        while not self.ledger.violations:
            if (left := end - time.monotonic()) <= 0:
                return
            time.sleep(min(left, POLL_S))
        raise Failure("the ledger has found a violation")

    def until(self, problem, what):
        """Waits until `problem` returns nothing."""
        deadline = time.monotonic() + RECOVERY_S
        while found := problem():
            if time.monotonic() > deadline:
                raise Failure(f"an operator was needed: waited {RECOVERY_S} s for {what}: "
                              f"{str(found)[:600]}")
            self.pause(POLL_S)

    def await_whole(self):
        self.until(self._defect, "the pair to be whole")

    def _defect(self):
        statuses = {node.host: node.status() for node in (*self.nodes, self.follower)}
        for host, status in statuses.items():
            if not status:
                return f"the broker on {host} does not respond"
            if "store_damage" in status or "resync" in status["replication"]:
                return f"{host} has damaged data"
            if not status["peer"]["in_sync"]:
                return f"{host} is not in sync"
            if host != self.follower.host and not status["failover"]["serves_if_peer_dies"]:
                return f"{host} could not serve alone: {status['failover']['if_peer_dies']}"
        leaders = [host for host, status in statuses.items() if status["role"] == "primary"]
        holders = self.network.holders()
        if len(leaders) != 1 or holders != leaders:
            return f"the primaries are {leaders}, and the virtual IP is on {holders}"
        return None

    def await_services(self):
        def stopped():
            return [node.host for node in self.nodes
                    if set(node.call("systemctl", "is-active", "tandemq-vip",
                                     *PACKAGES).stdout.split()) != {"active"}]

        self.until(stopped, "all services to run")

    def compare_nodes(self):
        def unknown():
            done = self.primary().call("tandemqctl", "verify")
            if done.returncode == 1 and "differ" in done.stdout + done.stderr:
                raise Failure(f"the nodes have different data: {done.stdout}{done.stderr}")
            return done.returncode and done.stdout + done.stderr

        self.until(unknown, "a comparison of the nodes")

    # --- evidence

    def crashes(self):
        """Returns the journal's lines about programs that died of a signal that no fault sent."""
        found = []
        for machine in self.machines:
            is_hung = False
            for line in machine.journal("--identifier=systemd").splitlines():
                if "tandemq" in line and "Watchdog timeout" in line:
                    is_hung = True
                elif "tandemq" in line and ("code=killed" in line or "code=dumped" in line):
                    if not line.endswith(("/KILL", "/TERM", *(["/ABRT"] if is_hung else []))):
                        found.append(line)
                    is_hung = False
        return found

    def keep_evidence(self, directory):
        directory.mkdir(parents=True, exist_ok=True)
        for machine in self.machines:
            (directory / f"{machine.host}.journal").write_text(machine.journal())
        if self.postgres:
            shutil.copy(self.postgres.log, directory / "postgresql.log")
        for machine in self.machines:
            (directory / f"{machine.host}.json").write_text(json.dumps(
                {name: machine.ask(name) for name in ("status", "problems")}, indent=1))
