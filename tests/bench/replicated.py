"""The cost of a standby, measured by comparing a pair with a single node, and the time to promote a
standby that has a million sessions. Used by `run`."""

import json
import os
import secrets
import signal
import socket
import statistics
import subprocess
import sys
import tempfile
import time

from cpu import cpu_s

METHOD = """\
## Cost of a standby

In this test, 100 publishers each send QoS 1 messages to their own persistent session as fast as
they can. A single node flushes its disk for every commit. A pair does so only in `flushed` mode,
which is why the other modes can be faster
(see [Replication](../concepts/durability.md#replication-modes)).

"""
LATENCY_METHOD = """
The next table shows the time from PUBLISH to PUBACK for one publisher that sends one message at a
time, with the brokers on all cores. On a real network, add the round trip between the nodes to
every mode except `async`.

"""
# (messages per socket write, arguments of the load)
LOADS = [("1", "pairs --qos 1 --persistent"), ("10", "pairs --qos 1 --persistent --batch 10")]
MODES = ["async", "received", "written", "flushed"]
LABELS = {"alone": "Single node", **{mode: f"Pair, `{mode}`" for mode in MODES}}
SESSIONS = 1_000_000
SYNC_LIMIT_S = 300
PAUSED_LOAD = "pairs --qos 1 --persistent --connections 2 --size 50000 --window 16 --messages 2000"
PAUSED_BUDGET_MB = 100
CONNECT = bytes((0x10, 16, 0, 4)) + b"MQTT" + bytes((4, 2, 0, 60, 0, 4)) + b"test"


class Node:
    """One daemon of a pair, with what `run` wants to know of a broker."""

    name = "tandemq"

    def __init__(self, run, name, directory, ports, cpus, options, wrapper, programs):
        self.directory, self.port = os.path.join(directory, name), run.free_port()
        self.programs = programs or run.BUILD
        os.makedirs(self.directory, exist_ok=True)
        own, peer = ports if name == "a" else reversed(ports)
        command = [*wrapper, str(self.programs / "tandemqd"), f"--node.id={name}",
                   f"--data.dir={self.directory}",
                   f"--listener=mqtt://127.0.0.1:{self.port}", "--auth.anonymous=true",
                   f"--admin.socket={self.directory}/admin.sock", "--admin.http=",
                   "--limits.max_connections=100000",
                   f"--replication.listen=127.0.0.1:{own}", f"--replication.peer=127.0.0.1:{peer}",
                   "--failover.policy=manual",
                   f"--replication.secret_file={directory}/secret", *options]
        with open(os.path.join(self.directory, "log"), "wb") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log,
                                            stderr=log,
                                            preexec_fn=lambda: os.sched_setaffinity(0, cpus))

    def ctl(self, *words):
        done = subprocess.run([str(self.programs / "tandemqctl"), "--json",
                               f"--socket={self.directory}/admin.sock", *words],
                              capture_output=True, text=True)
        return json.loads(done.stdout) if done.returncode == 0 else None

    def wait(self, condition, what, limit_s=SYNC_LIMIT_S):
        deadline = time.monotonic() + limit_s
        while True:
            status = self.ctl("status")
            if status and condition(status):
                return status
            if time.monotonic() > deadline or self.process.poll() is not None:
                raise RuntimeError(f"no {what}: {open(self.directory + '/log').read()[-2000:]}")
            time.sleep(0.01)

    def end(self):
        if self.process.poll() is None:
            self.process.terminate()
            self.process.wait(60)


class Pair:
    """`own` returns further options for the node "a" or "b"."""

    def __init__(self, run, options=(), cpus=None, prepare=None, wrapper=(), programs=None,
                 own=lambda name: ()):
        self.home = tempfile.TemporaryDirectory(prefix="bench-")
        directory = self.home.name
        with open(os.path.join(directory, "secret"), "w") as file:
            file.write(secrets.token_hex(32))
        os.chmod(file.name, 0o600)
        if prepare:
            prepare(directory)
        ports = [run.free_port(), run.free_port()]
        self.nodes = [Node(run, name, directory, ports, cpus or run.broker_cpus(),
                           [*options, *own(name)], wrapper, programs) for name in "ab"]
        self.primary, self.standby = self.nodes
        try:
            status = self.primary.wait(lambda state: True, "start")
            if status["role"] != "primary" and not prepare:
                self.primary.ctl("promote")
            self.standby.wait(lambda state: state["peer"]["in_sync"], "standby in sync")
        except BaseException:
            self.__exit__()
            raise

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for node in self.nodes:
            node.end()
        self.home.cleanup()


