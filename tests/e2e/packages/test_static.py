"""The programs of `make LINK=static`, which packages contain, run on all supported systems."""

import re
import subprocess

import pytest

from support.packages import make
from support.paths import ROOT

pytestmark = pytest.mark.xdist_group("static")  # One worker runs make.

# Each system has these and updates them.
LIBRARIES = {"libc.so.6", "libm.so.6", "libcrypto.so.3", "libssl.so.3", "libsystemd.so.0"}
LOADER = re.compile(r"ld-linux-.*\.so\.\d")
GLIBC_MAX = (2, 34)  # RHEL 9 has it.
ALLOCATOR = {"aligned_alloc", "calloc", "free", "malloc", "malloc_usable_size", "memalign",
             "posix_memalign", "realloc", "valloc"}


@pytest.fixture(scope="module", params=["tandemqd", "tandemqctl", "tandemq-sink-postgresql"])
def program(request):
    make("LINK=static")
    return ROOT / "build/static" / request.param


def readelf(what, program):
    command = ["readelf", "--wide", what, str(program)]
    return subprocess.run(command, capture_output=True, check=True, text=True).stdout


def test_only_libraries_that_each_system_has_are_needed(program):
    needed = set(re.findall(r"\(NEEDED\).*\[(.*)\]", readelf("--dynamic", program)))
    assert "libc.so.6" in needed
    if program.name == "tandemq-sink-postgresql":  # Its package asks for this one.
        needed.remove("libpq.so.5")
    assert {name for name in needed if not LOADER.fullmatch(name)} <= LIBRARIES


def test_the_oldest_libc_suffices(program):
    versions = re.findall(r"GLIBC_(\d+)\.(\d+)", readelf("--version-info", program))
    assert versions
    assert max((int(major), int(minor)) for major, minor in versions) <= GLIBC_MAX


def test_libraries_of_the_system_find_nothing_of_ours_but_the_allocator(program):
    """libsystemd, for one, would else call our zstd and its own in turn."""
    symbols = [line.split() for line in readelf("--dyn-syms", program).splitlines()]
    functions = {words[7] for words in symbols if words[3:4] == ["FUNC"] and words[6] != "UND"}
    assert functions <= ALLOCATOR
