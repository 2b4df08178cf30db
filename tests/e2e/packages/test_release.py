"""`make release` in a small clone. It builds nothing there: the Debian packages and the images are
those of the other tests, and the rpm, which is only copied, is a placeholder."""

import filecmp
import json
import os
import re
import shutil
import subprocess
import tarfile

import pytest

from support.image import image_file
from support.packages import PACKAGES, built_package, signing_key
from support.paths import ROOT

pytestmark = pytest.mark.xdist_group("static")  # That worker has built the images.

HEADER, CHART = "src/base/version.hpp", "packaging/helm/tandemq"
VERSION = re.search(r'kVersion = "(.*)"', (ROOT / HEADER).read_text())[1]
IMAGES = ("tandemq", "tandemq-keepalived", "tandemq-kafka")


def run(directory, *words, **variables):
    """Runs a command without the variables of an outer make, or the user's settings for git."""
    return subprocess.run(words, cwd=directory, env={"PATH": os.environ["PATH"], **variables},
                          stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)


def commit(clone):
    for words in (["add", "--all"], ["commit", "--allow-empty", "--message=A commit"]):
        done = run(clone, "git", "-c", "user.name=Test", "-c", "user.email=a@example.org", *words)
        assert done.returncode == 0, done


def release(clone, *words, **variables):
    """MAKE=true skips the builds."""
    return run(clone, "make", "release", "MAKE=true", *words, **variables)


@pytest.fixture
def clone(tmp_path):
    root = tmp_path / "clone"
    for name in ("packaging/make", CHART):
        shutil.copytree(ROOT / name, root / name)
    (root / HEADER).parent.mkdir(parents=True)
    for name in ("Makefile", ".gitignore", "packaging/release", HEADER):
        shutil.copy(ROOT / name, root / name)
    (root / "CHANGELOG.md").write_text(f"# Changelog\n\n## [{VERSION}] - 2026-12-29\n")
    run(root, "git", "init")
    commit(root)
    return root


@pytest.mark.parametrize("file, old, new", [
    (HEADER, VERSION, "99.0.0"),
    (f"{CHART}/Chart.yaml", f"\nversion: {VERSION}", "\nversion: 99.0.0"),
    (f"{CHART}/Chart.yaml", f"\nappVersion: {VERSION}", "\nappVersion: 99.0.0"),
    ("CHANGELOG.md", "\n## ", "\n## [Unreleased]\n\n## "),
    ("CHANGELOG.md", " - 2026-12-29", "")])
def test_versions_that_disagree_are_refused(clone, file, old, new):
    (clone / file).write_text((clone / file).read_text().replace(old, new))
    commit(clone)
    done = release(clone, f"VERSION={VERSION}")
    [line] = re.findall(r"(?m)^make release: .*", done.stderr)
    assert done.returncode != 0 and file in line and not (clone / "build/dist").exists()


@pytest.mark.parametrize("file", ["CHANGELOG.md", "src/base/untracked.cpp"])
def test_uncommitted_changes_are_refused(clone, file):
    with (clone / file).open("a") as changed:
        changed.write("\n")
    done = release(clone)
    assert done.returncode != 0 and re.search(f"uncommitted changes:\n.. {file}\n", done.stderr)


def provide_builds(clone):
    """Puts the results of `make deb rpm image` into the clone, and returns their paths."""
    rpm = clone / f"build/rpm/any/tandemq-{VERSION}-1.any.rpm"
    rpm.parent.mkdir(parents=True)
    rpm.write_text("a placeholder\n")
    links = [rpm]
    for kind, files in (("deb", map(built_package, PACKAGES)), ("image", map(image_file, IMAGES))):
        (clone / "build" / kind).mkdir()
        for file in files:
            links.append(clone / "build" / kind / file.name)
            links[-1].symlink_to(file)
    return links


def test_a_release_is_complete_signed_and_reproducible(clone, tmp_path):
    builds, dist = provide_builds(clone), clone / "build/dist"
    dist.mkdir()
    (dist / "tandemq_0.0.1_arm64.deb").write_text("from an earlier commit\n")
    with signing_key(tmp_path) as (key, home):
        done = release(clone, f"KEY={key}", GNUPGHOME=home)
        assert done.returncode == 0, done
        verified = run(dist, "gpg", "--verify", "SHA256SUMS.asc", "SHA256SUMS", GNUPGHOME=home)
        assert verified.returncode == 0, verified

    chart, source = f"tandemq-{VERSION}.tgz", f"tandemq-{VERSION}-source.tar.gz"
    sboms = {f"{file.name}.cdx.json": file for file in builds if file.suffix != ".rpm"}
    expected = {chart, source, *sboms, *(file.name for file in builds)}
    assert set(os.listdir(dist)) == {*expected, "SHA256SUMS", "SHA256SUMS.asc"}
    checked = run(dist, "sha256sum", "--check", "SHA256SUMS").stdout
    assert set(checked.splitlines()) == {f"{name}: OK" for name in expected}
    assert all(filecmp.cmp(file, dist / file.name, shallow=False) for file in builds)
    for name, file in sboms.items():
        sbom = json.loads((dist / name).read_text())
        assert sbom["metadata"]["component"]["version"] == VERSION
        listed = {component["name"] for component in sbom["components"]}
        assert ("libc6" in listed) == (file.suffix == ".tar"), name
        assert ("keepalived" in listed) == ("keepalived" in name), name
    with tarfile.open(dist / chart) as archive:
        assert {member.name: archive.extractfile(member).read() for member in archive} == {
            str(path.relative_to((ROOT / CHART).parent)): path.read_bytes()
            for path in (ROOT / CHART).rglob("*") if path.is_file()}
    with tarfile.open(dist / source) as archive:
        assert f"tandemq-{VERSION}/{HEADER}" in archive.getnames()

    # A second run adds to the files of the same commit, and does not depend on the files' times.
    before = (dist / "SHA256SUMS").read_text().splitlines()
    for file in builds[1:]:
        if "kafka" not in file.name:
            file.unlink()
    os.utime(clone / CHART / "Chart.yaml", (0, 0))
    assert release(clone).returncode == 0
    assert (dist / "SHA256SUMS").read_text().splitlines() == before
    assert not (dist / "SHA256SUMS.asc").exists()