def traffic(run, seconds, rounds):
    stats = {}
    for _ in range(rounds):
        for load, arguments in LOADS:
            print(f"QoS 1, {load} per write, single node", file=sys.stderr, flush=True)
            with run.Broker("tandemq") as broker:
                outcome = run.run_load(broker, arguments, seconds)
            stats.setdefault((load, "alone"), []).append(outcome)
            for mode in MODES:
                print(f"QoS 1, {load} per write, {mode}", file=sys.stderr, flush=True)
                with Pair(run, [f"--replication.mode={mode}"]) as pair:
                    before = [cpu_s(node.process.pid) for node in pair.nodes]
                    outcome = run.run_load(pair.primary, arguments, seconds)
                    spent = [cpu_s(node.process.pid) - since
                             for node, since in zip(pair.nodes, before)]
                    outcome["standby_share"] = spent[1] / spent[0]
                    if not pair.primary.ctl("status")["peer"]["in_sync"]:
                        raise RuntimeError(f"{mode}: the standby is no longer in sync")
                stats.setdefault((load, mode), []).append(outcome)
    median = lambda key, name: statistics.median(result[name] for result in stats[key])
    rows = [[label, load, f"{median((load, kind), 'broker_cpu_us_per_message'):.2f}",
             "–" if kind == "alone" else f"{median((load, kind), 'standby_share'):.2f}",
             f"{median((load, kind), 'delivered_per_s'):,.0f}"]
            for load, _ in LOADS for kind, label in LABELS.items()]
    head = ["Setup", "Messages per socket write", "Primary's CPU per message (µs)",
            "Standby's CPU relative to primary", "Messages per second"]
    return run.table(head, rows)


def latency(run, rounds):
    everywhere = os.sched_getaffinity(0)
    stats = {}
    for _ in range(rounds):
        with run.Broker("tandemq", cpus=everywhere) as broker:
            outcome = run.run_load(broker, f"commit --messages 2000 --dir {broker.directory.name}",
                                   30)
        stats.setdefault("alone", []).append(outcome)
        for mode in MODES:
            with Pair(run, [f"--replication.mode={mode}"], everywhere) as pair:
                outcome = run.run_load(pair.primary,
                                       f"commit --messages 2000 --dir {pair.primary.directory}", 30)
            stats.setdefault(mode, []).append(outcome)
    median = lambda kind, name: statistics.median(result[name] for result in stats[kind])
    rows = [[label, *(f"{median(kind, f'puback_{name}_us'):,.0f}" for name in ("p50", "p99"))]
            for kind, label in LABELS.items()]
    return run.table(["Setup", "Median (µs)", "99th percentile (µs)"], rows)


def section(run, options):
    return (METHOD + traffic(run, options.seconds, options.rounds)
            + LATENCY_METHOD + latency(run, options.rounds))


def first_connack(port):
    """Retries until a CONNECT gets a CONNACK, and returns the time at which it did."""
    while True:
        with socket.socket() as client:
            client.settimeout(10)
            if client.connect_ex(("127.0.0.1", port)) == 0:
                client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                client.sendall(CONNECT)
                if client.recv(4)[:1] == b"\x20":
                    return time.monotonic()


def promotion(run):
    """Returns two table rows."""
    def prepare(directory):
        os.makedirs(f"{directory}/a")
        subprocess.run([str(run.LOAD), "recovery", "--connections", str(SESSIONS), "--make",
                        f"{directory}/a/store"], check=True, stdout=subprocess.DEVNULL)

    print("promotion", file=sys.stderr, flush=True)
    everywhere = os.sched_getaffinity(0)
    began = time.monotonic()
    with Pair(run, cpus=everywhere, prepare=prepare) as pair:
        synced_s = time.monotonic() - began
        sessions = pair.primary.ctl("status")["sessions"]
        pair.primary.process.kill()
        pair.primary.process.wait()
        pair.standby.wait(lambda status: not status["peer"]["connected"], "loss of the primary")
        began = time.monotonic()
        command = subprocess.Popen([str(run.BUILD / "tandemqctl"),
                                    f"--socket={pair.standby.directory}/admin.sock", "promote"],
                                   stdout=subprocess.DEVNULL)
        took_ms = (first_connack(pair.standby.port) - began) * 1000
        command.wait(30)
        after = pair.standby.ctl("status")
        if command.returncode != 0 or after["sessions"] < sessions:
            raise RuntimeError(f"the promotion has failed: {after}")
    return [["Time to create the store, start a pair and sync the standby", f"{synced_s:,.0f} s"],
            ["Time to promote the standby", f"{took_ms:,.0f} ms"]]


def paused_standby(run):
    print("a paused standby", file=sys.stderr, flush=True)
    with Pair(run, ["--memory.message_cache_bytes=1M"]) as pair:
        before = pair.primary.ctl("status")["memory_bytes"]
        pair.standby.process.send_signal(signal.SIGSTOP)
        try:
            run.run_load(pair.primary, PAUSED_LOAD, 30)
            grown_mb = (pair.primary.ctl("status")["memory_bytes"] - before) / 1e6
        finally:
            pair.standby.process.send_signal(signal.SIGCONT)
    if grown_mb >= PAUSED_BUDGET_MB:
        raise RuntimeError(f"with a paused standby the primary grew by {grown_mb:.0f} MB")
    return "\n## A paused standby\n\n" + run.table(
        ["2,000 messages of 50 KB", ""],
        [[f"Growth of the primary's memory, MB (< {PAUSED_BUDGET_MB})", f"{grown_mb:,.0f}"]])


def text(run, options):
    return (section(run, options) + "\n## Promotion\n\n"
            + run.table([f"{SESSIONS:,} sessions", "Result"], promotion(run)) + paused_standby(run))
