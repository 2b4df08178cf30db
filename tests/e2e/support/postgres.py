"""A PostgreSQL of Debian that a test starts for itself, and the sink that writes to it."""

import os
import pathlib
import shutil
import signal
import subprocess
import tempfile

from support.paths import DAEMON
from support.ports import free_port
from support.wait import wait_until

PROGRAMS = max(pathlib.Path("/usr/lib/postgresql").glob("*/bin"),
               key=lambda folder: int(folder.parent.name))
SINK = str(pathlib.Path(DAEMON).with_name("tandemq-sink-postgresql"))
PATIENCE_S = 60
PASSWORD = "right"


def children_of(pid):
    found = []
    for stat in pathlib.Path("/proc").glob("[0-9]*/stat"):
        try:
            fields = stat.read_text().rpartition(")")[2].split()
        except (FileNotFoundError, ProcessLookupError):
            continue  # It has ended.
        if int(fields[1]) == pid:
            found.append(int(stat.parent.name))
    return found


# A disk in memory, which only the server sees; it goes with the server. Needs root.
SMALL_DISK = """
mount -t tmpfs -o size="$1",uid="$(id -u postgres)" tmpfs "$2" && shift 2
exec setpriv --reuid=postgres --regid=postgres --clear-groups "$@"
"""


class Postgres:
    """`boss` needs no password, `sink` does. `small` is the size of a disk of its own at
    `small_disk`, such as 10M."""

    def __init__(self, small=None):
        self.small = small
        # The server refuses to run as root.
        self.user = {"user": "postgres", "group": "postgres"} if os.getuid() == 0 else {}
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="tandemq-pg-"))
        self.folder.chmod(0o755)
        self.data, self.log, self.port = self.folder / "data", self.folder / "log", free_port()
        self.data.mkdir(0o700)
        self.small_disk = self.folder / "small"
        self.small_disk.mkdir()
        if self.user:
            shutil.chown(self.data, **self.user)
        subprocess.run([PROGRAMS / "initdb", "-D", self.data, "-U", "boss", "-A", "trust",
                        "--no-sync", "-E", "UTF8", "--locale=C"], check=True, cwd="/",
                       stdout=subprocess.DEVNULL, **self.user)
        rules = self.data / "pg_hba.conf"
        rules.write_text("host all boss 127.0.0.1/32 trust\n"
                         "host all all 127.0.0.1/32 scram-sha-256\n")
        self.start()
        self.sql(f"CREATE ROLE sink LOGIN PASSWORD '{PASSWORD}'", "postgres")
        self.sql("CREATE DATABASE plant OWNER sink", "postgres")

    def start(self):
        command = [PROGRAMS / "postgres", "-D", self.data, "-p", str(self.port), "-h", "127.0.0.1",
                   "-k", ""]
        user = self.user
        if self.small:
            command = ["unshare", "--mount", "sh", "-euc", SMALL_DISK, "sh", self.small,
                       self.small_disk, *command]
            user = {}
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=log, cwd="/", **user)
        wait_until(lambda: self.try_sql("SELECT 1", "postgres").returncode == 0, "PostgreSQL", self.text)

    def kill(self):
        """With all its processes: a new server does not start beside old ones."""
        backends = children_of(self.process.pid)
        for pid in (self.process.pid, *backends):
            try:
                os.kill(pid, signal.SIGKILL)
            except ProcessLookupError:
                pass  # It has ended by itself.
        self.process.wait()
        wait_until(lambda: not any(os.path.exists(f"/proc/{pid}") for pid in backends), "its end")

    def try_sql(self, text, database="plant"):
        return subprocess.run(["psql", "-XAtq", "-v", "ON_ERROR_STOP=1", "-h", "127.0.0.1", "-p",
                               str(self.port), "-U", "boss", database, "-c", text],
                              capture_output=True, text=True, timeout=PATIENCE_S)

    def sql(self, text, database="plant"):
        """The rows, as lists of texts."""
        done = self.try_sql(text, database)
        assert done.returncode == 0, f"{done.stderr}\n{self.text()}"
        return [line.split("|") for line in done.stdout.splitlines()]

    def count(self, condition="true"):
        """Of the rows; 0 without a table."""
        done = self.try_sql(f"SELECT count(*) FROM mqtt WHERE {condition}")
        return int(done.stdout) if done.returncode == 0 else 0

    def text(self):
        return self.log.read_text(errors="replace")[-4000:]

    def remove(self):
        if self.process.poll() is None:
            self.kill()
        shutil.rmtree(self.folder)


class Sink:
    """As it runs beside a broker; `lines` are further settings."""

    def __init__(self, folder, broker_port, postgres, *lines, password=PASSWORD):
        self.folder = folder
        folder.mkdir(exist_ok=True)
        self.log, self.password_file = folder / "sink.log", folder / "password"
        self.password_file.write_text(password + "\n")
        self.conf = folder / "sink.conf"
        self.conf.write_text("\n".join([
            f"broker = mqtt://127.0.0.1:{broker_port}",
            f"database = host=127.0.0.1 port={postgres.port} dbname=plant user=sink",
            f"database.password_file = {self.password_file}", *lines]) + "\n")
        self.start()

    def start(self):
        with self.log.open("ab") as log:
            self.process = subprocess.Popen([SINK, f"--config={self.conf}"], stdout=log, stderr=log)

    def kill(self):
        assert self.process.poll() is None, self.text()
        self.process.kill()
        self.process.wait()

    def stop(self):
        assert self.process.poll() is None, self.text()
        self.process.terminate()
        assert self.process.wait(PATIENCE_S) == 0, self.text()

    def says(self, text):
        return text in self.text()

    def await_text(self, text):
        wait_until(lambda: self.says(text), f"the sink to say {text!r}", self.text)

    def text(self):
        return self.log.read_text(errors="replace")[-8000:]
