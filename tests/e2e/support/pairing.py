"""Makes bare machines a pair by `tandemqctl pair`, as the two operators do."""

import contextlib
import re
import subprocess

import pytest

from support.client import Client
from support.machine import TIMEOUT_S
from support.netns import VIP
from support.wait import wait_until

PASSWORD = "correct horse"
USER = {"user": "line4", "password": PASSWORD}
# Pairs that are installed from the package have the shipped timeouts, and would change roles on
# a machine that many of them overload. So one worker runs all their tests, one after the other.
ONE_PAIR_AT_A_TIME = pytest.mark.xdist_group("booted-pairs")
SETTINGS = "/etc/tandemq"
DATA = "/var/lib/tandemq"


def files_of(*machines):
    """Returns the mode and owner by host and path, and for settings a hash of the content. Omits
    the files that a running broker may write at any time: its store, timeline and roster, temporary
    files, and the key that it creates when it first reads a password file, even an old one from its
    store."""
    files = {}
    for machine in machines:
        sums = machine.run("find", SETTINGS, "-type", "f", "-exec", "sha256sum", "{}", "+")
        hashes = {line[66:]: line[:12] for line in sums.splitlines()}
        for line in machine.run(
                "find", SETTINGS, DATA, "(", "-path", f"{DATA}/store/*", "-o", "-path",
                f"{DATA}/timeline/*", "-o", "-path", f"{DATA}/roster", "-o", "-path",
                f"{DATA}/*.new", "-type", "f", "-o", "-name", "decoy.key", ")",
                "-prune", "-o", "-printf", "%p\t%M %u\n").splitlines():
            path, about = line.split("\t")
            files[f"{machine.host}:{path}"] = f"{about} {hashes.get(path, '')}".strip()
    return files


def expect_files(before, *machines):
    """Checks the files against an earlier files_of(). A failure names only those that differ."""
    now = files_of(*machines)
    changes = [f"{path}: {before.get(path, 'absent')} -> {now.get(path, 'absent')}"
               for path in sorted({*before, *now}) if before.get(path) != now.get(path)]
    assert not changes, "\n".join(changes)


def interrupt(machine, signal="INT"):
    """As Ctrl-C does in the terminal of `pair create`."""
    machine.call("pkill", f"--signal={signal}", "--exact", "tandemqctl")


@contextlib.contextmanager
def running(machine, *words):
    """A command of tandemqctl that waits. It is interrupted at the end."""
    process = subprocess.Popen([*machine.words(), "tandemqctl", *words], stdout=subprocess.PIPE,
                               stderr=subprocess.STDOUT, text=True)
    try:
        yield process
    finally:
        interrupt(machine)
        process.wait(timeout=TIMEOUT_S)


def await_invitation(machine):
    """A command closes its port during an attempt to join, and opens it again if that fails."""
    wait_until(lambda: '"tandemqctl"' in machine.run("ss", "-ltnpH"), "the port for joining",
               machine.text)


@contextlib.contextmanager
def creating(machine, *words):
    """`pair create`, or another command that shows a code; gives its process and the words to type
    on the other machine."""
    with running(machine, "pair", *(words or ("create", f"{VIP}/24"))) as process:
        line = process.stdout.readline()
        join = re.search(r"tandemqctl (pair join \S+ \S+)$", line)
        assert join, line + process.stdout.read()
        await_invitation(machine)
        yield process, join[1].split()


def pair_up(a, b, *options, invitation=()):
    """Pairs the two machines, and returns the output of both commands. `options` are for `pair
    join`, and `invitation` has the words for creating()."""
    with creating(a, *invitation) as (create, join):
        joined = b.run("tandemqctl", *join, *options)
        created = create.communicate(timeout=TIMEOUT_S)[0]
        assert create.returncode == 0, created
    return created, joined


def add_user(machine):
    machine.run("tandemqctl", "passwd", "set", "line4", "--password-file=/etc/tandemq/passwd",
                input=PASSWORD)
    machine.run("chown", "tandemq", "/etc/tandemq/passwd")


def serves(host, timeout_s=1):
    try:
        with Client(1883, host=host, timeout_s=timeout_s) as client:
            client.connect(**USER)
            return True
    except (OSError, AssertionError):  # Refused, or closed without an answer.
        return False
