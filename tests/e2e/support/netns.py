"""A pair in a network of its own. Node a, node b, a client, the witness and a machine of another
site (far) each have a network namespace, and one more has the bridges between them. The machine's
own network is not touched. close() or the end of the process removes everything."""

import atexit
import contextlib
import ctypes
import errno
import itertools
import os
import pathlib
import selectors
import shutil
import signal
import socket
import subprocess
import tempfile
import threading
import time

from support import wire
from support.capabilities import NETWORK_NAMESPACES, require
from support.client import Client, unique
from support.daemon import Daemon
from support.pair import PAIR_TIMEOUT_S, Node, Pair, stall_timeouts, write_secret
from support.paths import ROOT
from support.wait import wait_until

HOSTS = ("a", "b", "client", "witness", "far")
# Each network is a bridge; the hosts on it, with the last number of their addresses.
CLIENTS = {"a": 1, "b": 2, "client": 3, "far": 4}
REPLICATION = {"a": 1, "b": 2}
WITNESS = {"a": 1, "b": 2, "witness": 3}
NETWORKS = {"clients": ("192.0.2", CLIENTS), "replication": ("198.51.100", REPLICATION),
            "witness": ("203.0.113", WITNESS)}
VIP = "192.0.2.10"
MQTT_PORT = 1883
REPLICATION_PORT = 7400
HEARTBEAT_PORT = 7401
GATEWAY = "192.0.2.3"  # The host `client`.
DISCARD_PORT = 9
SYN_S, CONNACK_S = 0.2, 2  # Timeouts of one attempt to connect.
CLONE_NEWNET = 0x40000000
# A lease of the witness lasts 0.8 s whatever the settings say, so in tests the nodes and etcd run
# before other processes, as keepalived does. Without CAP_SYS_NICE they run like the others.
HIGH_PRIORITY = ("nice", "-n", "-10")

_numbers = itertools.count(1)
_libc = ctypes.CDLL(None, use_errno=True)


def address(network, host):
    prefix, hosts = NETWORKS[network]
    return f"{prefix}.{hosts[host]}"


def mac(network, host):
    """Known before there is an interface, so that a cut needs to ask nobody."""
    return f"02:00:00:00:{list(NETWORKS).index(network):02x}:{HOSTS.index(host):02x}"


def tolerant(options):
    """Returns timeouts with which a pair decides the same if the machine stalls for two seconds,
    unless `options` have their own."""
    if not stall_timeouts(options):
        return []
    if any(option.startswith("--witness.etcd=") for option in options):
        # Between the two, the primary depends on its lease, so they are close together.
        heartbeat_ms, replication_ms = 3000, 3200
    elif any(option.startswith("--failover.gateway=") for option in options):
        # Half of the first is a gap in the gateway's responses, and a margin before the second.
        heartbeat_ms, replication_ms = 4500, 9000
    else:
        heartbeat_ms, replication_ms = 3000, 5500  # A standby takes over only between the two.
    return [f"--heartbeat.timeout_ms={heartbeat_ms}", f"--replication.timeout_ms={replication_ms}"]


def _set_namespace(descriptor):
    if _libc.setns(descriptor, CLONE_NEWNET) != 0:
        raise OSError(ctypes.get_errno(), "setns")


@contextlib.contextmanager
def inside_namespace(path):
    """Moves the calling thread into the network namespace of this file."""
    ours = os.open(f"/proc/self/task/{threading.get_native_id()}/ns/net", os.O_RDONLY)
    try:
        theirs = os.open(path, os.O_RDONLY)
        try:
            _set_namespace(theirs)
        finally:
            os.close(theirs)
        try:
            yield
        finally:
            _set_namespace(ours)
    finally:
        os.close(ours)


def _identity(path):
    """Returns the device and the inode of a namespace, or None if it cannot be read."""
    try:
        status = os.stat(path)
    except OSError:
        return None
    return status.st_dev, status.st_ino


def _ip(commands):
    script = "".join(f"{command}\n" for command in commands)
    done = subprocess.run(["ip", "-batch", "-"], input=script, capture_output=True, text=True,
                          timeout=PAIR_TIMEOUT_S)
    assert done.returncode == 0, f"{script}{done.stderr}"
    return done.stdout


