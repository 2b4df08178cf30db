"""Builds the packages of this tree for tests that may run in parallel.

`make deb` and `make rpm` remove their directories first. So only one worker runs make at a time,
and tests use copies that were taken before the next one could begin.
"""

import atexit
import contextlib
import fcntl
import functools
import os
import pathlib
import shutil
import subprocess
import tempfile
import uuid

from support.paths import ROOT

PACKAGES = ("tandemq", "tandemq-kafka", "tandemq-sink-postgresql")
COPIES = ROOT / "build/test-packages"
PREVIEW_COMMIT = "b985cefe"
RUN_ID = os.environ.get("PYTEST_XDIST_TESTRUNUID") or uuid.uuid4().hex  # The same in all workers.
UNCOMPRESS = """
ar x "$0" debian-binary
dpkg-deb --ctrl-tarfile "$0" > control.tar
dpkg-deb --fsys-tarfile "$0" > data.tar
ar rc "$1" debian-binary control.tar data.tar
"""


@contextlib.contextmanager
def _build_lock():
    with open(ROOT / "build/test-packages.lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def _make(words, variables, tree=ROOT):
    """Runs make as from a shell, also if another make runs the tests. Compression is fast."""
    environment = {name: value for name, value in os.environ.items() if "MAKE" not in name}
    subprocess.run(["make", "-s", *words], cwd=tree, check=True, stdout=subprocess.PIPE,
                   env={**environment, "DEB_BUILD_OPTIONS": "noautodbgsym",
                        "DPKG_DEB_COMPRESSOR_LEVEL": "1", **variables})


def make(*words, **variables):
    with _build_lock():
        _make(words, variables)


def make_and_copy(words, pattern, directory):
    """Runs make, and returns a copy in `directory` of the one file in build/ that matches."""
    with _build_lock():
        _make(words, {})
        [made] = (ROOT / "build").glob(pattern)
        return directory / shutil.copy(made, directory)


def built_package(name="tandemq"):
    """Returns a Debian package of this tree. The first call of a run of pytest builds them.
    PACKAGE_UNDER_TEST names another package of the broker, such as that of an earlier release."""
    if name == "tandemq" and (other := os.environ.get("PACKAGE_UNDER_TEST")):
        return pathlib.Path(other)
    copies = COPIES / RUN_ID
    if not copies.exists():
        with _build_lock():
            if not copies.exists():
                _make(["deb"], {})
                shutil.rmtree(COPIES, ignore_errors=True)
                (COPIES / "new").mkdir(parents=True)
                for package in (ROOT / "build/deb").glob("*.deb"):
                    shutil.copy(package, COPIES / "new")
                (COPIES / "new").rename(copies)
    [package] = copies.glob(f"{name}_*.deb")
    return package


@functools.cache
def uncompressed(package):
    """Returns a copy of a package whose files are not compressed. Undoing xz costs more CPU time
    than booting a machine, and a run installs the same package on a hundred machines."""
    directory = pathlib.Path(tempfile.mkdtemp(prefix="tandemq-deb-"))
    atexit.register(shutil.rmtree, directory, ignore_errors=True)
    subprocess.run(["sh", "-euc", UNCOMPRESS, package.resolve(), package.name], cwd=directory,
                   check=True)
    return directory / package.name


def previous_package():
    """Returns the broker's package of the preview, which it builds once from the history.
    PREVIOUS_PACKAGE names a package to use instead."""
    if other := os.environ.get("PREVIOUS_PACKAGE"):
        return pathlib.Path(other)
    tree, pattern = ROOT / f"build/commit-{PREVIEW_COMMIT}", "build/deb/tandemq_*.deb"
    with _build_lock():
        if not any(tree.glob(pattern)):
            shutil.rmtree(tree, ignore_errors=True)
            subprocess.run(["git", "clone", "--quiet", "--no-checkout", ROOT, tree], check=True)
            subprocess.run(["git", "checkout", "--quiet", PREVIEW_COMMIT], cwd=tree, check=True)
            _make(["deb"], {}, tree)
    [package] = tree.glob(pattern)
    return package


@contextlib.contextmanager
def signing_key(directory):
    """Yields the name of a new gpg key, and the value of GNUPGHOME with which gpg finds it."""
    name = "tandemq test"
    with tempfile.TemporaryDirectory(prefix="gpg-", dir=directory) as home:
        gpg = {"env": {**os.environ, "GNUPGHOME": home}, "check": True}
        try:
            subprocess.run(["gpg", "--batch", "--quiet", "--passphrase=", "--quick-generate-key",
                            name, "ed25519", "sign"], **gpg)
            yield name, home
        finally:
            subprocess.run(["gpgconf", "--kill", "all"], **gpg)


def with_epoch(package, epoch, directory):
    """The same package with a higher version."""
    raw, made = directory / f"epoch{epoch}", directory / f"epoch{epoch}.deb"
    subprocess.run(["dpkg-deb", "--raw-extract", package, raw], check=True)
    control = raw / "DEBIAN/control"
    control.write_text(control.read_text().replace("\nVersion: ", f"\nVersion: {epoch}:"))
    subprocess.run(["dpkg-deb", "--build", "--root-owner-group", "-Znone", raw, made], check=True,
                   stdout=subprocess.DEVNULL)
    return made


def fetched(machine, directory, *packages):
    """Downloads, on this host, the Debian packages that the machine lacks."""
    (directory / "partial").mkdir(parents=True)
    subprocess.run(["apt-get", "install", "--yes", "--no-install-recommends", "--download-only",
                    "--option=Debug::NoLocking=1",  # Other machines share this status file.
                    f"--option=Dir::State::status={machine.debian}/var/lib/dpkg/status",
                    f"--option=Dir::Cache::archives={directory}", *packages], check=True,
                   stdout=subprocess.DEVNULL)
    return directory
