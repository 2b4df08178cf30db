"""For tests that type a guide as written, on booted machines."""

import re

from support import wire
from support.client import Client
from support.machine import TIMEOUT_S
from support.netns import VIP
from support.pairing import creating
from support.paths import ROOT
from support.upgrades import await_in_sync, leader
from support.wait import wait_until


class Booted:
    """Adapts a pair of booted machines to the daemon interface that the load uses."""

    port, host, login = 1883, VIP, wire.LOGIN

    def __init__(self, a, b):
        self.nodes = {"a": a, "b": b}

    def is_alive(self):
        return True

    def may_be_killed(self):
        await_in_sync(*self.nodes.values())
        return True

    def kill(self):
        leader(*self.nodes.values()).run("systemctl", "kill", "--signal=KILL", "tandemq")

    def launch(self):
        """Leaves this to systemd."""

    def client(self, version=wire.V5):
        return Client(self.port, version, self.host, login=self.login)

    def text(self):
        return "\n".join(node.text() for node in self.nodes.values())


def commands_of(guide):
    text = (ROOT / f"docs/guides/{guide}.md").read_text()
    return re.findall(r"^([ab]|far)# (.*)$", text, re.MULTILINE)


def section_of(guide, heading):
    """Returns the text under a heading of the second level."""
    text = (ROOT / f"docs/guides/{guide}.md").read_text()
    return text.split(f"\n## {heading}\n")[1].split("\n## ")[0]


def commands_under(guide, heading):
    """Returns the prompt (a, b, far or $) and the text of each command under a heading."""
    text = section_of(guide, heading).replace("\\\n", "")
    return re.findall(r"^((?:[ab]|far)(?=#)|\$)#? (.*)$", text, re.MULTILINE)


def creating_by_guide(machine, guide, option):
    """Types the guide's `pair create` that has the option, as creating() does."""
    [command] = [command for _, command in commands_of(guide) if option in command]
    return creating(machine, *command.removeprefix("tandemqctl pair ").split())


def pair_up_by_guide(a, b, guide, option):
    """Pairs the two machines with creating_by_guide(), and returns the output of `pair create`."""
    with creating_by_guide(a, guide, option) as (create, join):
        b.run("tandemqctl", *join)
        created = create.communicate(timeout=TIMEOUT_S)[0]
        assert create.returncode == 0, created
    return created


def await_good(*nodes):
    for machine in nodes:
        wait_until(lambda machine=machine: machine.call("tandemqctl", "health").returncode == 0,
                   "good health",
                   lambda machine=machine:
                       machine.call("tandemqctl", "status").stdout + machine.text())
