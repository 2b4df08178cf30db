"""The programs of `make LINK=static`, which packages contain, run on all supported systems."""

import json
import os
import re
import subprocess

import pytest

from support.packages import make
from support.paths import ROOT

pytestmark = pytest.mark.xdist_group("static")  # One worker runs make.

# Each system has these and updates them.
LIBRARIES = {"libc.so.6", "libm.so.6", "libcrypto.so.3", "libssl.so.3", "libsystemd.so.0",
             "libcrypt.so.1"}
LOADER = re.compile(r"ld-linux-.*\.so\.\d")
GLIBC_MAX = (2, 34)  # RHEL 9 has it.
ALLOCATOR = {"aligned_alloc", "calloc", "free", "malloc", "malloc_usable_size", "memalign",
             "posix_memalign", "realloc", "valloc"}
# The package of each sink depends on one more library.
SINKS = {"tandemq-sink-postgresql": "libpq.so.5", "tandemq-kafka": "librdkafka.so.1"}


@pytest.fixture(scope="module", params=["tandemqd", "tandemqctl", *SINKS])
def program(request):
    make("LINK=static")
    return ROOT / "build/static" / request.param


def readelf(what, program):
    command = ["readelf", "--wide", what, str(program)]
    return subprocess.run(command, capture_output=True, check=True, text=True).stdout


def test_only_libraries_that_each_system_has_are_needed(program):
    needed = set(re.findall(r"\(NEEDED\).*\[(.*)\]", readelf("--dynamic", program)))
    assert "libc.so.6" in needed
    if program.name in SINKS:
        needed.remove(SINKS[program.name])
    assert {name for name in needed if not LOADER.fullmatch(name)} <= LIBRARIES


def test_no_program_needs_the_symbol_versions_of_debians_libcurl(program):
    """RHEL's libcurl has none, so tandemqd loads the library at run time."""
    assert "CURL_" not in readelf("--version-info", program)
    assert (b"libcurl.so.4\0" in program.read_bytes()) or program.name != "tandemqd"


def test_the_oldest_libc_suffices(program):
    versions = re.findall(r"GLIBC_(\d+)\.(\d+)", readelf("--version-info", program))
    assert versions
    assert max((int(major), int(minor)) for major, minor in versions) <= GLIBC_MAX


def test_libraries_of_the_system_find_nothing_of_ours_but_the_allocator(program):
    """libsystemd, for one, would else call our zstd and its own in turn."""
    symbols = [line.split() for line in readelf("--dyn-syms", program).splitlines()]
    functions = {words[7] for words in symbols if words[3:4] == ["FUNC"] and words[6] != "UND"}
    assert functions <= ALLOCATOR


def output(*command, **options):
    return subprocess.run(command, capture_output=True, check=True, text=True, **options).stdout


def bill_of_materials(program):
    """Maps the name of each library to its version; shared libraries have none."""
    text = output(ROOT / "packaging/components", "sbom", program,
                  env={**os.environ, "VERSION": "1"})
    return {component["name"]: component.get("version")
            for component in json.loads(text)["components"]}


def test_the_bill_of_materials_has_each_archive_and_each_import_of_the_console():
    make("LINK=static")
    listed = bill_of_materials("daemon")
    archives = re.findall(r"-l:(\S+)", (ROOT / "build/static/link.flags").read_text())
    assert "librocksdb.a" in archives
    for archive in archives:
        path = os.path.normpath(output("g++", f"-print-file-name={archive}").strip())
        package = output("dpkg-query", "--search", path).split(": ")[0]
        source, version = output("dpkg-query", "--show", "--showformat",
                                 "${source:Package} ${source:Version}", package).split()
        assert listed.get(source) == version, archive
    scripts = "".join(file.read_text() for part in (".", "kit", "pages", "shell")
                      for file in (ROOT / "src/admin/console" / part).glob("*.js"))
    imported = set(re.findall(r"(?m)from '(@[\w-]+/[\w-]+|[\w-]+)[\w/]*';$", scripts))
    assert {"preact", "uplot"} <= imported and all(listed.get(name) for name in imported)


def test_the_verbose_version_lists_the_libraries_that_the_program_contains(program):
    listed = output(program, "--version", "--verbose")
    symbols = output("nm", "--defined-only", program)
    for name, symbol in [("RocksDB", "rocksdb"), ("SQLite", "sqlite3_open"), ("Asio", "4asio"),
                         ("Boost", "5boost"), ("spdlog", "spdlog"), ("xxHash", "XXH"),
                         ("Argon2", "argon2_ctx"), ("jemalloc", "je_arena_new")]:
        assert (f"  {name} " in listed) == (symbol in symbols), name
    assert "unknown" not in listed
