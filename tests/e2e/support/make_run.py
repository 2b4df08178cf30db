"""Runs the script of `make run` with its own loopback interface, where the usual ports are free."""

import contextlib
import os
import pathlib
import re
import signal
import subprocess
import textwrap

import pytest

from support.capabilities import NETWORK_NAMESPACES, require
from support.client import unique
from support.paths import ROOT
from support.wait import TIMEOUT_S, wait_until


class Run:
    """packaging/run in a directory and a network of its own; `beside` another one in the same ones."""

    def __init__(self, directory, beside=None, **settings):
        self.log = directory / unique("log")
        enter = ["unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$0"']
        if beside:
            enter = beside.inside()
        enter = ["env", "--default-signal", *enter]  # A background job ignores SIGINT.
        self.keyboard, terminal = os.openpty()
        with self.log.open("wb") as log:
            self.process = subprocess.Popen([*enter, str(directory / "packaging/run")], stdout=log,
                                            stderr=log, env={**os.environ, **settings},
                                            stdin=terminal, start_new_session=True)
        os.close(terminal)

    def inside(self):
        return ["nsenter", f"--target={self.process.pid}", "--net"]

    def text(self):
        return self.log.read_text()

    def await_text(self, pattern, count=1):
        """Waits until the output has `count` matches of the pattern, and returns the last one."""
        return wait_until(lambda: re.findall(pattern, self.text())[count - 1:], pattern,
                          self.text)[-1]

    def link(self, count=1):
        return self.await_text(r"(http://\S+#\S+)\n", count)

    def processes(self):
        """Returns the command lines of the processes that run in the script's directory."""
        found = []
        for process in pathlib.Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                if (process / "cwd").readlink() == self.log.parent:
                    found.append((process / "cmdline").read_text())
        return found

    def printed_commands(self):
        """Waits for the first block of commands that it prints, and returns it."""
        self.link()
        return textwrap.dedent(re.search("Paste this.*\n\n((?:  .*\n)+)", self.text())[1])

    def paste(self, block):
        """Runs the commands in its directory, and returns their output."""
        done = subprocess.run([*self.inside(), "sh", "-e"], input=block, capture_output=True,
                              text=True, timeout=TIMEOUT_S, cwd=self.log.parent)
        assert done.returncode == 0, f"{done.stderr}\n{self.text()}"
        return done.stdout

    def stop(self, number=signal.SIGTERM):
        """Sends the signal as make or a terminal would, and checks that no process remains."""
        (os.kill if number == signal.SIGTERM else os.killpg)(self.process.pid, number)
        assert self.process.wait(TIMEOUT_S) == 0, self.text()
        wait_until(lambda: not self.processes(), "all processes to end", self.processes)
        assert not re.search("Killed|Terminated|Hangup|: line ", self.text()), self.text()

    def kill(self):
        """Ends the script and its nodes, if a failed test has left them."""
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()
        os.close(self.keyboard)

    def error(self):
        """The last line of one that could not start."""
        assert self.process.wait(TIMEOUT_S) == 1, self.text()
        return self.text().splitlines()[-1]


@pytest.fixture
def run(tmp_path):
    """A function that starts packaging/run in tmp_path."""
    require(NETWORK_NAMESPACES)
    (tmp_path / "packaging").mkdir()
    for script in ROOT.glob("packaging/run*"):
        (tmp_path / "packaging" / script.name).symlink_to(script)
    (tmp_path / "build").symlink_to(ROOT / "build")
    started = []

    def start(**settings):
        started.append(Run(tmp_path, **settings))
        return started[-1]

    yield start
    for script in started:
        script.kill()
