"""`tandemqctl fence`: the operator has the other node ended by failover.fence_command."""

import json
import signal
import stat
import subprocess

import pytest

from support.ctl import Ctl
from support.pair import PAIR_TIMEOUT_S, events
from support.paths import CTL


class Fence:
    """A script that ends the process whose number stands in `target`."""

    def __init__(self, directory):
        self.path = directory / "fence"
        self.target = directory / "target"
        self.gate = directory / "gate"  # It waits while this is here.
        self.path.write_text(f"""#!/bin/sh
echo "ending $1"
while [ -e {self.gate} ]; do sleep 0.05; done
[ -s {self.target} ] || {{ echo "no target" >&2; exit 7; }}
kill -9 $(cat {self.target})
""")
        self.path.chmod(self.path.stat().st_mode | stat.S_IXUSR)

    def aim(self, node):
        self.target.write_text(str(node.process.pid))


@pytest.fixture
def fence(tmp_path):
    return Fence(tmp_path)


def fenced(node):
    """The events of its fences."""
    return [row for row in events(node, "--kind=role")
            if (row["node"], row["code"]) == (node.name, "fenced")]


@pytest.mark.also_without_net_threads
def test_the_operator_ends_the_other_node(pair, fence):
    cluster = pair(f"--failover.fence_command={fence.path} peer")
    cluster.await_sync()
    fence.aim(cluster.primary)
    dead, left = cluster.primary, cluster.standby
    refused = left.ctl("fence")
    assert refused.returncode == 1 and not refused.stdout
    assert "connected and in sync" in refused.stderr and "--force" in refused.stderr
    assert dead.is_alive() and not fenced(left)

    done = left.ctl("fence", "--force")
    assert done.returncode == 0, done.stderr
    assert json.loads(done.stdout) == {
        "succeeded": True, "outcome": "it ended with exit code 0", "output": ["ending peer"]}
    assert dead.process.wait(PAIR_TIMEOUT_S) == -signal.SIGKILL
    dead.is_away = True
    (event,) = fenced(left)
    assert event["from"] == event["to"]
    assert event["reason"] == "the operator ordered it: it ended with exit code 0"
    assert left.status()["failover"]["event"] != "fence"
    assert left.says("the fence command runs, as the operator has ordered") == 1
    cluster.promote(left)
    dead.launch()
    cluster.await_sync()


def test_a_fence_that_fails_says_so(pair, fence):
    cluster = pair(f"--failover.fence_command={fence.path} peer")
    cluster.await_sync()
    cluster.standby.kill()
    cluster.until(lambda: not cluster.primary.status()["peer"]["connected"], "the link to end")
    done = cluster.primary.ctl("fence")
    assert done.returncode == 1
    answer = json.loads(done.stdout)
    assert not answer["succeeded"] and answer["outcome"] == "it ended with exit code 7"
    assert answer["output"] == ["ending peer", "no target"]
    assert fenced(cluster.primary)[0]["reason"].endswith("it ended with exit code 7")
    cluster.standby.launch()
    cluster.await_sync()


def test_two_fences_never_run_at_once(pair, fence):
    cluster = pair(f"--failover.fence_command={fence.path} peer")
    cluster.await_sync()
    fence.gate.touch()
    fence.aim(cluster.standby)
    words = [CTL, f"--socket={cluster.primary.directory / 'admin.sock'}", "fence", "--force"]
    with subprocess.Popen(words, stdout=subprocess.PIPE, text=True) as first:
        cluster.until(lambda: cluster.primary.says("as the operator has ordered"),
                      "the command to run")
        second = cluster.primary.ctl("fence", "--force")
        assert second.returncode == 1 and "already running" in second.stderr
        fence.gate.unlink()
        shown, _ = first.communicate(timeout=PAIR_TIMEOUT_S)
    assert first.returncode == 0 and "ending peer" in shown
    assert cluster.standby.process.wait(PAIR_TIMEOUT_S) == -signal.SIGKILL
    cluster.standby.is_away = True
    cluster.standby.launch()
    cluster.await_sync()


def test_without_a_command_or_a_peer_nothing_is_ended(pair, daemon):
    cluster = pair()
    cluster.await_sync()
    done = cluster.primary.ctl("fence", "--force")
    assert done.returncode == 1 and "failover.fence_command is not set" in done.stderr
    assert "no peer" in Ctl(daemon().directory / "admin.sock").refused("fence")
