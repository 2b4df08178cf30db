"""The backup as a tar file: what other tools make of it, and what is refused in it."""

import hashlib
import http.server
import io
import json
import random
import socketserver
import subprocess
import tarfile
import threading
import time

import pytest

from support.ctl import Ctl, ctl_of
from support.wait import wait_until


@pytest.fixture
def saved(daemon, tmp_path):
    """A broker with a retained message, and its backup."""
    broker = daemon()
    ctl_of(broker).text("publish", "hall", "kept in the backup", "--retain", "--qos=1")
    ctl_of(broker).text("backup", "create", str(tmp_path / "backup.tar"), "--store-only")
    return broker, tmp_path / "backup.tar"


def test_tar_and_sha256sum_read_a_backup_and_no_copy_stays(saved, tmp_path):
    broker, backup = saved
    assert backup.stat().st_mode & 0o777 == 0o600
    assert [path.name for path in tmp_path.iterdir()] == ["backup.tar"]
    wait_until(lambda: not any((broker.directory / "data/backup.tmp").iterdir()), "the copy to go")
    subprocess.run("tar -xf backup.tar && sha256sum --quiet --check SHA256SUMS", shell=True,
                   cwd=tmp_path, check=True)
    assert ctl_of(broker).record("store", "verify", f"--data-dir={tmp_path}")["messages"] == 1
    restored = ctl_of(broker).record("backup", "restore", str(tmp_path),
                                     f"--data-dir={tmp_path}/new")
    assert restored["messages"] == 1


def test_a_standby_makes_a_backup(pair, tmp_path):
    both = pair()
    with both.connected() as client:
        client.publish("hall", b"1", 1, 1, retain=True)
    both.await_equal()
    [standby] = [node for node in both.nodes if not node.leads()]
    ctl = ctl_of(standby)
    assert ctl.record("backup", "create", str(tmp_path / "b.tar"))["node"] == "b"
    restored = ctl.record("backup", "restore", str(tmp_path / "b.tar"), f"--data-dir={tmp_path}/new")
    assert restored["messages"] == 1


