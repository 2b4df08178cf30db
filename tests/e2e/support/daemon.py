"""Runs the real daemon, on a free port and with a directory of its own."""

import contextlib
import pathlib
import shutil
import signal
import subprocess
import tempfile

from support import wire
from support.admin_socket import call, is_open
from support.client import TIMEOUT_S, Client
from support.paths import DAEMON
from support.ports import free_port, is_listening
from support.profile import strict_options
from support.wait import wait_until

STOP_TIMEOUT_S = 30
ALARMS = ("broken invariant", "ENSURE", "Sanitizer", "runtime error:", "terminate called")
RUN_TIMEOUT_S = 30
# Without a data.dir, tandemqd would check the configuration and the data of an installed broker.
CHECK_CONFIG = ("--check-config", "--data.dir=/nonexistent")


class Daemon:
    def __init__(self, options, wrapper=lambda directory: []):
        """`wrapper` gives the words of a command that runs the daemon."""
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="tandemq-e2e-"))
        self.wrapper = wrapper(self.directory)
        self.port = free_port()
        self.options = options
        self.login = None  # The clients' credentials, or None for anonymous clients.
        self.process = None
        self.log = self.directory / "stderr.log"
        try:
            self.begin()
        except BaseException:
            self.remove()
            raise

    def begin(self):
        self.start()

    def launch(self):
        """Starts the process and waits for nothing."""
        strict, self.login = strict_options(self.directory, self.options)
        command = [
            *self.wrapper, DAEMON, f"--data.dir={self.directory / 'data'}",
            f"--listener=mqtt://127.0.0.1:{self.port}",
            f"--admin.socket={self.directory / 'admin.sock'}", *strict, *self.options
        ]
        if not any(option.startswith("--admin.http") for option in self.options):
            command.append("--admin.http=")  # Two of them would want one port.
        if not any(option.startswith(("--node.id", "--config")) for option in self.options):
            command.append("--node.id=a")
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log,
                                            stderr=log)

    def start(self):
        self.launch()
        self.await_port()

    def await_port(self):
        def listens():
            self.check()
            # The admin socket opens a moment after the listeners.
            return is_open(self.directory / "admin.sock") and is_listening(self.port)

        wait_until(listens, "the daemon to listen", self.text)
        # The core thread responds only when all listeners are open and its term is on the disk.
        wait_until(lambda: self.ask("status"), "the daemon to serve", self.text)

    def ask(self, command, **arguments):
        """The response to a command, by the admin socket; None if there is none or an error."""
        rows = self.ask_rows(command, **arguments)
        return rows[0] if rows else None

    def ask_rows(self, command, **arguments):
        """The same for a command that lists rows."""
        return call(self.directory / "admin.sock", command, arguments)

    def problem(self, kind):
        """Returns the subjects and findings of the open problems of this kind, or ""."""
        rows = wait_until(lambda: self.ask_rows("problems"), "the list of problems", self.text)
        return "\n".join(f"{row['subject']}: {row['finding']}" for row in rows
                         if row.get("kind") == kind and not row["resolved"])

    def stop(self):
        """Sends SIGTERM, and expects exit code 0 and no alarming log lines."""
        self.check()
        self.process.send_signal(signal.SIGTERM)
        self.process.send_signal(signal.SIGCONT)  # A failed test may have left it paused.
        code = self.process.wait(STOP_TIMEOUT_S)
        assert code == 0, f"exit code {code} after SIGTERM:\n{self.text()}"
        self.check_log()

    def kill(self):
        """Kills the process, as in a crash. Data already in the kernel is still written."""
        self.check()
        self.process.kill()
        self.process.wait()

    def restart(self):
        self.kill()
        self.start()

    def is_alive(self):
        return self.process.poll() is None

    def may_be_killed(self):
        return True

    def check(self):
        assert self.process.poll() is None, (
            f"the daemon died with {self.process.returncode}:\n{self.text()}")

    def check_log(self):
        text = self.text()
        assert not any(alarm in text for alarm in ALARMS), text

    def text(self):
        return self.log.read_text(errors="replace")[-20000:]

    def await_text(self, text):
        """Waits until the log says so: what it tells of is done before it is written."""
        wait_until(lambda: text in self.text(), f"{text!r} in the log", self.text)

    def remove(self):
        if self.process and self.process.poll() is None:
            self.process.kill()
            self.process.wait()
        shutil.rmtree(self.directory, ignore_errors=True)

    def client(self, version=wire.V5):
        return Client(self.port, version, login=self.login)

    def connected(self, version=wire.V5, client_id=None, **options):
        client = self.client(version)
        client.connect(client_id, **options)
        return client


def on_disk_of(size, directory):
    """Returns the wrapper that gives a daemon an empty disk of `size` bytes."""
    mount = f'mkdir -p "$0" && mount -t tmpfs -o size={size} tmpfs "$0" && exec "$@"'
    return ["unshare", "--map-root-user", "--mount", "sh", "-c", mount, str(directory / "data")]


def stop_and_remove(started):
    """Ends what a fixture has started. All of it is removed even if a stop fails."""
    try:
        for deployment in started:
            deployment.stop()
    finally:
        for deployment in started:
            deployment.remove()


@contextlib.contextmanager
def frozen(broker):
    """Stops the daemon inside the `with` block, so that all input reaches it at once afterwards."""
    def is_stopped(thread):
        return (thread / "stat").read_text().rpartition(") ")[2].startswith("T")

    threads = pathlib.Path(f"/proc/{broker.process.pid}/task")
    broker.process.send_signal(signal.SIGSTOP)
    try:
        wait_until(lambda: all(map(is_stopped, threads.iterdir())), "all threads to stop")
        yield
    finally:
        broker.process.send_signal(signal.SIGCONT)


def run_daemon(*words):
    return subprocess.run([DAEMON, *map(str, words)], capture_output=True, text=True,
                          timeout=RUN_TIMEOUT_S)


def hang_up(broker, words):
    """Sends SIGHUP, and waits for the result in the log."""
    said = broker.text().count(words)
    broker.process.send_signal(signal.SIGHUP)
    wait_until(lambda: broker.text().count(words) > said)


def refusal(tmp_path, *options):
    command = [DAEMON, f"--data.dir={tmp_path / 'other'}", f"--admin.socket={tmp_path / 'a.sock'}",
               "--admin.http=", *options]
    done = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT_S)
    assert done.returncode != 0
    return done.stderr
