"""Compares a pair with other brokers that store messages, and checks what each one has flushed when
it acknowledges a message. Used by `run`, with --storing, and by `page`."""

import contextlib
import dataclasses
import datetime
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time
import urllib.request

import plant  # This import also makes `support` importable.
import replicated
from peers import note
from plant_loads import await_quiet
from support import wire
from support.client import Client
from support.other_brokers import OtherBroker, RabbitMq3, output_of, unpack, version_in
from support.paths import TOOLS
from support.ports import free_port

METHOD = """\
## Brokers that store messages

This test runs the plant load with 500 devices and MQTT 3.1.1, at 1,000 messages per second in
total. The brokers use all cores and share one disk, and the CPU time is the **sum of all nodes**.
Each figure is the median of {rounds} rounds, measured on {date}. The ratio compares CPU times.

"""
DURABILITY = """
A PUBACK means something different for each broker. The benchmark verifies the number of flushed
copies by delaying the flushes of one node at a time.

- **tandemq** has its default settings, and `replication.mode = flushed` as in a new pair. Both
  nodes have flushed the message.
- **Mosquitto** uses its SQLite plugin with `plugin_opt_sync full` and `plugin_opt_flush_period 0`.
  It sends the PUBACK first and commits immediately afterwards, so a crash can still lose an
  acknowledged message. By default the plugin commits only every 5 s.
- **NATS** keeps the messages in a JetStream file stream with three replicas. A majority of the
  servers has written the message, but none has flushed it. All clients connect to one server.
  This version can skip a message even if no server fails (`findings/nats_cluster_skips.sh`). In all
  rounds together, the subscribers missed {lost} of their messages.
- **RabbitMQ** has a quorum queue for each session, with `mqtt.durable_queue_type = quorum`. It has
  flushed the message, but as a single node it has no second copy.
"""
HEAD = ["Broker", "Copies flushed before PUBACK", "CPU per message (µs)", "Ratio",
        "Median time to PUBACK (ms)", "99th percentile (ms)"]
LOAD = f"{plant.DEVICES} --connections 500 --subscribers 2 --version 4 --warmup-ms 1000"
P99 = "puback_p99_us"
PID_OPTIONS = ("--pid", "--standby-pid", "--third-pid")
FLUSH_DELAY_MS = 150
PROBES = 5


@dataclasses.dataclass(eq=False)
class Running:
    """A broker that is ready for clients."""

    name: str
    port: int
    pids: list  # One for each node.
    flushed_copies: int  # The nodes that are expected to flush a message before its PUBACK.
    flushes_each: bool = True  # Whether each node is expected to flush every message at all.
    may_lose: bool = False  # Whether a lost message is counted instead of ending the benchmark.


class NatsCluster(OtherBroker):
    """Three servers, of which the first accepts the MQTT clients."""

    name = "NATS"

    def prepare(self):
        self.monitor_port, ports = free_port(), [free_port() for _ in range(3)]
        routes = ", ".join(f"nats://127.0.0.1:{port}" for port in ports)
        for_clients = [f"http: 127.0.0.1:{self.monitor_port}",
                       f"mqtt {{ listen: 127.0.0.1:{self.port}, stream_replicas: 3 }}"]
        program = TOOLS / "nats-server"
        first, *others = ([program, "-c", self.write(
            f"{port}.conf", f"server_name: n{port}", f"listen: 127.0.0.1:{free_port()}",
            f'jetstream {{ store_dir: "{self.directory}/{port}" }}',
            f"cluster {{ name: plant, listen: 127.0.0.1:{port}, routes: [{routes}] }}",
            *(for_clients if port == ports[0] else []))] for port in ports)
        self.helpers += map(self.spawn, others)
        return version_in(output_of(program, "--version")), first

    def check_replicas(self):
        url = f"http://127.0.0.1:{self.monitor_port}/jsz?streams=true&config=true"
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url) as response:
            streams = json.load(response)["account_details"][0]["stream_detail"]
        stream = next(stream for stream in streams if stream["name"] == "$MQTT_msgs")
        assert stream["config"]["storage"] == "file", stream
        assert stream["config"]["num_replicas"] == 3, stream
        assert stream["state"]["last_seq"] > 0, stream


