"""Machines for container runtimes, on a network of their own.

A Lan is a network namespace with a bridge. A Host on it has its own network, processes, mounts,
host name and cgroups, and sees the packages of packaging/container_tools.txt as if they were
installed. Only the sysctls of its own network are writable. Everything ends with close() or with
this process; no mount is ever visible outside."""

import atexit
import contextlib
import functools
import os
import pathlib
import shutil
import subprocess
import tempfile

from support.capabilities import NETWORK_NAMESPACES, OVERLAYS, require
from support.netns import inside_namespace
from support.paths import ROOT
from support.wait import wait_until

INSTALLED = ROOT / "build/containers"
CGROUPS = pathlib.Path("/sys/fs/cgroup")
TIMEOUT_S = 180
# dockerd and the kubelet would write these values for the whole machine. They find them in files.
SYSCTLS = {"vm/overcommit_memory": 1, "vm/panic_on_oom": 0, "kernel/panic": 10,
           "kernel/panic_on_oops": 1, "kernel/keys/root_maxkeys": 1_000_000,
           "kernel/keys/root_maxbytes": 25_000_000}
# The first process of a Host. Its arguments: host name, directory, unpacked packages.
BOOT = """
hostname "$1"
cd "$2"
hierarchies=$(awk '$2 ~ "^/sys/fs/cgroup" && $3 ~ /^cgroup/ {print $2, $3, $4}' /proc/mounts)
umount --lazy /sys
mount -t sysfs sysfs /sys
case $hierarchies in "/sys/fs/cgroup "*) ;; *) mount -t tmpfs tmpfs /sys/fs/cgroup ;; esac
echo "$hierarchies" | while read -r path type options; do
  mkdir -p "$path" && mount -t "$type" -o "$options" cgroup "$path"
done
mount --bind /proc/sys /proc/sys
mount --bind /proc/sys/net /proc/sys/net
mount -o remount,bind,ro /proc/sys
for file in $(find sysctls -type f); do mount --bind "$file" "/proc/sys/${file#*/}"; done
mount -t overlay -o "lowerdir=$3/usr:/usr" overlay /usr
mount -t overlay -o "lowerdir=$3/etc:/etc,upperdir=etc,workdir=etc.work" overlay /etc
for name in var/lib var/log opt root; do mount --bind "$name" "/$name"; done
mount -t tmpfs tmpfs /run
# runc gives /dev/null to a container's user, and dockerd keeps a lock on it.
mknod --mode=666 /run/null c 1 3
mount --bind /run/null /dev/null
mount --make-rshared /
ip link set lo up
echo booted
exec catatonit -- cat
"""


@functools.cache
def debian_tools():
    """Unpacks the container runtimes once, and returns their root directory."""
    listed, stamp = ROOT / "packaging/container_tools.txt", INSTALLED / "unpacked"
    if not stamp.exists() or stamp.read_text() != listed.read_text():
        subprocess.run([ROOT / "packaging/unpack", listed, INSTALLED], check=True)
        stamp.write_text(listed.read_text())
    for family in ("iptables", "ip6tables"):  # update-alternatives would make these links.
        for suffix in ("", "-save", "-restore"):
            link = INSTALLED / f"root/usr/sbin/{family}{suffix}"
            if not link.is_symlink():
                link.symlink_to("xtables-nft-multi")
    return INSTALLED / "root"


@functools.cache
def conda_tools():
    """Installs what Debian lacks from conda-forge once, and returns the directory of programs.
    Kubernetes stays at 1.34, because later kubelets refuse cgroup 1."""
    prefix = INSTALLED / "conda"
    if not (prefix / "installed").exists():
        assert shutil.which("micromamba"), "install micromamba: Kubernetes is from conda-forge"
        subprocess.run(["micromamba", "create", "-q", "-y", "-p", prefix, "--override-channels",
                        "-c", "conda-forge", "kubernetes-server=1.34.3", "kubernetes-node=1.34.3",
                        "kubernetes-client=1.34.3", "kubernetes-helm=4.2.0", "coredns=1.8.4",
                        "docker-compose=5.5.1"], check=True)
        (prefix / "installed").touch()
    return prefix / "bin"


