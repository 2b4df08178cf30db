"""vip.command: the scripts for clouds against fake APIs, and the checks that a pair runs."""

import os
import pathlib
import subprocess

import pytest

from support.ctl import ctl_of
from support.fake_clouds import ELSEWHERE, Aws, Hetzner
from support.verdicts import problems, verdict
from support.wait import TIMEOUT_S

ON_THIS_MACHINE = "127.0.0.1"
ON_NO_MACHINE = "203.0.113.250"


def run(cloud, machine, verb, directory, **variables):
    """Returns the exit code of the script, and the last line of its errors."""
    done = subprocess.run(
        [cloud.SCRIPT, verb, cloud.address], capture_output=True, text=True, timeout=TIMEOUT_S,
        env={"PATH": os.environ["PATH"], **cloud.environment(machine, directory), **variables})
    return done.returncode, done.stderr.strip().rpartition("\n")[2]


def private_aws(address):
    cloud = Aws(address)
    cloud.is_elastic = False
    return cloud


def command_lines_below(pid):
    """Returns the command lines of all descendants of a process."""
    lines = []
    try:
        for task in pathlib.Path(f"/proc/{pid}/task").iterdir():
            for child in (task / "children").read_text().split():
                lines += [pathlib.Path(f"/proc/{child}/cmdline").read_text(errors="replace"),
                          *command_lines_below(child)]
    except (FileNotFoundError, ProcessLookupError):  # The process has just ended.
        pass
    return lines


@pytest.mark.parametrize("make, address", [(Hetzner, ON_THIS_MACHINE), (Aws, ON_NO_MACHINE),
                                           (private_aws, ON_THIS_MACHINE)])
@pytest.mark.once
def test_a_script_moves_the_address_once_and_says_where_it_is(make, address, tmp_path):
    with make(address) as cloud:
        cloud.holder = "b"
        assert run(cloud, "a", "check", tmp_path) == (ELSEWHERE, "")
        for verb in ("take", "take", "release"):
            assert run(cloud, "a", verb, tmp_path) == (0, "")
        assert (cloud.holder, cloud.moves) == ("a", ["a"])
        seen = []
        cloud.on_request = lambda: seen.extend(command_lines_below(os.getpid()))
        assert run(cloud, "a", "check", tmp_path) == (0, "")
        assert any(cloud.url in line for line in seen)
        assert not any(cloud.SECRET in line for line in seen)


@pytest.mark.parametrize("make, address, code", [(Hetzner, ON_THIS_MACHINE, "token_readonly"),
                                                 (Aws, ON_NO_MACHINE, "UnauthorizedOperation")])
@pytest.mark.once
def test_a_check_fails_with_a_key_that_could_not_move_the_address(make, address, code, tmp_path):
    with make(address) as cloud:
        cloud.read_only.add("a")
        status, error = run(cloud, "a", "check", tmp_path)
        assert status == 1 and error.endswith(f"HTTP 403 {code}")


@pytest.mark.once
def test_a_script_names_what_is_missing(tmp_path):
    def error(cloud, **variables):
        status, text = run(cloud, "a", "take", tmp_path, **variables)
        assert status == 1 and not cloud.moves
        return text

    with Hetzner(ON_NO_MACHINE) as cloud:
        assert "is on no interface" in error(cloud)
        assert "/nowhere is missing" in error(cloud, HCLOUD_TOKEN_FILE="/nowhere")
        cloud.address = ON_THIS_MACHINE
        assert "does not respond" in error(cloud, HCLOUD_ENDPOINT="http://127.0.0.1:1")
    with private_aws(ON_NO_MACHINE) as cloud:
        assert "neither an Elastic IP" in error(cloud)


# $1 is the node. The file `holder` names the node that has the address.
SCRIPT = """#!/bin/sh
cd {directory}
if [ -e $1.fails ]; then echo no key; exit 1; fi
case $2 in
  take) [ -e stuck ] || echo $1 > holder ;;
  check) grep -qx $1 holder || exit 110 ;;
esac
"""


def test_a_pair_reports_and_repairs_its_floating_address_and_keeps_its_roles(pair, tmp_path):
    command, holder = tmp_path / "move", tmp_path / "holder"
    command.write_text(SCRIPT.format(directory=tmp_path))
    command.chmod(0o755)
    holder.write_text("nobody\n")
    cluster = pair(f"--vip.address={ON_NO_MACHINE}", "--vip.check_interval_s=1", policy="heartbeat",
                   own=lambda name: (f"--vip.command={command} {name}",))
    a, b = cluster.nodes
    cluster.await_sync()
    cluster.until(lambda: holder.read_text() == "a\n", "a to take the address")
    term = a.status()["term"]

    for name in ("stuck", "b.fails"):
        (tmp_path / name).touch()
    holder.write_text("b\n")
    cluster.until(lambda: "leads elsewhere" in problems(a).get("unreachable", ""),
                  "the problem of a")
    cluster.until(lambda: "fails (no key)" in verdict(a).get("reason", ""), "the fault of b")
    assert not a.ask("health")["ready"] and not b.ask("health")["ready"]
    assert "fails (no key)" in " ".join(ctl_of(b).run("doctor").stdout.decode().split())
    assert a.says("so this node takes it again") == b.says("exit code 1: no key") == 1

    for name in ("stuck", "b.fails"):
        (tmp_path / name).unlink()
    cluster.until(lambda: a.ask("health")["ready"] and verdict(a)["serves"], "the repair")
    assert holder.read_text() == "a\n"

    (tmp_path / "a.fails").touch()
    cluster.until(lambda: "no key" in problems(a).get("vip_unchecked", ""),
                  "the failing check of a")
    assert a.ask("health")["ready"] and a.status()["term"] == term
