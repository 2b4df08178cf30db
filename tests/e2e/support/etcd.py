"""A real etcd on the host `witness` of a Network."""

import json
import os
import shutil
import signal
import subprocess

import pytest

from support.netns import address
from support.wait import wait_until

PORT = 2379
PEER_PORT = 2380
PEER = f"http://127.0.0.1:{PEER_PORT}"


class Etcd:
    def __init__(self, network, quota_bytes=0):
        if not shutil.which("etcd"):
            pytest.skip("etcd not found: run make dev-deps")
        self.network = network
        self.url = f"http://{address('witness', 'witness')}:{PORT}"
        self.log = network.folder / "etcd.log"
        self.quota_bytes = quota_bytes  # 0: etcd's own, 2 GiB.
        self.process = None
        self.start()

    def start(self):
        with self.log.open("ab") as log:
            self.process = self.network.popen("witness", [
                "etcd", "--name", "witness", "--data-dir", str(self.network.folder / "etcd"),
                "--listen-client-urls", self.url, "--advertise-client-urls", self.url,
                "--listen-peer-urls", PEER, "--initial-advertise-peer-urls", PEER,
                "--initial-cluster", f"witness={PEER}", "--heartbeat-interval", "20",
                "--election-timeout", "200", "--quota-backend-bytes", str(self.quota_bytes)
            ], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        wait_until(self.answers, "etcd", lambda: self.log.read_text(errors="replace")[-2000:])

    def ctl(self, *words):
        return subprocess.run(
            [*self.network.words("witness"), "etcdctl", f"--endpoints={self.url}", *words],
            capture_output=True, text=True, timeout=20, env={**os.environ, "ETCDCTL_API": "3"})

    def answers(self):
        return self.ctl("--dial-timeout=500ms", "--command-timeout=500ms", "get",
                        "x").returncode == 0

    def figures(self):
        """The revision, and the bytes of the database."""
        done = self.ctl("endpoint", "status", "--write-out=json")
        status = json.loads(done.stdout)[0]["Status"]
        return status["header"]["revision"], status["dbSize"]

    def fill(self):
        """Another user of this etcd writes until no room is left."""
        while self.ctl("put", "another/user", "x" * 50_000).returncode == 0:
            pass

    def make_room(self):
        revision, _ = self.figures()
        for words in (["compact", str(revision)], ["defrag"], ["alarm", "disarm"]):
            done = self.ctl(*words)
            assert done.returncode == 0, done

    def back_up(self):
        assert self.ctl("snapshot", "save", str(self.network.folder / "backup")).returncode == 0

    def restore(self):
        self.kill()
        shutil.rmtree(self.network.folder / "etcd")
        done = self.ctl("snapshot", "restore", str(self.network.folder / "backup"), "--name",
                        "witness", "--data-dir", str(self.network.folder / "etcd"),
                        "--initial-cluster", f"witness={PEER}", "--initial-advertise-peer-urls",
                        PEER)
        assert done.returncode == 0, done
        self.start()

    def lose_data(self):
        assert self.ctl("del", "--prefix", "/tandemq/").returncode == 0

    def kill(self):
        self.process.kill()
        self.process.wait()

    def pause(self):
        self.process.send_signal(signal.SIGSTOP)

    def go_on(self):
        self.process.send_signal(signal.SIGCONT)