class QuorumRabbitMq(RabbitMq3):
    def prepare(self):
        version, command = super().prepare()
        with open(self.environment["RABBITMQ_CONFIG_FILE"], "a") as settings:
            settings.write("mqtt.durable_queue_type = quorum\n")
        # The unused syslog client would bind its UDP socket to all addresses.
        self.environment["RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS"] += (
            " -syslog protocol {rfc3164,udp,[{ip,{127,0,0,1}}]}")
        return version, command

    def check_queues(self):
        types = subprocess.run(
            [self.command[0].with_name("rabbitmqctl"), "list_queues", "--silent", "type"],
            env={**self.environment,
                 "RABBITMQ_CTL_ERL_ARGS": "-kernel inet_dist_use_interface {127,0,0,1}"},
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True, check=True).stdout.split()
        assert set(types) == {"quorum"}, f"the queues have the types {types}"


@contextlib.contextmanager
def pair(run):
    version = version_in(output_of(run.BUILD / "tandemqd", "--version"))
    with replicated.Pair(run, ["--replication.mode=flushed"], os.sched_getaffinity(0)) as both:
        yield Running(f"tandemq {version}, pair", both.primary.port,
                      [node.process.pid for node in both.nodes], 2)


@contextlib.contextmanager
def mosquitto(run, plugin, directory):
    directory.mkdir()
    version = version_in(output_of(run.MOSQUITTO, "-h"))
    settings = [f"persistence_location {directory}", f"plugin {plugin.resolve()}",
                "plugin_opt_sync full", "plugin_opt_flush_period 0"]
    with run.Broker("mosquitto", options=settings, cpus=os.sched_getaffinity(0)) as broker:
        yield Running(f"Mosquitto {version} with SQLite", broker.port, [broker.process.pid], 0)


@contextlib.contextmanager
def nats(directory):
    directory.mkdir()
    with contextlib.closing(NatsCluster(directory)) as cluster:
        yield Running(f"NATS {cluster.version}, three servers", cluster.port,
                      [server.pid for server in (cluster.process, *cluster.helpers)], 0,
                      flushes_each=False, may_lose=True)
        cluster.check_replicas()


@contextlib.contextmanager
def rabbitmq(directory):
    directory.mkdir()
    with contextlib.closing(QuorumRabbitMq(directory)) as broker:
        yield Running(f"RabbitMQ {broker.version}, one node", broker.port, [broker.process.pid], 1)
        broker.check_queues()


@contextlib.contextmanager
def delayed_flushes(pid, trace):
    """Delays every flush of a running process, and logs it in the file `trace`."""
    command = ["strace", "-f", "-p", str(pid), "-o", trace, "-e", "trace=fsync,fdatasync",
               "-e", f"inject=fsync,fdatasync:delay_exit={FLUSH_DELAY_MS}ms"]
    with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as strace:
        try:
            greeting = strace.stderr.readline()
            assert "attached" in greeting, greeting
            yield
        finally:
            strace.terminate()


def puback_ms(publisher):
    publisher.ping()  # Mosquitto responds only after it has flushed the previous message.
    began = time.monotonic()
    publisher.publish("probe", b"stored", 1)
    return (time.monotonic() - began) * 1000


