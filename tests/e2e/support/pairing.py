"""Makes bare machines a pair by `tandemqctl pair`, as the two operators do."""

import contextlib
import re
import subprocess

import pytest

from support.client import Client
from support.machine import TIMEOUT_S
from support.netns import VIP

PASSWORD = "correct horse"
USER = {"user": "line4", "password": PASSWORD}
# Pairs that are installed from the package have the shipped timeouts, and would change roles on
# a machine that many of them overload. So one worker runs all their tests, one after the other.
ONE_PAIR_AT_A_TIME = pytest.mark.xdist_group("booted-pairs")
WATCHED = ("/etc/tandemq", "/var/lib/tandemq")


def files_of(one):
    """With owner, mode and content; the log of a broker that runs is not compared."""
    names = one.run("find", *WATCHED, "-not", "-path", "*/store/*", "-printf", "%p %M %u\n")
    content = one.run("sh", "-c", "cat $(find /etc/tandemq -type f | sort)")
    return sorted(names.splitlines()), content


def interrupt(one, signal="INT"):
    """As Ctrl-C does in the terminal of `pair create`."""
    one.call("pkill", f"--signal={signal}", "--exact", "tandemqctl")


@contextlib.contextmanager
def running(one, *words):
    """A command of tandemqctl that waits. It is interrupted at the end."""
    process = subprocess.Popen([*one.words(), "tandemqctl", *words], stdout=subprocess.PIPE,
                               stderr=subprocess.STDOUT, text=True)
    try:
        yield process
    finally:
        interrupt(one)
        process.wait(timeout=TIMEOUT_S)


@contextlib.contextmanager
def creating(one, *words):
    """`pair create`, or another command that shows a code; gives its process and the words to type
    on the other machine."""
    with running(one, "pair", *(words or ("create", f"{VIP}/24"))) as process:
        line = process.stdout.readline()
        join = re.search(r"tandemqctl (pair join \S+ \S+)$", line)
        assert join, line + process.stdout.read()
        yield process, join[1].split()


def pair_up(a, b, *options):
    """What both commands have said."""
    with creating(a) as (create, join):
        joined = b.run("tandemqctl", *join, *options)
        created = create.communicate(timeout=TIMEOUT_S)[0]
        assert create.returncode == 0, created
    return created, joined


def add_user(one):
    one.run("tandemqctl", "passwd", "set", "line4", "--password-file=/etc/tandemq/passwd",
            input=PASSWORD)
    one.run("chown", "tandemq", "/etc/tandemq/passwd")


def serves(host, timeout_s=1):
    try:
        with Client(1883, host=host, timeout_s=timeout_s) as client:
            client.connect(**USER)
            return True
    except (OSError, AssertionError):  # Refused, or closed without an answer.
        return False
