"""docs/guides/docker.md, typed as written on hosts with real Docker and Podman. With -s it prints
the longest gap of each fault of the pair on two hosts."""

import asyncio
import contextlib
import json
import os
import re
import shlex
import shutil
import ssl
import urllib.request

import pytest

from support import scale, wire
from support.certificates import Authority
from support.client import Client
from support.crash_load import Load
from support.guides import commands_under, section_of
from support.image import image_file
from support.lan import Lan, conda_tools
from support.netns import VIP
from support.packages import make
from support.paths import ROOT
from support.tls_client import TlsClient, context
from support.wait import wait_until

LOGIN = ("line4", "secret")  # The user of the guide.
RATE = 200  # Messages a second.
SYN_S = 0.2  # A client tries again after this time.
MESSAGE = "21.5\n"


class Terminal:
    """A shell on a host that has a copy of the compose files."""

    def __init__(self, host):
        self.host, self.directory = host, "/root"
        shutil.copytree(ROOT / "packaging/compose", host.directory / "root/packaging/compose",
                        ignore=shutil.ignore_patterns(".env", "secret"))

    def type(self, command):
        """Returns the output of a command, which must not fail."""
        if command.startswith("cd "):
            self.directory = self.type(f"realpath {command[3:]}").strip()
            return ""
        return self.host.run("sh", "-c", f"cd {self.directory} && {command}", input="")

    def follow(self, heading, runtime="docker"):
        """Types the commands under a heading of the guide, and returns their outputs."""
        commands = commands_under("docker", heading)
        assert commands
        return [self.type(re.sub("^docker", runtime, command)) for _, command in commands]

    def start_docker(self):
        self.host.start("dockerd", "dockerd")
        wait_until(lambda: self.host.call("docker", "info").returncode == 0, "dockerd",
                   self.host.text)

    def client(self, login=LOGIN, client_id=None, **options):
        """Returns a client that has connected from another machine."""
        with self.host.lan.inside():
            client = Client(1883, host=self.host.address, login=login)
        client.connect(client_id, **options)
        return client


@pytest.fixture
def lan():
    made = Lan()
    yield made
    made.close()


def docker_host(lan, name):
    terminal = Terminal(lan.add_host(name))
    terminal.type("mkdir -p .docker/cli-plugins && "
                  f"ln -s {conda_tools()}/docker-compose .docker/cli-plugins")
    terminal.start_docker()
    for image in ("tandemq", "tandemq-keepalived"):
        terminal.type(f"docker load -i {image_file(image)}")
    return terminal


# ---------------------------------------------------------------- one machine

def test_a_single_broker_with_users_and_a_backup(lan):
    host = docker_host(lan, "a")
    assert MESSAGE in host.follow("A single broker")
    assert "--log.level" in host.follow("Settings")[0]
    generated, listed = host.follow("Users")
    assert "line4" in listed and "line5" in listed
    host.follow("Backing up and restoring")
    host.type("docker exec mq tandemqctl wait --role=primary")
    with host.client(("line5", re.search("[0-9a-f]{32}", generated)[0])) as client:
        client.subscribe("hall/#")
        client.take(MESSAGE.strip())
    wait_until(lambda: host.type("docker inspect -f {{.State.Health.Status}} mq") == "healthy\n",
               "the health check")


def test_tls_and_the_console(lan, tmp_path):
    host = docker_host(lan, "a")
    heading, authority = "TLS and the web console", Authority(tmp_path / "authority")
    variables = re.findall("^TANDEMQ_.*\n", section_of("docker", heading), re.MULTILINE)
    host.host.write("root/tls.env", "".join(variables))

    def install(name):
        certificate = authority.issue(name)
        host.type(f"install -D -o 1883 -m 400 {certificate.key} tls/privkey.pem && "
                  f"install -m 444 {certificate.cert} tls/fullchain.pem")

    def presented():
        with host.host.inside(), TlsClient(8883, context(authority)) as client:
            client.connect(login=LOGIN)
            return client.socket.getpeercert()["subject"][0][0][1]

    install("first")
    [link] = re.findall(r"https://localhost:9883/#\S+", host.follow(heading)[-1])
    assert presented() == "first"
    request = urllib.request.Request(link, headers={"Accept": "text/html"})
    opener = urllib.request.build_opener(
        urllib.request.ProxyHandler({}),
        urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=authority.pem)))
    with host.host.inside(), opener.open(request) as page:
        assert page.status == 200
    install("renewed")
    wait_until(lambda: presented() == "renewed", "the renewed certificate")


