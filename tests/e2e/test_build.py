"""The Makefile follows the conventions that packagers expect, and rebuilds little after an edit.
These tests run it in a copy of the sources, with a compiler that only records its arguments."""

import os
import re
import shutil
import subprocess

import pytest

from support.paths import ROOT

pytestmark = pytest.mark.once

RECORDER = r"""#!/bin/bash
[ "${*: -2:1}" = -o ] || exec g++ "$@"
echo "$*" >> commands
output=${*: -1} source=${*: -3:1}
if [ "$source" = - ]; then cat > /dev/null; fi
if [[ $source = */unity/* ]]; then echo "$output:" $(cut -d'"' -f2 "$source") > "${output%.o}.d"; fi
touch "$output"
"""


@pytest.fixture
def make(tmp_path):
    """A function that runs make with some variables, and returns the compiler's calls."""
    for name in ("docs", "etc", "failover", "packaging", "replication", "src", "systemd", "tests/fuzz"):
        shutil.copytree(ROOT / name, tmp_path / name,
                        ignore=shutil.ignore_patterns("node_modules", "corpus"))
    shutil.copy(ROOT / "Makefile", tmp_path)
    (tmp_path / "recorder").write_text(RECORDER)
    (tmp_path / "recorder").chmod(0o755)

    def run(goals="broker", **variables):
        (tmp_path / "commands").write_text("")
        subprocess.run(["make", *goals.split()], cwd=tmp_path, check=True,
                       env={**os.environ, "CXX": "./recorder", "CCACHE_DISABLE": "1", **variables})
        return (tmp_path / "commands").read_text().splitlines()

    return run


def units_in(commands):
    return set(re.findall(r"-c \S+/unity/(\S+)\.cpp", "\n".join(commands)))


def test_several_goals_are_made_in_turn(make, tmp_path):
    units = units_in(make())
    assert units_in(make("clean broker", MAKELEVEL="0", MAKEFLAGS="", JOBS="4")) == units
    assert (tmp_path / "build/release/tandemqd").exists()


def test_the_flags_of_the_caller_come_last_and_warnings_are_errors_only_on_request(make):
    commands = make(CPPFLAGS="-D_FORTIFY_SOURCE=3", CXXFLAGS="-Os", LDFLAGS="-Wl,-z,relro", CI="true")
    compiled = [command for command in commands if " -c " in command]
    linked = [command for command in commands if command not in compiled]
    assert compiled and len(linked) == 2
    for command in compiled:
        assert re.findall(r" -O\w+", command)[-1] == " -Os" and "-Werror" not in command
        assert re.findall(r"-D_FORTIFY_SOURCE=(\d)", command) == ["3"]
    assert all("-Wl,-z,relro" in command for command in linked)
    assert not re.search("sink|kafka|-lpq", " ".join(commands))

    strict = [command for command in make(WERROR="1") if "-Werror" in command]
    assert units_in(strict) == units_in(commands)
    assert make() == []


def test_install_does_not_rebuild_if_sudo_has_dropped_the_flags(make, tmp_path):
    flags = {"CPPFLAGS": "-DNAME='a b'", "LDFLAGS": "-Wl,-z,relro"}
    assert make("deps", **flags) == [] and make(**flags) != []
    assert make("install", DESTDIR=str(tmp_path / "root"), INSTALL_PROGRAM="install") == []
    assert (tmp_path / "root/usr/local/sbin/tandemqd").exists()


def test_the_second_edit_of_a_source_compiles_only_that_source(make, tmp_path):
    subprocess.run("git init -q && git add '*.cpp' && git -c user.name=a -c user.email=a@example.org "
                   "commit -qm first", shell=True, cwd=tmp_path, check=True,
                   env={"PATH": os.environ["PATH"]})
    source = tmp_path / "src/daemon/node/node.cpp"
    original = source.read_text()
    make()
    source.write_text(original + "// First edit.\n")
    assert units_in(make()) == {"cold/daemon", "cold/daemon.edited"}
    source.write_text(original + "// Second edit.\n")
    assert units_in(make()) == {"cold/daemon.edited"}
    built = tmp_path / "build/release"
    assert (built / "unity/cold/daemon.edited.cpp").read_text() == \
        '#include "src/daemon/node/node.cpp"\n'
    source.write_text(original)
    assert units_in(make()) == {"cold/daemon"}
    assert b"edited" not in (built / "libtandemq.a").read_bytes()


def install_deps(directory, tools, lines):
    """Runs install_deps as an ordinary user who has only `tools` and a few basic programs."""
    for tool in ("bash", "comm", "env", "sed", "sort", *tools):
        (directory / tool).symlink_to(shutil.which(tool))
    (directory / "id").write_text("#!/bin/sh\necho 1000\n")
    (directory / "id").chmod(0o755)
    (directory / "deps.txt").write_text(lines)
    return subprocess.run([ROOT / "packaging/install_deps", directory / "deps.txt"],
                          env={"PATH": str(directory)}, capture_output=True, text=True)


def test_missing_packages_are_named_if_nobody_can_install_them(tmp_path):
    done = install_deps(tmp_path, ["apt-get", "dpkg-query"], "no-such-package  # But a reason.\n")
    assert done.returncode == 1 and done.stderr.endswith(" no-such-package\n"), done.stderr


@pytest.mark.parametrize("probe, status", [("<absent.h>", 1), ("absent", 1), ("absent?", 0)])
def test_without_apt_exactly_the_missing_packages_are_named(tmp_path, probe, status):
    lines = (ROOT / "packaging/deps.txt").read_text() + f"libx-dev x-devel x {probe}\n"
    done = install_deps(tmp_path, ["g++", "mosquitto_pub", "openssl", "pkg-config"], lines)
    assert done.returncode == status
    assert re.findall(r"(?m)^  (\S+) +(\S+) +(\S+)", done.stderr) == [
        ("Debian", "Fedora", "Arch"), ("libx-dev", "x-devel", "x")]