def check_flushes(broker, trace):
    """Publishes to an offline session, and checks which nodes flush and which delay the PUBACK."""
    with Client(broker.port, wire.V311) as subscriber:
        subscriber.connect("offline", clean=False)
        subscriber.subscribe(("probe", 1))
        subscriber.disconnect()
    awaited = 0
    with Client(broker.port, wire.V311) as publisher:
        publisher.connect()
        for pid in broker.pids:
            with delayed_flushes(pid, trace):
                fastest_ms = min(puback_ms(publisher) for _ in range(PROBES))
                publisher.ping()
            flushes = trace.read_text().count("sync(")
            seen = f"{broker.name}: {flushes} flushes for {PROBES} messages"
            note(f"{seen}, fastest PUBACK after {fastest_ms:.1f} ms")
            assert (flushes >= PROBES) == broker.flushes_each, seen
            awaited += fastest_ms >= FLUSH_DELAY_MS
    assert awaited == broker.flushed_copies, f"{broker.name} waits for {awaited} flushes"


def unmet_requirements(run, options):
    """Yields a message for each unmet requirement. Downloads RabbitMQ the first time."""
    if not (options.sqlite_plugin and options.sqlite_plugin.exists()):
        yield "needs --sqlite-plugin=PATH, and Mosquitto 2.1 as --mosquitto=PATH"
    else:
        try:
            with (tempfile.TemporaryDirectory(prefix="bench-") as directory,
                  mosquitto(run, options.sqlite_plugin, pathlib.Path(directory) / "mosquitto")):
                pass
        except (OSError, RuntimeError) as error:
            yield f"needs a --mosquitto that can load {options.sqlite_plugin}: {error}"
    for program in ("strace", TOOLS / "nats-server"):
        if not shutil.which(program):
            yield f"needs the program {program}"
    try:
        unpack(*RabbitMq3.packages)
    except subprocess.CalledProcessError:
        yield f"needs to download the Debian packages {' and '.join(RabbitMq3.packages)}"


def measure(run, options, broker, turn):
    # The sessions of earlier rounds remain, so each round has its own topics.
    pids = " ".join(f"{option} {pid}" for option, pid in zip(PID_OPTIONS, broker.pids))
    stats = run.run_load(broker, f"{LOAD} --topic round{turn} {pids}", options.seconds,
                         broker.may_lose)
    assert stats["unacknowledged"] == 0, f"{broker.name}: {stats}"
    note(f"round {turn + 1}, {broker.name}: {stats[plant.CPU]:.0f} µs per message, "
         f"PUBACK after {stats[plant.P50]:.0f} µs, {stats['lost']} lost")
    for pid in broker.pids:
        await_quiet(pid)
    return stats


def cells(run, median, broker, ours):
    cpu = median(broker, plant.CPU)
    return [broker.name, f"{broker.flushed_copies} of {len(broker.pids)}", plant.number(cpu),
            "–" if broker is ours else run.ratio(median(ours, plant.CPU), cpu),
            *(plant.number(median(broker, metric) / 1000) for metric in (plant.P50, P99))]


def section(run, options):
    if unmet := list(unmet_requirements(run, options)):
        sys.exit("\n".join(f"--storing {message}" for message in unmet))
    with contextlib.ExitStack() as stack:
        directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="bench-")))
        # All rounds use the same brokers, because NATS and RabbitMQ start slowly.
        brokers = [stack.enter_context(start) for start in (
            pair(run), mosquitto(run, options.sqlite_plugin, directory / "mosquitto"),
            nats(directory / "nats"), rabbitmq(directory / "rabbitmq"))]
        found = {broker: [] for broker in brokers}
        for turn in range(options.rounds):
            for broker in brokers[::-1 if turn % 2 else 1]:  # No broker is always the first.
                found[broker].append(measure(run, options, broker, turn))
        for broker in brokers:
            check_flushes(broker, directory / "trace")
    rows = [cells(run, plant.medians_of(found), broker, brokers[0]) for broker in brokers]
    lost = sum(stats["lost"] for rounds in found.values() for stats in rounds)
    return (METHOD.format(rounds=options.rounds, date=datetime.date.today().isoformat())
            + run.table(HEAD, rows) + DURABILITY.format(lost=lost))