def test_a_pair_on_one_machine(lan):
    host = docker_host(lan, "a")
    assert MESSAGE in host.follow("A pair on one machine")
    host.type("docker compose exec a tandemqctl wait --role=standby --in-sync")
    assert "b is the primary" in host.type("docker compose exec witness tandemqctl status")
    host.type("mosquitto_pub -p 1883 -u line4 -P secret -q 1 -t hall/3/temperature -m 22")
    host.type("docker compose down -v")


def test_an_unknown_variable_gives_one_line(lan):
    host = docker_host(lan, "a")
    host.type("docker run -d --name mq -e TANDEMQ_USERS=line4:secret "
              "-e TANDEMQ_LOG_LEVL=debug tandemq")
    host.type("docker exec mq tandemqctl wait --role=primary")
    [line] = [line for line in host.type("docker logs mq 2>&1").splitlines()
              if " info " not in line]
    assert "TANDEMQ_LOG_LEVL" in line


def test_a_gigabyte_waits_for_absent_clients_in_128_megabytes(lan):
    absent, rounds, window, size = 8, 256, 32, 16_384
    host = docker_host(lan, "a")
    [(_, command), *_] = commands_under("docker", "A single broker")
    host.type(command.replace(" run ", " run --memory=128m --memory-swap=128m "))
    host.type("docker exec mq tandemqctl wait --role=primary")
    persistent = {"clean": False, "props": {"session_expiry": 3600}}
    for number in range(absent):
        with host.client(client_id=f"absent-{number}", **persistent) as client:
            client.subscribe((f"for/{number}", 1))
            client.disconnect()
    filler = os.urandom(size - 8)
    with host.client() as publisher:
        for first in range(0, rounds * window, window):
            for number in range(absent):
                publisher.send(b"".join(
                    wire.publish(f"for/{number}", (first + n).to_bytes(8, "big") + filler, 1, n + 1)
                    for n in range(window)))
                for _ in range(window):
                    publisher.expect(wire.PUBACK, reason=0)
            host.client().drop()  # Nobody is refused.
    for number in range(absent):
        with host.client(client_id=f"absent-{number}", **persistent) as client:
            for expected in range(rounds * window):
                assert client.take().payload == expected.to_bytes(8, "big") + filler
    state = json.loads(host.type("docker inspect -f '{{json .State}}' mq"))
    assert state["Running"] and not state["OOMKilled"]


def test_make_loads_the_same_bytes_into_podman_which_runs_a_single_broker(lan):
    terminal = Terminal(lan.add_host("a"))
    # The host has no systemd, and may not raise the limit of open files.
    terminal.host.write("etc/containers/containers.conf",
                        '[containers]\ndefault_ulimits = []\n'
                        '[engine]\ncgroup_manager = "cgroupfs"\n')
    files = [image_file(name) for name in ("tandemq", "tandemq-keepalived")]
    before = [file.read_bytes() for file in files]
    script = lan.directory / "podman"
    script.write_text(f'exec {shlex.join([*terminal.host.words(), "podman"])} "$@"\n')
    make("image", f"LOAD=sh {script}")
    assert [file.read_bytes() == old for file, old in zip(files, before)] == [True, True]
    assert MESSAGE in terminal.follow("A single broker", "podman")


# ---------------------------------------------------------------- two hosts