def _own_cgroups():
    """Returns the directory of this process's cgroup in each mounted hierarchy."""
    mounts = [line.split() for line in pathlib.Path("/proc/mounts").read_text().splitlines()]
    mounts = [entry for entry in mounts if entry[1].startswith(str(CGROUPS))]
    found = []
    for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines():
        _, controllers, path = line.split(":", 2)
        for _, mount, kind, options, *_ in mounts:
            if (kind == "cgroup" and controllers.split(",")[0] in options.split(",") or
                    kind == "cgroup2" and not controllers):
                found.append(pathlib.Path(mount + path))
    return found


def _traces():
    """Returns the state of this machine that a Lan must leave as it is."""
    return ({name: pathlib.Path("/proc/sys", name).read_text() for name in SYSCTLS},
            os.stat(os.devnull).st_uid,
            [line for line in pathlib.Path("/proc/mounts").read_text().splitlines()
             if "tandemq-lan-" in line],
            [path for group in _own_cgroups() for path in group.glob(f"tandemq-{os.getpid()}-*")])


class Place:
    """A set of namespaces in which commands run. A subclass gives words() and `pid`."""

    def __init__(self, name, directory):
        self.name, self.directory = name, directory
        self.environment = {"PATH": f"{conda_tools()}:/usr/sbin:/usr/bin:{os.environ['PATH']}"}
        self.services = {}
        (directory / "logs").mkdir(parents=True)

    def call(self, *words, timeout=TIMEOUT_S, **options):
        """Runs a command to its end, and returns the CompletedProcess."""
        return subprocess.run([*self.words(), *words], capture_output=True, text=True,
                              env=self.environment, timeout=timeout, check=False, **options)

    def run(self, *words, **options):
        """Returns the output of a command, which must not fail."""
        done = self.call(*words, **options)
        assert done.returncode == 0, f"{words} on {self.name}: {done.stdout}{done.stderr}"
        return done.stdout

    def start(self, name, *words):
        """Starts a service, whose output goes to text(name)."""
        with (self.directory / f"logs/{name}").open("ab") as log:
            self.services[name] = subprocess.Popen(
                [*self.words(), *words], env=self.environment, stdin=subprocess.DEVNULL, stdout=log,
                stderr=log)

    def check_services(self):
        for name, service in self.services.items():
            assert service.poll() is None, f"a service has ended:\n{self.text(name)}"

    def text(self, name=None):
        """Returns the end of the output of one service, or of each."""
        return "\n".join(f"--- {log.name} on {self.name}\n{log.read_text(errors='replace')[-3000:]}"
                         for log in sorted(self.directory.glob(f"logs/{name or '*'}")))

    def ip(self, *commands):
        self.run("ip", "-batch", "-", input="".join(f"{command}\n" for command in commands))

    def inside(self):
        """Moves the calling thread into this network for a `with` block. Its sockets stay there."""
        return inside_namespace(f"/proc/{self.pid}/ns/net")

    def end_services(self):
        for service in self.services.values():
            service.kill()
            service.wait()
        self.services.clear()