def test_a_short_or_changed_backup_is_not_restored(saved, tmp_path):
    broker, backup = saved
    whole = backup.read_bytes()
    for content, error in ((whole[:len(whole) // 2], "ends too early"), (b"", "ends too early"),
                           (whole.replace(b"kept in", b"lost in"), "checksum of 'store/"),
                           (b"x" * 1000, "tar header")):
        backup.write_bytes(content)
        assert error in ctl_of(broker).refused("backup", "restore", str(backup),
                                               f"--data-dir={tmp_path}/new")
        assert not any((tmp_path / "new").iterdir())


def with_entry(backup, name, kind):
    """Returns the backup with one more entry, and with checksums that match."""
    output = io.BytesIO()
    with tarfile.open(backup) as old, tarfile.open(fileobj=output, mode="w",
                                                   format=tarfile.USTAR_FORMAT) as new:
        added = tarfile.TarInfo(name)
        added.type, added.linkname = kind, "/etc"
        new.addfile(added)
        for entry in old:
            content = old.extractfile(entry).read()
            if entry.name == "SHA256SUMS":
                content += f"{hashlib.sha256().hexdigest()}  {name}\n".encode()
            entry.size = len(content)
            new.addfile(entry, io.BytesIO(content))
    return output.getvalue()


def test_a_hostile_entry_is_refused(saved, tmp_path):
    broker, backup = saved
    hostile = tmp_path / "hostile.tar"
    restore = ("backup", "restore", str(hostile), f"--data-dir={tmp_path}/new")
    cases = [(name, tarfile.REGTYPE, "is not allowed") for name in (
        f"{tmp_path}/planted", "../../planted", "store/../../../planted", "store/..", "store/a/b",
        "etc/cron.d/planted", "etc/tandemq/../planted", "etc/tandemq.old/planted", "etc/tandemq")]
    cases += [("etc/tandemq/link", kind, "neither a regular file")
              for kind in (tarfile.SYMTYPE, tarfile.LNKTYPE, tarfile.CHRTYPE, tarfile.FIFOTYPE)]
    for name, kind, error in (*cases, ("store/CURRENT", tarfile.REGTYPE, "occurs twice")):
        hostile.write_bytes(with_entry(backup, name, kind))
        assert error in ctl_of(broker).refused(*restore), name
        assert {path.name for path in tmp_path.rglob("*")} == {"backup.tar", "hostile.tar", "new"}
    hostile.write_bytes(with_entry(backup, "etc/tandemq/harmless", tarfile.REGTYPE))
    assert ctl_of(broker).record(*restore)["messages"] == 1


def test_a_backup_of_many_rows_keeps_arbitrary_bytes(daemon, tmp_path):
    broker = daemon()
    with broker.connected() as client:
        for number in range(12):
            payload = b'\n{"done":true}\n\r\n0\r\n\r\n' + random.Random(number).randbytes(60_000)
            client.publish(f"hall/{number}", payload, 1, 1, retain=True)
    ctl = ctl_of(broker)
    ctl.text("backup", "create", f"{tmp_path}/b.tar", "--store-only")
    restored = ctl.record("backup", "restore", f"{tmp_path}/b.tar", f"--data-dir={tmp_path}/new")
    assert restored["messages"] == 12


DATA = b'{"binary":4}\nfour'


def body_of(rows):
    return b"".join(row if isinstance(row, bytes) else json.dumps(row).encode() + b"\n" for row in rows)


def backup_from(response, directory, file):
    """Runs `backup create` against a broker that sends this response, and returns the process."""
    class Broker(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            self.rfile.read(int(self.headers["Content-Length"]))
            self.wfile.write(response)

    with socketserver.UnixStreamServer(str(directory / "socket"), Broker) as server:
        threading.Thread(target=server.handle_request, daemon=True).start()
        done = Ctl(directory / "socket").run("backup", "create", "--store-only", file)
    (directory / "socket").unlink()
    return done


@pytest.mark.parametrize("rows, error", [
    ([{"name": "etc/tandemq/keepalived.conf", "size": 4}, DATA, {"done": True}], "not allowed"),
    ([{"name": "store/../../planted", "size": 4}, DATA, {"done": True}], "not allowed"),
    ([{"name": "store/CURRENT", "size": 3}, DATA, {"done": True}], "longer than announced"),
    ([{"name": "store/CURRENT", "size": 5}, DATA, {"done": True}], "shorter than announced"),
    ([{"name": "store/CURRENT", "size": 8}, DATA, {"error": "a bad disk"}], "a bad disk"),
    ([{"name": "store/CURRENT", "size": 4}, {"data": "Zm91cg=="}], "older than tandemqctl"),
    ([{"name": "store/CURRENT", "size": 99}, {"binary": 99}, {"done": True}], "not sent the whole"),
    ([{"name": "store/CURRENT", "size": 4}, DATA] * 2 + [{"done": True}], "occurs twice"),
    ([{"name": "store/CURRENT", "size": 4}, DATA, {"done": True}], "backup.json cannot be parsed"),
    ([{"name": "store/CURRENT", "size": 4}, DATA], "not sent the whole store")])
@pytest.mark.once
def test_a_hostile_broker_gets_nothing_into_a_backup(tmp_path, rows, error):
    body = body_of(rows)
    response = b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%b" % (len(body), body)
    done = backup_from(response, tmp_path, f"{tmp_path}/b.tar")
    assert (done.returncode, done.stdout) == (1, b"") and error in done.stderr.decode()
    assert not any(tmp_path.iterdir())


@pytest.mark.once
def test_a_truncated_transfer_never_looks_complete(tmp_path):
    body = body_of([{"name": "store/CURRENT", "size": 8}, DATA, DATA, {"done": True}])
    whole = b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n%x\r\n%b\r\n0\r\n\r\n" % (len(body), body)
    done = backup_from(whole, tmp_path, "-")
    assert done.returncode == 0 and b"fourfour" in done.stdout and b"SHA256SUMS" in done.stdout
    for size in range(len(whole) - 1, whole.index(body), -3):
        done = backup_from(whole[:size], tmp_path, "-")
        assert done.returncode == 1 and b"SHA256SUMS" not in done.stdout, size


def test_a_missed_night_is_a_problem_on_either_node(pair):
    for node in pair().nodes:
        def findings():
            return [row["finding"] for row in node.ask_rows("problems") or ()
                    if row.get("kind") == "no_backup" and not row["resolved"]]

        def last_backup(hours):
            (node.directory / "status").write_text(f"{int(time.time() - hours * 3600) * 1000}\n")
            (node.directory / "status").rename(node.directory / "data/backup.status")

        last_backup(hours=28)
        assert any("has not run since" in finding
                   for finding in wait_until(findings, "the problem"))
        last_backup(hours=26)
        wait_until(lambda: not findings(), "the end of the problem", node.text)