class TwoHosts:
    """The pair of the guide, with the daemon interface that the load uses."""

    port, host = 1883, VIP

    def __init__(self, lan):
        self.nodes = {name: docker_host(lan, name) for name in "ab"}
        for name, command in commands_under("docker", "A pair on two hosts"):
            if command.startswith("rsync "):  # The hosts have no ssh.
                self.nodes[name].type(f"sed -i s/change-this-password/{LOGIN[1]}/ .env")
                command = f"cp -a /opt/tandemq {self.nodes['b'].host.directory}/opt"
            if command.endswith(" doctor"):
                self.await_good()
            self.nodes[name].type(command)
        self.nodes["b"].type(f"echo {wire.LOGIN[1]} | docker compose exec -T broker "
                             f"tandemqctl passwd set {wire.LOGIN[0]} --kind=scram")

    @staticmethod
    def ctl(node, *words):
        return node.host.call("docker", "exec", "tandemq-broker-1", "tandemqctl", *words)

    def await_good(self):
        """Waits until the standby could take over, and returns the primary and the standby."""
        wait_until(self.may_be_killed, "a healthy pair", self.text)
        nodes = list(self.nodes.values())
        return nodes if self.ctl(nodes[0], "health", "--serving").returncode == 0 else nodes[::-1]

    def is_alive(self):
        return True

    def may_be_killed(self):
        return all(self.ctl(node, "health").returncode == 0 for node in self.nodes.values())

    def kill(self):
        """Kills the primary's process. Docker would not restart it after `docker kill`."""
        self.await_good()[0].type("kill -KILL $(docker inspect -f {{.State.Pid}} tandemq-broker-1)")

    def launch(self):
        """Leaves this to Docker."""

    def text(self):
        return "\n".join(
            node.host.call("sh", "-c", "cd /opt/tandemq && docker compose logs --tail=30").stdout
            for node in self.nodes.values() if node.host.pid)


@contextlib.asynccontextmanager
async def fault(pair, load, name):
    """Yields the primary and the standby of a healthy pair, and prints the longest gap."""
    nodes = await asyncio.to_thread(pair.await_good)
    await load.serving()
    load.ledger.forget_gaps()
    yield nodes
    await load.serving()
    print(f"{load.ledger.gap_ns / 1e9:5.2f} s  {name}")


def clients_known(pair, standby):
    status = json.loads(pair.ctl(standby, "--json", "status").stdout)
    return status["failover"]["tickle_acks"]["clients_known"]


async def cut_the_power(pair, load):
    """The idle client has no Keep Alive, so only the new primary can end its connection."""
    with Client(pair.port, host=VIP) as idle:
        idle.connect("idle", keep_alive=0)
        _, standby = await asyncio.to_thread(pair.await_good)
        await load.rest()
        everyone = 1 + len(load.publishers + load.subscribers)
        await load.until(lambda: clients_known(pair, standby) >= everyone, "the list of clients")
        load.resting = False
        async with fault(pair, load, "power cut") as (primary, _):
            await asyncio.to_thread(primary.host.power_off)
            await load.until(idle.has_input, "the idle client to be woken")
        idle.expect_closed()
    await asyncio.to_thread(primary.host.power_on)
    await asyncio.to_thread(primary.start_docker)


async def harm(pair):
    load = Load(pair, scale.seed(), RATE, connect_s=SYN_S)
    await load.begin()
    async with fault(pair, load, "upgrade") as (primary, _):
        assert primary is pair.nodes["a"]
        for node in pair.nodes.values():  # Compose replaces the containers, as for a new image.
            node.type("echo TANDEMQ_LOG_LEVEL=info >> .env")
        for name, command in commands_under("docker", "Upgrading a pair"):
            await asyncio.to_thread(pair.nodes[name].type, command)
            await load.serving()
    async with fault(pair, load, "switchover") as (primary, _):
        await asyncio.to_thread(primary.type, "docker compose exec broker tandemqctl switchover")
    async with fault(pair, load, "broker killed"):
        await asyncio.to_thread(pair.kill)
    async with fault(pair, load, "keepalived of the standby frozen") as (_, standby):
        assert "UDP heartbeats" not in pair.ctl(standby, "doctor").stdout
        inspect = "docker inspect -f {{.RestartCount}} tandemq-keepalived-1"
        before = int(standby.type(inspect))
        standby.type("kill -STOP $(docker top tandemq-keepalived-1 -o pid,comm | "
                     "awk '$2 == \"keepalived\" {print $1}')")
        await asyncio.to_thread(wait_until, lambda: int(standby.type(inspect)) > before,
                                "a new keepalived", pair.text)
    await cut_the_power(pair, load)
    await asyncio.to_thread(pair.await_good)
    await load.settle()
    print(load.summary())


def test_a_pair_on_two_hosts_loses_nothing_and_wakes_an_idle_client(lan):
    pair = TwoHosts(lan)
    with lan.inside():
        asyncio.run(harm(pair))
