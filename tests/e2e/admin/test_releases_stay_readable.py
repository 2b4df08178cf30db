"""This version reads what each release has written, and still has all of its interfaces.

docs/reference/compatibility.md makes these promises. tests/data/make_release_sample.py writes the
samples.
"""

import gzip
import shutil
import subprocess

import pytest

from support.admin_http import Admin
from support.ctl import ctl_of
from support.daemon import CHECK_CONFIG, run_daemon
from support.interfaces import interfaces
from support.paths import ROOT
from support.profile import OPEN
from support.release_sample import (ACCOUNT, HALVES, PREVIEW, SampleBroker, bridge_text,
                                    check_additions, check_messages)

RELEASES = sorted((ROOT / "tests/data").glob("release-*"))
assert {PREVIEW, "release-1.0"} <= {path.name for path in RELEASES}, "a release sample is missing"

pytestmark = pytest.mark.parametrize("release", RELEASES, ids=lambda path: path.name)


@pytest.fixture(name="one")
def fixture_one():
    broker = SampleBroker()
    yield broker
    broker.remove()


def unpack(release, one, name):
    subprocess.run(["tar", "-xzf", release / "data.tar.gz", "--no-same-owner", "-C", one.directory,
                    name], check=True)


def start_with_files(release, one):
    passwords, rules = (shutil.copy(release / name, one.directory) for name in ("passwd", "acl"))
    if release.name != PREVIEW:
        one.accept_tokens()
    one.start_with(f"--auth.password_file={passwords}", f"--auth.acl_file={rules}")


def check_all_messages(one):
    for half in HALVES:
        check_messages(one, half)


def check_store(release, one):
    """Also checks the data that an export omits."""
    check_all_messages(one)
    if release.name != PREVIEW:
        for half in HALVES:
            check_additions(one, half)


def test_the_data_directory_delivers_its_content(release, one, daemon):
    unpack(release, one, "data")
    start_with_files(release, one)
    check_store(release, one)
    if release.name != PREVIEW:
        events = one.ask_rows("events", client="early-lost")
        assert {"connected", "disconnected"} <= {row.get("kind") for row in events}

    remote = daemon(OPEN)
    with remote.connected() as reader:
        reader.subscribe(("plant/#", 1))
        admin = Admin(one, **ACCOUNT)
        admin.rows("bridge set", text=bridge_text(remote.port))
        admin.rows("bridge resume", name="west")
        for half in HALVES:
            reader.take(half, topic=f"plant/{half}/bridged")
    one.stop()


def test_the_backup_is_restored_and_rolled_forward(release, one):
    unpack(release, one, "archive")
    backup = one.directory / "backup.tar"
    backup.write_bytes(gzip.decompress((release / "backup.tar.gz").read_bytes()))
    ctl_of(one).text("backup", "restore", str(backup), f"--data-dir={one.directory / 'data'}",
                     f"--archive={one.directory / 'archive'}")
    one.start()  # Without files, so the users and the rules must come from the store.
    check_store(release, one)
    one.stop()


def test_the_export_is_imported_with_the_password_file_and_the_rules(release, one):
    start_with_files(release, one)
    ctl_of(one).text("import", str(release / "export.jsonl"))
    check_all_messages(one)
    one.stop()


@pytest.mark.once
def test_the_configuration_file_is_accepted(release):
    done = run_daemon(f"--config={release / 'tandemq.conf'}", *CHECK_CONFIG)
    assert done.returncode == 0, done.stdout + done.stderr


def test_no_interface_is_missing(release, one):
    unpack(release, one, "data")
    start_with_files(release, one)
    promised = set((release / "interfaces.txt").read_text().splitlines())
    assert sorted(promised - interfaces(one)) == []
