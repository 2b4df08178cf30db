"""Runs tandemqctl against a daemon."""

import json
import subprocess

from support.openapi import check_ctl
from support.paths import CTL

TIMEOUT_S = 60


class Ctl:
    def __init__(self, socket):
        self.socket = str(socket)

    def run(self, *words, input=None, timeout_s=TIMEOUT_S):
        command = [CTL, f"--socket={self.socket}", *words]
        done = subprocess.run(command, capture_output=True, input=input, timeout=timeout_s)
        check_ctl(words, done.stdout)
        return done

    def text(self, *words, **options):
        done = self.run(*words, **options)
        assert done.returncode == 0, done.stderr.decode()
        return done.stdout.decode()

    def rows(self, *words):
        return [json.loads(line) for line in self.text("--json", *words).splitlines()]

    def record(self, *words, **options):
        return json.loads(self.text("--json", *words, **options))

    def refused(self, *words, code=1, **how):
        done = self.run(*words, **how)
        assert done.returncode == code, (done.returncode, done.stdout, done.stderr)
        assert done.stdout == b""
        return done.stderr.decode()

    def stream(self, *words):
        return subprocess.Popen([CTL, f"--socket={self.socket}", "--json", *words],
                                stdout=subprocess.PIPE, stderr=subprocess.PIPE)


def end(process):
    process.kill()
    process.communicate()


def ctl_of(broker):
    return Ctl(broker.directory / "admin.sock")


def dropped(broker):
    """Messages dropped so far, by reason."""
    counts = broker.ask("status")["dropped"]
    return {reason: count for reason, count in counts.items() if count and reason != "total"}