class Network:
    def __init__(self, wrapper=()):
        """Skips the test if this process may not create network namespaces. `wrapper` stands before
        each command that runs on a host."""
        require(NETWORK_NAMESPACES)
        self.wrapper = wrapper
        self.prefix = f"tandemq-{os.getpid()}-{next(_numbers)}"
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="tandemq-netns-"))
        self.namespaces = []
        self.processes = []
        self.cuts = {}  # (receiver, network) to {sender: percent}
        # SIGTERM makes the tests clean up, as Ctrl-C does.
        if (signal.getsignal(signal.SIGTERM) is signal.SIG_DFL
                and threading.current_thread() is threading.main_thread()):
            signal.signal(signal.SIGTERM, signal.default_int_handler)
        atexit.register(self.close)
        try:
            self._build()
        except BaseException:
            self.close()
            raise

    def _build(self):
        self.namespaces = ["switch", *HOSTS]
        _ip(f"netns add {self.name(host)}" for host in self.namespaces)
        commands = {host: ["link set lo up"] for host in self.namespaces}
        for network, (_, hosts) in NETWORKS.items():
            commands["switch"].append(f"link add {network} up type bridge")
            for host in hosts:
                commands["switch"].append(
                    f"link add {self.port(network, host)} master {network} up type veth "
                    f"peer name {network} address {mac(network, host)} netns {self.name(host)}")
                commands[host] += [f"addr add {address(network, host)}/24 dev {network}",
                                   f"link set {network} up"]
        for host, lines in commands.items():
            self.ip(host, *lines)

    def name(self, host):
        return f"{self.prefix}-{host}"

    @staticmethod
    def port(network, host):
        """Returns the name of the bridge port, cut to the kernel's limit of 15 characters."""
        return f"{host}-{network}"[:15]

    # --- running things

    def words(self, host):
        """Returns the prefix that runs a command on `host`."""
        return ["ip", "netns", "exec", self.name(host), *self.wrapper]

    def ip(self, host, *commands):
        """Executes commands of ip(8) on `host`, all in one process, and returns their output."""
        with self.inside(host):
            return _ip(commands)

    def run(self, host, command, **options):
        """Runs a list of words to its end; its output is text, and it must not fail."""
        done = subprocess.run([*self.words(host), *command], capture_output=True, text=True,
                              timeout=PAIR_TIMEOUT_S, **options)
        assert done.returncode == 0, f"{command} on {host}: {done.stdout}{done.stderr}"
        return done.stdout

    def popen(self, host, command, **options):
        """Starts a process, whose pid is that of the command; close() ends it, if nobody has."""
        process = subprocess.Popen([*self.words(host), *command], **options)
        self.processes.append(process)
        return process

    def inside(self, host):
        """Moves the calling thread to `host`. A socket created meanwhile stays on that host,
        whichever thread uses it later."""
        return inside_namespace(self._file(host))

    # --- breaking the network

    def cut(self, host, other, direction="both", network="replication", percent=100):
        """Drops `percent` of the packets from `host` to `other` ("to"), from `other` to `host`
        ("from"), or in both directions. This includes ARP, and both hosts still see a link that
        is up. heal() undoes it."""
        assert direction in ("both", "to", "from")
        if direction != "from":
            self._drop(host, other, network, percent)
        if direction != "to":
            self._drop(other, host, network, percent)

    def _drop(self, sender, receiver, network, percent):
        self.cuts.setdefault((receiver, network), {})[sender] = percent
        self._load_cuts(receiver, network)

    def heal(self, host=None, other=None, network=None):
        """Ends the cut between the two hosts, or all cuts."""
        for (receiver, where), senders in self.cuts.items():
            if network not in (None, where) or host is not None and receiver not in (host, other):
                continue
            for sender in list(senders):
                if host is None or sender in (host, other):
                    del senders[sender]
            self._load_cuts(receiver, where)

    def _load_cuts(self, host, network):
        """The whole table of one interface at once: it is the old one or the new one."""
        rules = "".join(
            f"ether saddr {mac(network, sender)} "
            + ("drop;\n" if percent >= 100 else f"numgen random mod 100 < {percent} drop;\n")
            for sender, percent in self.cuts[host, network].items())
        table = f"table netdev cut_{network}"
        self.run(host, ["nft", "-f", "-"], input=(
            f"{table}\ndelete {table}\n{table} {{ chain ingress {{\n"
            f'type filter hook ingress device "{network}" priority 0;\n{rules}}}\n}}\n'))

    def firewall(self, host, rule):
        """Replaces the stateful firewall of `host` by one with this nftables rule for input."""
        self.run(host, ["nft", "-f", "-"], input=(
            "table inet wall\ndelete table inet wall\ntable inet wall { chain input {\n"
            f"type filter hook input priority 0;\nct state established accept\n{rule}\n}}\n}}\n"))

    def unplug(self, host, *networks):
        """Pulls cables, all if none is named: the interfaces of `host` lose their carrier."""
        self._set_ports(host, networks, "down")

    def plug(self, host, *networks):
        self._set_ports(host, networks, "up")

    def _set_ports(self, host, networks, state):
        networks = networks or [network for network in NETWORKS if host in NETWORKS[network][1]]
        self.ip("switch", *(f"link set {self.port(network, host)} {state}" for network in networks))

    def holders(self):
        """The nodes on which the virtual IP is configured."""
        return [host for host in "ab" if self._holds_vip(host)]

    def _holds_vip(self, host):
        with self.inside(host), socket.socket(type=socket.SOCK_DGRAM) as probe:
            try:
                probe.bind((VIP, 0))
            except OSError as error:
                assert error.errno == errno.EADDRNOTAVAIL, error
                return False
        return True

    def reaches(self, host, wanted, timeout_s=1):
        """Whether an address answers `host`: that nobody listens there is an answer too."""
        with self.inside(host), socket.socket() as probe:
            probe.settimeout(timeout_s)
            return probe.connect_ex((wanted, DISCARD_PORT)) in (0, errno.ECONNREFUSED)

    def neighbour(self, host, wanted):
        """The hardware address to which `host` sends what is for this address."""
        words = self.ip(host, f"neigh show {wanted}").split()
        return words[words.index("lladdr") + 1] if "lladdr" in words else None

    def forget_vip(self, host):
        self.ip(host, f"addr flush dev clients to {VIP}/32")

    # --- the end

    def close(self):
        atexit.unregister(self.close)
        for process in self.processes:
            if process.poll() is None:
                process.kill()
            process.wait()
        # A namespace lives as long as the children of the killed processes do.
        for pid in self.pids(*self.namespaces):
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        _ip(f"netns delete {self.name(host)}" for host in self.namespaces
            if os.path.exists(self._file(host)))
        self.namespaces.clear()
        self.processes.clear()
        shutil.rmtree(self.directory, ignore_errors=True)

    def pids(self, *hosts):
        """The processes on these hosts. This test has started all of them."""
        wanted = {_identity(self._file(host)) for host in hosts} - {None}
        others = {int(name) for name in os.listdir("/proc") if name.isdigit()} - {os.getpid()}
        return [pid for pid in sorted(others) if _identity(f"/proc/{pid}/ns/net") in wanted]

    def _file(self, host):
        return f"/run/netns/{self.name(host)}"


