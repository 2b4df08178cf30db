#!/usr/bin/python3
"""make_release_sample.py: writes tests/data/release-MAJOR.MINOR with the programs in build/release.

Run it once for each minor release, and never change the result. Later versions must read it:
tests/e2e/admin/test_releases_stay_readable.py checks that.

  data.tar.gz      data.dir after a crash, with tables, WAL and timeline, and its store.archive_dir
  backup.tar.gz    a compressed file of 'backup create', with the first half of the messages
  export.jsonl     a file of 'export'
  passwd, acl      a password file and access rules
  tandemq.conf     every setting, with its default
  interfaces.txt   settings, commands, HTTP API, metrics, audit fields and chart values

RocksDB records paths and the host name. The script therefore runs in namespaces of its own, with a
neutral host name and an empty /srv. It needs root or unprivileged user namespaces.
"""

import gzip
import os
import pathlib
import re
import shutil
import socket
import subprocess
import sys
import tarfile
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

from support import release_sample as sample
from support.ctl import ctl_of
from support.daemon import run_daemon
from support.interfaces import interfaces
from support.paths import ROOT
from support.wait import wait_until

INSIDE = "--inside-namespaces"
WORK = "/srv"
UNUSED_PORT = 1
# A start creates these files again: spare disk space, RocksDB's diagnostics and secret keys.
LEFT_OUT = re.compile(r".*/(reserve|console|LOG(\.old.*)?|.*\.key)")
LAST_PAYLOAD = "the end of the sample"


def configure(broker):
    """Starts the broker with users, tokens, access rules, a console account and a paused bridge."""
    (broker.directory / "acl").write_text(sample.RULES)
    (broker.directory / "passwd").touch(0o600)
    (broker.directory / "passwd").write_text(f"{sample.IMPORTED_LOGIN[0]}:{sample.IMPORTED_HASH}\n")
    broker.accept_tokens()
    broker.start_with(f"--auth.acl_file={broker.directory / 'acl'}",
                      f"--auth.password_file={broker.directory / 'passwd'}",
                      f"--store.archive_dir={broker.directory / 'archive'}")
    ctl = ctl_of(broker)
    ctl.text("passwd", "set", sample.LOGIN[0], input=sample.LOGIN[1].encode())
    ctl.text("admin", "add", sample.ACCOUNT["user"], input=sample.ACCOUNT["password"].encode())
    ctl.text("bridge", "set", f"--text={sample.bridge_text(UNUSED_PORT)}")
    wait_until(lambda: broker.ask("bridge pause", name="west"), "the bridge to pause", broker.text)


def crash(broker):
    """Kills the broker as soon as its archive has all records."""
    with sample.visit(broker, "marker") as client:
        client.publish("plant/end", LAST_PAYLOAD, 1, retain=True)
    wait_until(lambda: any(LAST_PAYLOAD.encode() in segment.read_bytes()
                           for segment in (broker.directory / "archive").glob("*.tqlog")),
               "the archive", broker.text)
    broker.kill()


def write_sample(broker, target):
    ctl = ctl_of(broker)
    configure(broker)
    sample.leave_messages(broker, sample.HALVES[0])
    sample.leave_additions(broker, sample.HALVES[0])
    broker.stop()  # Writes the tables.
    broker.start()
    backup = broker.directory / "backup.tar"
    ctl.text("backup", "create", str(backup), "--store-only")
    (target / "backup.tar.gz").write_bytes(gzip.compress(backup.read_bytes(), mtime=0))
    sample.leave_messages(broker, sample.HALVES[1])
    sample.leave_additions(broker, sample.HALVES[1])
    (target / "export.jsonl").write_text(ctl.text("export"))
    crash(broker)
    with tarfile.open(target / "data.tar.gz", "w:gz") as tar:
        for name in ("data", "archive"):
            tar.add(broker.directory / name, name,
                    filter=lambda member: None if LEFT_OUT.fullmatch(member.name) else member)
    for name in ("passwd", "acl"):
        shutil.copyfile(broker.directory / name, target / name)

    settings = re.findall(r"^#([a-z].* =.*\n)", run_daemon("--print-config-sample").stdout, re.M)
    (target / "tandemq.conf").write_text("".join(settings))
    (broker.directory / "audit.log").unlink()  # The list must not depend on the steps above.
    broker.start()
    (target / "interfaces.txt").write_text("\n".join(sorted(interfaces(broker))) + "\n")


def main():
    if sys.argv[1:] != [INSIDE]:
        if sys.argv[1:]:
            sys.exit(__doc__)
        os.execvp("unshare", ["unshare", "--map-root-user", "--uts", "--mount", sys.executable,
                              __file__, INSIDE])
    release = re.search(r"\d+\.\d+", run_daemon("--version").stdout)[0]
    target = ROOT / f"tests/data/release-{release}"
    if target.exists():
        sys.exit(f"{target} exists. The sample of a published release must not change.")
    socket.sethostname("sample")
    subprocess.run(["mount", "-t", "tmpfs", "tmpfs", WORK], check=True)
    tempfile.tempdir = WORK
    broker = sample.SampleBroker()
    try:
        result = pathlib.Path(tempfile.mkdtemp())
        write_sample(broker, result)
        shutil.copytree(result, target)
        target.chmod(0o755)
    finally:
        broker.remove()
    print(f"wrote {target}")


if __name__ == "__main__":
    main()
