"""The loads of plant.py. Each function measures one fresh broker once, and returns its results."""

import base64
import contextlib
import dataclasses
import functools
import hashlib
import os
import pathlib
import subprocess
import tempfile
import time
from unittest import mock

import peers
import replicated
import sinks  # This import also makes `support` importable.
from cpu import cpu_us

# pylint: disable=wrong-import-order
from support import wire
from support.admin_socket import call
from support.certificates import Authority
from support.client import Client
from support.postgres import Postgres
from support.wait import wait_until

USERS = [f"device-{number}" for number in range(50)]
MOSQUITTO_ITERATIONS = 1000  # The default of mosquitto_passwd 2.1.
SLOW_SYNC_MS = 20
SINK_S = 3
IDLE_S = 5
SECURED_DEVICES = 1000
SECURED_RULES = "pattern write bench/%u/#\nuser reader\ntopic read bench/#\n"
ENDLESS_QUEUES = ("--limits.max_queued_messages=100000000", "--limits.max_queued_bytes=100G",
                  "--memory.message_cache_bytes=1M")
FILL = "fill --connections 2 --qos 1 --window 1000 --pid 0"
# Messages before and between the two readings of memory. The first ones fill buffers of a fixed
# size, which Mosquitto does not have. Each reading includes up to a whole memtable of RocksDB, so
# the difference must be much larger than that.
BACKLOGS = {"tandemq": (1_000_000, 5_000_000), "mosquitto": (20_000, 100_000)}
LONG_QUEUE = 10_000_000
# tandemq begins to move a waiting message to its tables after a second, and jemalloc then keeps the
# freed pages for ten more. In the first reading, these pages would hide a part of the growth.
SETTLE_S = 16
COUNTED_SYNC = """\
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>
static unsigned long long* count;
__attribute__((constructor)) static void map_count(void) {
  count = mmap(0, sizeof *count, PROT_WRITE, MAP_SHARED, open(COUNT_FILE, O_RDWR), 0);
  if (count == MAP_FAILED) abort();
}
static int counted(long call, int file) {
  __atomic_fetch_add(count, 1, __ATOMIC_RELAXED);
  return (int)syscall(call, file);
}
int fdatasync(int file) { return counted(SYS_fdatasync, file); }
int fsync(int file) { return counted(SYS_fsync, file); }
"""


@dataclasses.dataclass(frozen=True)
class Subject:
    """A broker to measure: "tandemq", "pair", "mosquitto" or "flashmq"."""

    kind: str
    options: tuple = ()
    earlier: bool = False  # The programs of --before.

    def __str__(self):
        return " ".join([self.kind, *self.options, *["(before)"] * self.earlier])


def await_quiet(pid):
    """Waits until the process uses less than a tenth of a core."""
    def is_quiet():
        before = cpu_us(pid)
        time.sleep(0.1)
        return cpu_us(pid) - before < 10_000

    wait_until(is_quiet, "the broker to become idle")


def resident_bytes(pid):
    pages = int(pathlib.Path(f"/proc/{pid}/statm").read_text().split()[1])
    return pages * os.sysconf("SC_PAGE_SIZE")


def password_of(user):
    return f"password of {user}"


def mosquitto_line(user, password):
    salt = os.urandom(64)
    key = hashlib.pbkdf2_hmac("sha512", password.encode(), salt, MOSQUITTO_ITERATIONS)
    salt_text, key_text = (base64.b64encode(part).decode() for part in (salt, key))
    return f"{user}:$7${MOSQUITTO_ITERATIONS}${salt_text}${key_text}\n"


