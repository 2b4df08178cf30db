"""Every command in README.md and docs/start.md is run by CI, or by a test of `make long`.

test_run.py pastes README's failover, and packages/test_configuration.py types the commands of the
tutorial that have the prompt of a machine. This module accounts for all the others.
"""

import re

import pytest

from support.first_pages import (BLOCK, README, TUTORIAL, blocks_of, machine_commands,
                                 readme_failover)
from support.guides import commands_under
from support.paths import ROOT

pytestmark = pytest.mark.once

# The file that runs each command, and the text with which it does so.
RUN_ELSEWHERE = {
    "sudo apt-get update && sudo apt-get install -y make":
        (".ci/run", "apt-get install -q -y --no-install-recommends make"),
    "make test": (".ci/run", "step make test"),
    "make ci-deps": (".ci/run", "step make ci-deps"),
    "make run": ("tests/e2e/support/make_run.py", '"packaging/run"'),
    "make deb": ("tests/e2e/support/packages.py", '_make(["deb"]'),
    "make rpm": ("tests/e2e/packages/test_packages.py", 'make_and_copy(["rpm"'),
    "tandemqctl switchover":
        ("tests/e2e/packages/test_configuration.py", 'run("tandemqctl", "switchover")'),
    "tandemqctl pair add witness":
        ("tests/e2e/packages/test_plant_witness.py", 'invitation=("add", "witness")'),
    "make image LOAD=docker": ("tests/e2e/long/test_docker.py", 'make("image", f"LOAD='),
}


def commands_in(page):
    """Returns the lines of the code blocks, and the commands in the prose: each code span of
    several words that is not a setting."""
    prose = BLOCK.sub("", (ROOT / page).read_text())
    assert not re.search(r"```|~~~|\n\n {4}", prose), "a code block that the tests cannot read"
    spans = [" ".join(span.split()) for span in re.findall(r"`([^`]+)`", prose)]
    return ([line.removeprefix("$ ") for block in blocks_of(page) for line in block.splitlines()] +
            [span for span in spans if " " in span and not re.match(r"[\w.]+ = ", span)])


def typed_from_guide(guide):
    """Returns the commands under those headings of a guide that its long test refers to."""
    test = (ROOT / f"tests/e2e/long/test_{guide}.py").read_text()
    text = (ROOT / f"docs/guides/{guide}.md").read_text()
    headings = re.findall(r"^## (.*)$", text, re.MULTILINE)
    return [command for heading in headings if f'"{heading}"' in test
            for _, command in commands_under(guide, heading)]


@pytest.mark.parametrize("page", [README, TUTORIAL])
def test_each_command_is_run_by_a_test(page):
    tested = {*RUN_ELSEWHERE, *readme_failover().splitlines(),
              *(f"{name}# {command}" for name, command in machine_commands(TUTORIAL)),
              *(command for _, command in machine_commands(TUTORIAL)),  # Repeated in the prose.
              *typed_from_guide("docker"), *typed_from_guide("kubernetes")}
    commands = commands_in(page)
    assert commands and [command for command in commands if command not in tested] == []


def test_the_commands_that_run_elsewhere_still_do():
    for command, (file, text) in RUN_ELSEWHERE.items():
        assert text in (ROOT / file).read_text(), f"{file} no longer runs '{command}'"


def test_readme_creates_a_pair_in_the_order_of_the_tutorial():
    commands = machine_commands(README)
    assert commands and commands == [command for command in machine_commands(TUTORIAL)
                                     if command in commands]
