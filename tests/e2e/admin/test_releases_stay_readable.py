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


@pytest.fixture(name="sample")
def fixture_sample():
    broker = SampleBroker()
    yield broker
    broker.remove()


def unpack(release, broker, name):
    subprocess.run(["tar", "-xzf", release / "data.tar.gz", "--no-same-owner", "-C",
                    broker.directory, name], check=True)


def start_with_files(release, broker):
    passwords, rules = (shutil.copy(release / name, broker.directory) for name in ("passwd", "acl"))
    if release.name != PREVIEW:
        broker.accept_tokens()
    broker.start_with(f"--auth.password_file={passwords}", f"--auth.acl_file={rules}")


def check_all_messages(broker):
    for half in HALVES:
        check_messages(broker, half)


def check_store(release, broker):
    """Also checks the data that an export omits."""
    check_all_messages(broker)
    if release.name != PREVIEW:
        for half in HALVES:
            check_additions(broker, half)


def test_the_data_directory_delivers_its_content(release, sample, daemon):
    unpack(release, sample, "data")
    start_with_files(release, sample)
    check_store(release, sample)
    if release.name != PREVIEW:
        events = sample.ask_rows("events", client="early-lost")
        assert {"connected", "disconnected"} <= {row.get("kind") for row in events}

    remote = daemon(OPEN)
    with remote.connected() as reader:
        reader.subscribe(("plant/#", 1))
        admin = Admin(sample, **ACCOUNT)
        admin.rows("bridge set", text=bridge_text(remote.port))
        admin.rows("bridge resume", name="west")
        for half in HALVES:
            reader.take(half, topic=f"plant/{half}/bridged")
    sample.stop()


def test_the_backup_is_restored_and_rolled_forward(release, sample):
    unpack(release, sample, "archive")
    backup = sample.directory / "backup.tar"
    backup.write_bytes(gzip.decompress((release / "backup.tar.gz").read_bytes()))
    ctl_of(sample).text("backup", "restore", str(backup), f"--data-dir={sample.directory / 'data'}",
                        f"--archive={sample.directory / 'archive'}")
    sample.start()  # Without files, so the users and the rules must come from the store.
    check_store(release, sample)
    sample.stop()


def test_the_export_is_imported_with_the_password_file_and_the_rules(release, sample):
    start_with_files(release, sample)
    ctl_of(sample).text("import", str(release / "export.jsonl"))
    check_all_messages(sample)
    sample.stop()


@pytest.mark.once
def test_the_configuration_file_is_accepted(release):
    done = run_daemon(f"--config={release / 'tandemq.conf'}", *CHECK_CONFIG)
    assert done.returncode == 0, done.stdout + done.stderr


def test_no_interface_is_missing(release, sample):
    unpack(release, sample, "data")
    start_with_files(release, sample)
    promised = set((release / "interfaces.txt").read_text().splitlines())
    assert sorted(promised - interfaces(sample)) == []