class Keepalived:
    """keepalived of one node, with etc/keepalived.conf.NODE; its role and claim files stand in
    `run_directory`. VRRP only, in the foreground, with pid files of its own."""

    def __init__(self, network, host, run_directory):
        self.network = network
        self.host = host
        self.run_directory = run_directory
        self.process = None
        self.log = network.directory / f"keepalived-{host}.log"
        self.config = network.directory / f"keepalived-{host}.conf"
        text = (ROOT / f"etc/keepalived.conf.{host}").read_text()
        for shipped, ours in (("/run/tandemq", str(run_directory)), ("eth0", "clients")):
            assert shipped in text, f"etc/keepalived.conf.{host} has no {shipped}"
            text = text.replace(shipped, ours)
        self.config.write_text(text)

    def start(self):
        already = self.text().count("Startup complete")
        with self.log.open("ab") as log:
            self.process = self.network.popen(self.host, [
                "keepalived", "--dont-fork", "--log-console", "--log-detail", "--vrrp",
                f"--use-file={self.config}", f"--pid={self.config}.pid",
                f"--vrrp_pid={self.config}.vrrp.pid"
            ], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        wait_until(lambda: self.text().count("Startup complete") > already, "keepalived", self.text)

    def vrrp_pid(self):
        """Returns the pid of keepalived's child process, which does the work."""
        return int(pathlib.Path(f"{self.config}.vrrp.pid").read_text())

    def stop(self):
        """Stops it cleanly, which removes the virtual IP."""
        self.process.terminate()
        self.process.wait(PAIR_TIMEOUT_S)

    def kill(self):
        """Both processes at once. One alone would be started again by its parent, or told to end
        in order by its death."""
        child = self.vrrp_pid()
        self.process.send_signal(signal.SIGSTOP)
        os.kill(child, signal.SIGKILL)
        self.process.kill()
        self.process.wait()
        # The next one takes an orphan that nobody has reaped yet for one that runs.
        for file in self.network.directory.glob(f"{self.config.name}.*pid"):
            file.unlink()

    def text(self):
        return self.log.read_text(errors="replace") if self.log.exists() else ""


def say(directory, name, text):
    """Replaces the file by renaming, as the daemon does."""
    directory.mkdir(exist_ok=True)
    (directory / f"{name}.new").write_text(text)
    (directory / f"{name}.new").rename(directory / name)


class NetNode(Node):
    """A node of a pair whose daemon runs on the host of its name, and serves there on every
    address. It writes its role and claim files into `run_directory`. `wrapper` stands before its
    command; on a `small_disk` its data.dir has that many bytes and is removed with the node."""

    def __init__(self, network, name, options, wrapper=(), small_disk=0):
        self.name = name
        self.is_away = False
        self.network = network
        self.run_directory = network.directory / f"run-{name}"
        self.run_directory.mkdir()
        mount = f'mkdir -p "$0" && mount -t tmpfs -o size={small_disk} tmpfs "$0" && exec "$@"'
        disk = lambda directory: (["unshare", "--mount", "sh", "-c", mount, str(directory / "data")]
                               if small_disk else [])
        if not any(option.startswith("--vip.address=") for option in options):
            options = (f"--vip.address={VIP}", *options)
        Daemon.__init__(self, (f"--node.id={name}", f"--listener=mqtt://0.0.0.0:{MQTT_PORT}",
                               f"--vip.role_file={self.run_directory}/role",
                               f"--vip.claim_file={self.run_directory}/claim",
                               *options),
                        wrapper=lambda directory: [*network.words(name), *wrapper, *disk(directory)])

    def may_hold_vip(self):
        return (self.run_directory / "role").read_text() == "1\n"

    def fill_disk(self, free):
        """Leaves `free` bytes free on a small disk, whose mount only the daemon can see."""
        data = pathlib.Path(f"/proc/{self.process.pid}/root{self.data('')}")
        space = os.statvfs(data)
        with open(data / "filler", "wb") as filler:
            os.posix_fallocate(filler.fileno(), 0, space.f_bavail * space.f_frsize - free)

    def empty_disk(self):
        pathlib.Path(f"/proc/{self.process.pid}/root{self.data('filler')}").unlink()


class NetPair(Pair):
    """A pair in a Network, with keepalived on both nodes. With a second path they hear each other
    on the network of the witness too."""

    # pylint: disable-next=super-init-not-called
    def __init__(self, network, *options, mode="written", policy="manual", second_path=False,
                 wrapper=(), small_disks=None, timing=tolerant):
        self.network = network
        self.policy = policy
        self.tries_both = False
        self.secret = write_secret(network.directory / "secret")
        self.nodes = []
        self.keepalived = {}
        try:
            for name, peer in ("ab", "ba"):
                paths = (f"--heartbeat.listen={address('witness', name)}:{HEARTBEAT_PORT}",
                         f"--heartbeat.peer={address('witness', peer)}:{HEARTBEAT_PORT}")
                self.nodes.append(NetNode(network, name, (
                    f"--replication.listen={address('replication', name)}:{REPLICATION_PORT}",
                    f"--replication.peer={address('replication', peer)}:{REPLICATION_PORT}",
                    f"--replication.secret_file={self.secret}", f"--replication.mode={mode}",
                    f"--failover.policy={policy}", *timing(options),
                    *(paths if second_path else ()), *options),
                    wrapper, (small_disks or {}).get(name, 0)))
                self.keepalived[name] = Keepalived(network, name, self.nodes[-1].run_directory)
                self.keepalived[name].start()
        except BaseException:
            self.remove()
            raise
        self.primary, self.standby = self.nodes

    host, port = VIP, MQTT_PORT  # As a load sees it that runs inside of the host `client`.

    def client(self, host=VIP, version=wire.V5, port=MQTT_PORT):
        """A client on the host `client`, connected to the virtual IP or an address of a node."""
        with self.network.inside("client"):
            return Client(port, version, host, login=self.primary.login)

    def connected(self, client_id=None, host=VIP, version=wire.V5, **options):
        client = self.client(host, version)
        client.connect(client_id, **options)
        return client

    def serves(self, host=VIP, port=MQTT_PORT):
        """Whether a connection to this address is accepted within a second."""
        with self.network.inside("client"), contextlib.suppress(OSError):
            socket.create_connection((host, port), timeout=1).close()
            return True
        return False

    def await_served(self):
        """Waits until one of many clients has a CONNACK from the virtual IP. A new one begins every
        20 ms, because a single client would lose a packet while the address moves, and then wait a
        second for its retransmission."""
        deadline = time.monotonic() + PAIR_TIMEOUT_S
        with self.network.inside("client"), selectors.DefaultSelector() as waiting:
            try:
                while not self._begin_or_read(waiting):
                    assert time.monotonic() < deadline, self.text()
            finally:
                for key in list(waiting.get_map().values()):
                    key.fileobj.close()

    @staticmethod
    def _begin_or_read(waiting):
        """Whether a CONNACK came within 20 ms."""
        client = socket.socket()
        client.setblocking(False)
        client.connect_ex((VIP, MQTT_PORT))
        waiting.register(client, selectors.EVENT_WRITE)
        begun = time.monotonic()
        while (left := begun + 0.02 - time.monotonic()) > 0:
            for key, events in waiting.select(left):
                with contextlib.suppress(OSError):
                    if events & selectors.EVENT_WRITE:
                        key.fileobj.send(wire.connect(unique("probe")))
                        waiting.modify(key.fileobj, selectors.EVENT_READ)
                        continue
                    if key.fileobj.recv(64)[:1] == bytes([wire.CONNACK << 4]):
                        return True
                waiting.unregister(key.fileobj)
                key.fileobj.close()
        return False

    def connect(self, prefix="client"):
        """Returns a client of the virtual IP, and tries again until one is accepted."""
        return self.until(lambda: self.try_to_connect(prefix), "a CONNACK from the virtual IP")

    def try_to_connect(self, prefix="client"):
        """Each attempt has a new client id, so one that was given up cannot displace the next."""
        with contextlib.suppress(OSError, AssertionError), contextlib.ExitStack() as on_failure:
            with self.network.inside("client"):
                client = on_failure.enter_context(Client(MQTT_PORT, host=VIP, timeout_s=SYN_S))
            client.socket.settimeout(CONNACK_S)
            client.connect(unique(prefix))
            client.socket.settimeout(PAIR_TIMEOUT_S)
            on_failure.pop_all()
            return client
        return None

    def as_client(self, prefix, action):
        """Calls `action` with a client of the virtual IP. While the role file of a dead or hung
        primary still says 1, one late advertisement moves the address there for a moment, which
        resets connections. Only then is `action` repeated with a new client."""
        def attempt():
            with self.connect(prefix) as client:
                try:
                    action(client)
                    return True
                except (ConnectionError, AssertionError) as error:
                    is_reset = isinstance(error, ConnectionError) or "closed instead" in str(error)
                    if is_reset and all(node.may_hold_vip() for node in self.nodes):
                        return False
                    raise

        self.until(attempt, "a connection that is not reset")

    def await_vip(self, node):
        self.until(lambda: self.network.holders() == [node.name],
                   f"the virtual IP on {node.name} alone")

    def cut(self, direction="both", network="replication", percent=100):
        """Between the nodes."""
        self.network.cut("a", "b", direction, network, percent)

    def heal(self):
        self.network.heal()

    def lose_host(self, node):
        """Ends all processes of the node at once, and pulls its cables. keepalived may be killed
        before it has removed the virtual IP, which a host without power does not have."""
        self.network.unplug(node.name)
        node.kill()
        self.keepalived[node.name].kill()
        self.network.forget_vip(node.name)

    def pause_host(self, node):
        """Pauses all processes of the node at once; its network keeps answering."""
        for pid in self.network.pids(node.name):
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGSTOP)

    def resume_host(self, node):
        for pid in self.network.pids(node.name):
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGCONT)

    def return_host(self, node):
        """As after a boot: without the virtual IP, and with an empty runtime directory."""
        self.network.forget_vip(node.name)
        for file in node.run_directory.iterdir():
            file.unlink()
        self.network.plug(node.name)
        self.keepalived[node.name].start()
        node.launch()

    def text(self):
        return super().text() + "".join(
            f"\n--- keepalived {name}\n{keepalived.text()[-2000:]}"
            for name, keepalived in self.keepalived.items())


def end_all(started):
    """Ends pairs and networks; all of them, even if one fails to stop."""
    with contextlib.ExitStack() as stack:
        for deployment in started:
            if isinstance(deployment, NetPair):
                stack.callback(deployment.network.close)
                stack.callback(deployment.remove)
                stack.callback(deployment.stop)
            else:
                stack.callback(deployment.close)
