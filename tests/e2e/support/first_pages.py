"""Reads the commands of README.md and docs/start.md, and types the tutorial on booted machines."""

import contextlib
import re

from support.machine import TIMEOUT_S
from support.packages import built_package
from support.pairing import creating
from support.paths import ROOT

README, TUTORIAL = "README.md", "docs/start.md"
BLOCK = re.compile(r"^```(\w*)\n(.*?)^```$", re.MULTILINE | re.DOTALL)
# The reader's replies to the prompts of a command.
REPLIES = {"apt install": "y\n", "tandemqctl passwd set": "secret\n",
           "tandemqctl admin add": "correct horse\n"}


def blocks_of(page, output=False):
    """Returns the code blocks with commands, or those with output, which are marked as `text`."""
    return [text for language, text in BLOCK.findall((ROOT / page).read_text())
            if (language == "text") == output]


def readme_failover():
    """Returns the block that the reader pastes while `make run` is running."""
    [block] = [block for block in blocks_of(README) if "kill -9" in block]
    return block


def machine_commands(page):
    """Returns the machine (a or b) and the text of each command that has such a prompt."""
    return re.findall(r"^([ab])# (.*)$", "".join(blocks_of(page)), re.MULTILINE)


def type_tutorial(a, b):
    """Types the tutorial on two bare machines, and checks the output that it shows."""
    machines, outputs = {"a": a, "b": b}, []
    for machine in (a, b):
        machine.copy(built_package(), "/root")
    with contextlib.ExitStack() as waiting:
        for name, command in machine_commands(TUTORIAL):
            machine, words = machines[name], command.split()
            if command.startswith("tandemqctl pair create"):
                create, join = waiting.enter_context(creating(machine, *words[2:]))
            elif command.startswith("tandemqctl pair join"):
                assert words[1:-1] == join[:-1]  # Only the code differs.
                machine.run("tandemqctl", *join)
                created = create.communicate(timeout=TIMEOUT_S)[0]
                assert create.returncode == 0, created
                waiting.close()
            else:
                reply = "".join(text for key, text in REPLIES.items() if command.startswith(key))
                outputs.append(machine.run("sh", "-c", f"cd && {command}", input=reply))
    for shown in blocks_of(TUTORIAL, output=True):
        assert shown in outputs, outputs
    [console] = re.findall(r"`(https://.*?)`", (ROOT / TUTORIAL).read_text())
    page = b.run("curl", "--silent", "--show-error", "--fail", "--cacert", "/root/ca.crt",
                 "--header", "Accept: text/html", console)
    assert "<title>" in page, page
