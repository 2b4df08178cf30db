"""For tests that type a guide as written, on booted machines."""

import re

from support import wire
from support.client import Client
from support.netns import VIP
from support.paths import ROOT
from support.upgrades import await_in_sync, leader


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
        return "\n".join(one.text() for one in self.nodes.values())


def commands_of(guide):
    text = (ROOT / f"docs/guides/{guide}.md").read_text()
    return re.findall(r"^([ab]|far)# (.*)$", text, re.MULTILINE)


def section_of(guide, heading):
    """Returns the text under a heading of the second level."""
    text = (ROOT / f"docs/guides/{guide}.md").read_text()
    return text.split(f"\n## {heading}\n")[1].split("\n## ")[0]


def commands_under(guide, heading):
    """Returns the prompt (a, b or $) and the text of each command under a heading."""
    text = section_of(guide, heading).replace("\\\n", "")
    return re.findall(r"^([ab](?=#)|\$)#? (.*)$", text, re.MULTILINE)