class Loads:
    """Owns what the measurements share. `stack` removes that at the end."""

    def __init__(self, run, options, stack):
        self.run, self.options, self.stack = run, options, stack
        self.directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="bench-")))
        self.slow_disk = stack.enter_context(peers.steady_disk(SLOW_SYNC_MS))
        counter = stack.enter_context(open(os.memfd_create("syncs"), "wb"))
        counter.truncate(8)
        self.count_file = f"/proc/{os.getpid()}/fd/{counter.fileno()}"
        self.counted_disk = stack.enter_context(
            peers.preloaded(COUNTED_SYNC, f'-DCOUNT_FILE="{self.count_file}"'))
        # The brokers would leave their files of verified logins in /dev/shm.
        cache = stack.enter_context(tempfile.TemporaryDirectory(prefix="bench-", dir="/dev/shm"))
        stack.enter_context(mock.patch.dict(os.environ, TANDEMQ_LOGIN_CACHE_DIR=cache))
        self.postgres = None
        self.long_queues = {}

    @contextlib.contextmanager
    def started(self, subject, more=(), wrapper=(), **pair_arguments):
        """Yields the broker that clients use, and the load's arguments for a standby."""
        options = [*subject.options, *more]
        programs = self.options.before if subject.earlier else None
        if subject.kind != "pair":
            with self.run.Broker(subject.kind, wrapper, options, programs=programs) as broker:
                yield broker, ""
            return
        if not any("threads.net" in option for option in options):
            options.append("--threads.net=0")
        with replicated.Pair(self.run, options, wrapper=wrapper, programs=programs,
                             **pair_arguments) as pair:
            yield pair.primary, f"--standby-pid {pair.standby.process.pid}"
            verdict = pair.standby.ctl("status")["failover"]["verdict"]
            if verdict["state"] == "blocked":  # Such a standby polls more often.
                raise RuntimeError(f"the standby could not take over: {verdict['reason']}")

    def traffic(self, subject, arguments, seconds=None, wrapper=()):
        with self.started(subject, wrapper=wrapper) as (broker, standby):
            return self.run.run_load(broker, f"{arguments} {standby}", seconds or self.options.seconds)

    def counted_traffic(self, subject, arguments, seconds=None):
        """Also counts syncs and bytes written."""
        with self.started(subject, wrapper=self.counted_disk) as (broker, standby):
            os.sync()  # Earlier writes must not reach the disk during the measurement.
            return self.run.run_load(
                broker, f"{arguments} {standby} --syncs {self.count_file} --dir {self.directory}",
                seconds or self.options.seconds)

    def slow_traffic(self, subject, arguments):
        return self.traffic(subject, arguments, wrapper=self.slow_disk)

    @functools.cached_property
    def security_files(self):
        """An authority, its certificate for the broker, a password file and an ACL file."""
        authority = Authority(self.directory / "authority")
        users, rules = self.directory / "secured.passwords", self.directory / "secured.acl"
        names = ["reader", *range(SECURED_DEVICES)]
        for file, text in ((users, "".join(mosquitto_line(name, "secret") for name in names)),
                           (rules, SECURED_RULES)):
            file.touch(0o600)
            file.write_text(text)
        return authority, authority.issue("broker", key="ec"), users, rules

    def secured_traffic(self, subject, arguments):
        """Each device has TLS 1.3 and its own user, who may write only its own topics. The subject
        is a pair or Mosquitto."""
        authority, server, users, rules = self.security_files
        ports = {name: self.run.free_port() for name in "ab"}

        def listener_of(name):
            return [f"--listener=mqtts://127.0.0.1:{ports[name]}?cert={server.cert}&key={server.key}"]

        if subject.kind == "mosquitto":
            more = [f"listener {ports['a']} 127.0.0.1", f"certfile {server.cert}",
                    f"keyfile {server.key}", f"password_file {users}", f"acl_file {rules}"]
        else:
            more = [f"--auth.password_file={users}", f"--auth.acl_file={rules}"]
        with self.started(subject, more, own=listener_of) as (broker, standby):
            broker.port = ports["a"]
            return self.run.run_load(
                broker, f"{arguments} {standby} --connections {SECURED_DEVICES} --user reader "
                f"--user-each --password secret --tls {authority.pem}", self.options.seconds)

    def idle(self, subject):
        """Measures the mean share of a core that a node of a pair uses without any client."""
        programs = self.options.before if subject.earlier else None
        with replicated.Pair(self.run, subject.options, programs=programs) as pair:
            time.sleep(SETTLE_S)
            pids = [node.process.pid for node in pair.nodes]
            used_us = sinks.cpu_during(pids, lambda: time.sleep(IDLE_S))
        return {"idle_percent": used_us / len(pids) / IDLE_S / 1e4}

    def bridge(self, subject, arguments):
        """The other site is a Mosquitto on the core of the load, and has the subscriber."""
        with self.run.Broker("mosquitto", cpus=self.run.load_cpus()) as far:
            if subject.kind == "mosquitto":
                more = ["connection far", f"address 127.0.0.1:{far.port}", "topic # out 1"]
            else:
                file = self.directory / "bridges.conf"
                file.write_text(f"[far]\naddress = mqtt://127.0.0.1:{far.port}\ntopic = # out 1\n")
                more = [f"--bridge.file={file}"]
            with self.started(subject, more) as (near, _):
                with Client(far.port) as there, Client(near.port) as here:
                    there.connect()
                    there.subscribe(("connected", 0))
                    here.connect()
                    here.publish("connected", b"yes", 1, retain=True)
                    there.take(b"yes")
                return self.run.run_load(near, f"{arguments} --peer-port {far.port}",
                                         self.options.seconds)

    def password_option(self, subject):
        file = self.directory / f"{subject.kind}.passwords"
        if not file.exists():
            file.touch(0o600)
            if subject.kind == "mosquitto":
                file.write_text("".join(mosquitto_line(user, password_of(user)) for user in USERS))
            else:
                for user in USERS:
                    subprocess.run([self.run.BUILD / "tandemqctl", "passwd", "set", user,
                                    f"--password-file={file}"], input=password_of(user) + "\n",
                                   text=True, check=True, capture_output=True)
        return (f"password_file {file}" if subject.kind == "mosquitto"
                else f"--auth.password_file={file}")

    def logins(self, subject):
        def log_in():
            for user in USERS:
                with Client(broker.port) as client:
                    client.connect(user, user=user, password=password_of(user))
            await_quiet(broker.process.pid)

        with self.started(subject, [self.password_option(subject)]) as (broker, _):
            log_in()
            broker.process.kill()
            broker.process.wait()
            broker.start()
            await_quiet(broker.process.pid)
            return {"login_us": sinks.cpu_during([broker.process.pid], log_in) / len(USERS)}

    @contextlib.contextmanager
    def with_absent_client(self, subject):
        with self.started(subject,
                          ENDLESS_QUEUES if subject.kind == "tandemq" else ()) as (broker, _):
            with Client(broker.port, wire.V311) as client:
                client.connect("absent", clean=False)
                client.subscribe(("bench/#", 1))
            yield broker

    def fill(self, broker, messages):
        """Queues `messages` more messages, and returns the broker's resident memory."""
        self.run.run_load(broker, f"{FILL} --messages {messages}", 600)
        if broker.name == "tandemq":
            time.sleep(SETTLE_S)
        await_quiet(broker.process.pid)
        return resident_bytes(broker.process.pid)

    def check_queue(self, broker, messages):
        session = [row for row in call(f"{broker.directory.name}/admin.sock", "sessions list", {})
                   or [] if row.get("client") == "absent"]
        if not session or session[0]["queued"] != messages:
            raise RuntimeError(f"{messages} messages should be queued, but there is {session}")

    def backlog(self, subject):
        first, further = BACKLOGS[subject.kind]
        with self.with_absent_client(subject) as broker:
            before = self.fill(broker, first)
            grown = self.fill(broker, further) - before
            if subject.kind == "tandemq":
                self.check_queue(broker, first + further)
        return {"bytes_per_message": grown / further}

    def start(self, subject):
        """A subject starts from the same store in all rounds, which is in the page cache. Another
        build needs a store of its own, because it may discard this build's summaries."""
        if subject not in self.long_queues:
            self.long_queues[subject] = self.stack.enter_context(self.with_absent_client(subject))
            self.fill(self.long_queues[subject], LONG_QUEUE)
            self.long_queues[subject].stop()
        broker = self.long_queues[subject]
        began = time.monotonic()
        broker.start()
        start_s = replicated.first_connack(broker.port) - began
        self.check_queue(broker, LONG_QUEUE)
        broker.stop()
        return {"start_s": start_s}

    def sink(self, _):
        if not self.postgres:
            self.postgres = Postgres()
            self.stack.callback(self.postgres.remove)
        _, row_us, copy_us = sinks.measure_steady(self.postgres, SINK_S)
        return {"row_us": row_us, "copy_us": copy_us}
