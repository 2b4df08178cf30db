"""Edge nodes of other makers through a switchover and a `kill -9`, with a late host and the default
grace period: sparkplug-client, and Node-RED with node-red-contrib-mqtt-sparkplug-plus.

The test installs them into build/sparkplug with npm, and Node.js 22 with micromamba. If your npm
registry lacks the Node-RED module, set TANDEMQ_SPARKPLUG_PLUS to a tarball of the same version."""

import contextlib
import os
import shutil
import signal
import subprocess

import pytest

from support import wire
from support.haproxy import Haproxy
from support.outages import KILL, SWITCHOVER, Plant
from support.paths import ROOT, SUPPORT
from support.sparkplug import HOST, OFFLINE, Host

INSTALLED = ROOT / "build/sparkplug"
NODEJS = "nodejs=22.22.3"
PACKAGES = {
    "sparkplug-client": ["sparkplug-client@3.2.4"],
    "node-red": ["node-red@5.0.7", os.environ.get("TANDEMQ_SPARKPLUG_PLUS",
                                                  "node-red-contrib-mqtt-sparkplug-plus@2.1.11")],
}
GRACE_S = 35  # The default of mqtt.will_grace_s.
VALUES = 10  # Values per node while the host is away.


def install(program):
    """Installs `program` unless it is there, and returns the environment in which it runs."""
    nodejs, prefix = INSTALLED / "nodejs", INSTALLED / program
    if not (nodejs / "bin/npm").exists():
        assert shutil.which("micromamba"), "install micromamba: this test needs it for Node.js 22"
        subprocess.run(["micromamba", "create", "-q", "-y", "-p", nodejs, "--override-channels",
                        "-c", "conda-forge", NODEJS], check=True)
    environment = {**os.environ, "PATH": f"{nodejs / 'bin'}{os.pathsep}{os.environ['PATH']}",
                   "NODE_PATH": str(prefix / "node_modules")}
    stamp, wanted = prefix / "installed", " ".join(PACKAGES[program])
    if not stamp.exists() or stamp.read_text() != wanted:
        prefix.mkdir(exist_ok=True)
        subprocess.run(["npm", "install", "--prefix", prefix, "--no-audit", "--no-fund",
                        "--ignore-scripts", *PACKAGES[program]], env=environment, check=True)
        stamp.write_text(wanted)
    return environment


class Edge:
    """A running support/sparkplug_edge.js."""

    def __init__(self, directory, environment, program, port, buffers):
        self.name, self.buffers, self.value = directory.name, buffers, 0
        directory.mkdir()
        (directory / "node_modules").symlink_to(environment["NODE_PATH"])
        self.output = directory / "output"
        with self.output.open("w") as output:
            self.process = subprocess.Popen(
                ["node", SUPPORT / "sparkplug_edge.js", program, self.name, str(port), *wire.LOGIN,
                 *([HOST] if buffers else [])],
                cwd=directory, env=environment, stdin=subprocess.PIPE, stdout=output, bufsize=0)

    def statuses(self):
        assert self.process.poll() is None, f"{self.name} has exited"
        return self.output.read_text().split()

    def has_returned(self, since):
        """Whether it has lost the broker after `since` statuses, and is connected again."""
        later = self.statuses()[since:]
        return "away" in later and later[-1] == ("buffering" if self.buffers else "connected")

    def change(self):
        self.value += 1
        self.process.stdin.write(b"%d\n" % self.value)

    def truth(self):
        return OFFLINE if self.process.stdin.closed else self.value

    def die(self):
        self.process.kill()
        self.process.wait()
        self.process.stdin.close()


@pytest.mark.parametrize("kind", [SWITCHOVER, KILL])
@pytest.mark.parametrize("program", PACKAGES)
def test_the_view_of_a_late_host_equals_the_truth(pair, daemon, tmp_path, program, kind):
    environment = install(program)
    with contextlib.ExitStack() as stack:
        plant = stack.enter_context(Plant(kind, pair, daemon))
        # The programs know one address. If the standby refuses, HAProxy tries the other node.
        proxy = stack.enter_context(Haproxy(
            tmp_path, plant.nodes[0].port,
            f"\n  server other 127.0.0.1:{plant.nodes[1].port}\n  option redispatch 1"))

        def start(name, buffers=False):
            edge = Edge(tmp_path / name, environment, program, proxy.port, buffers)
            stack.callback(edge.die)
            return edge

        host = plant.add(Host())
        plant.until(lambda: host.is_online, "the host to be online")
        living = [start("unwatching")]
        if program == "node-red":
            living.append(start("buffering", buffers=True))
        doomed = start("doomed")
        edges = [*living, doomed]
        host.await_view(edges)
        plant.until(lambda: all(edge_node.statuses()[-1:] == ["connected"]
                                for edge_node in edges), "statuses")
        seen = {edge_node: len(edge_node.statuses()) for edge_node in living}
        plant.await_sync()

        doomed.process.send_signal(signal.SIGSTOP)  # Its socket stays open until the outage.
        plant.outage([host])
        doomed.die()
        plant.until(lambda: all(edge_node.has_returned(seen[edge_node]) for edge_node in living),
                    "the nodes to return, and to see that the host is offline",
                    lambda: {edge_node.name: edge_node.statuses() for edge_node in living})
        for _ in range(VALUES):
            for edge_node in living:
                edge_node.change()
            plant.play(0.1)
        host.is_running = True
        plant.until(lambda: host.is_online, "the host to be online")
        plant.await_wills(1 + len(living), GRACE_S)
        host.await_view(edges)
        for edge_node in living:
            if edge_node.buffers:
                plant.until(lambda: set(host.history[edge_node.name]) == set(range(VALUES + 1)),
                            "all buffered values", lambda: host.history)
            edge_node.die()
        host.await_view(edges)