class Lan(Place):
    """The network PREFIX.0/24. Its own address, `address`, is the default route of the hosts."""

    def __init__(self, prefix="192.0.2"):
        require(NETWORK_NAMESPACES)
        require(OVERLAYS)
        self.before = _traces()
        # Not on a tmpfs, which cannot hold the layers of images.
        directory = tempfile.mkdtemp(prefix="tandemq-lan-", dir=os.environ.get("TMPDIR", "/var/tmp"))
        super().__init__("lan", pathlib.Path(directory))
        self.prefix, self.address = prefix, f"{prefix}.254"
        self.hosts = []
        self.holder = subprocess.Popen(["unshare", "--net", "sh", "-c", "echo && exec cat"],
                                       stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.holder.stdout.readline()
        self.pid = self.holder.pid
        atexit.register(self.close)
        self.ip("link set lo up", "link add switch address 02:00:00:00:00:fe up type bridge",
                f"address add {self.address}/24 dev switch")
        self.run("sysctl", "--ignore", "net.bridge.bridge-nf-call-iptables=0")

    def words(self):
        return ["nsenter", f"--net=/proc/{self.pid}/ns/net"]

    def add_host(self, name):
        """Boots a Host with the next free address, beginning with PREFIX.1."""
        self.hosts.append(Host(self, name, len(self.hosts) + 1))
        self.hosts[-1].power_on()
        return self.hosts[-1]

    def close(self):
        atexit.unregister(self.close)
        for host in self.hosts:
            host.power_off()
        self.end_services()
        self.holder.communicate()
        shutil.rmtree(self.directory)
        assert _traces() == self.before


class Host(Place):
    """A machine with the interface eth0. Its /etc, /var/lib, /var/log, /opt and /root are below
    `directory`, and survive power_off(). Commands begin in /root."""

    def __init__(self, lan, name, number):
        super().__init__(name, lan.directory / name)
        self.lan, self.number, self.address = lan, number, f"{lan.prefix}.{number}"
        self.environment["HOME"] = "/root"
        self.init = self.pid = None
        self.cgroups = [group / f"tandemq-{os.getpid()}-{name}" for group in _own_cgroups()]
        for path in ("etc", "etc.work", "var/lib", "var/log", "opt", "root"):
            (self.directory / path).mkdir(parents=True)
        for path, value in SYSCTLS.items():
            self.write(f"sysctls/{path}", f"{value}\n")
        self.write("etc/machine-id", f"{number:032x}\n")

    def write(self, path, text):
        """Writes a file below `directory`. For /etc, do so before the host first reads the path."""
        file = self.directory / path.lstrip("/")
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)

    def _join_cgroups(self):
        script = "".join(f"echo $$ > {group}/cgroup.procs && " for group in self.cgroups)
        return ["sh", "-c", script + 'exec "$@"', "sh"]

    def words(self):
        return [*self._join_cgroups(), "nsenter", "--all", f"--target={self.pid}", "--wdns=/root"]

    def power_on(self):
        for group in self.cgroups:
            group.mkdir()
            for name in ("cpuset.cpus", "cpuset.mems"):  # A new cpuset of cgroup 1 has none.
                if (group / name).exists():
                    (group / name).write_text((group.parent / name).read_text())
        self.init = subprocess.Popen(
            [*self._join_cgroups(), "unshare", "--net", "--pid", "--fork", "--kill-child",
             "--mount-proc", "--uts", "--ipc", "--cgroup", "sh", "-ec", BOOT, "boot", self.name,
             self.directory, debian_tools()],
            env=self.environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        assert self.init.stdout.readline() == "booted\n", f"{self.name} did not boot"
        children = pathlib.Path(f"/proc/{self.init.pid}/task/{self.init.pid}/children")
        self.pid = int(children.read_text())
        self.lan.ip(f"link add name {self.name} master switch up type veth peer name eth0 "
                    f"address 02:00:00:00:00:{self.number:02x} netns {self.pid}")
        self.ip(f"address add {self.address}/24 dev eth0", "link set eth0 up",
                f"route add default via {self.lan.address}")

    def power_off(self):
        """Cuts the power: no other host gets a last packet. The page cache survives, though."""
        if self.init is None:
            return
        self.lan.call("ip", "link", "delete", "dev", self.name)
        self.init.kill()
        self.init.communicate()
        self.end_services()
        self.init = self.pid = None
        wait_until(self._remove_cgroups, f"the cgroups of {self.name} to be empty")

    def _remove_cgroups(self):
        for group in self.cgroups:
            for path, _, _ in os.walk(group, topdown=False):
                with contextlib.suppress(OSError):
                    os.rmdir(path)
        return not any(group.exists() for group in self.cgroups)

    def unplug(self):
        self.lan.ip(f"link set dev {self.name} down")

    def plug(self):
        self.lan.ip(f"link set dev {self.name} up")
