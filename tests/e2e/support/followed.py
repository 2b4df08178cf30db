"""A pair, and a follower at another site: three daemons."""

import contextlib
import queue
import socket
import subprocess
import threading
import time

from support.client import Client
from support.pair import Node, Pair, long_timeouts
from support.paths import CTL
from support.ports import free_port
from support.wait import wait_until


class LongLine:
    """Passes connections on to `port`, each byte `delay_s` later, in both directions."""

    def __init__(self, port, delay_s):
        self.callee, self.delay_s = port, delay_s
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.port = self._listener.getsockname()[1]
        threading.Thread(target=self._accept, daemon=True).start()

    def _accept(self):
        while True:
            try:
                caller = self._listener.accept()[0]
            except OSError:
                return  # The listener was closed.
            try:
                callee = socket.create_connection(("127.0.0.1", self.callee))
            except OSError:
                caller.close()
                continue
            for source, target in ((caller, callee), (callee, caller)):
                on_its_way = queue.Queue()
                for work in (self._read, self._write):
                    threading.Thread(target=work, args=(source, target, on_its_way),
                                     daemon=True).start()

    def _read(self, source, _, on_its_way):
        data = b"?"
        while data:
            try:
                data = source.recv(1 << 16)
            except OSError:
                data = b""
            on_its_way.put((time.monotonic() + self.delay_s, data))

    def _write(self, source, target, on_its_way):
        with contextlib.suppress(OSError):
            while True:
                due, data = on_its_way.get()
                time.sleep(max(due - time.monotonic(), 0))
                if not data:
                    break
                target.sendall(data)
        for end in (source, target):
            with contextlib.suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)

    def close(self):
        with contextlib.suppress(OSError):
            self._listener.shutdown(socket.SHUT_RDWR)
        self._listener.close()


class Sites:
    def __init__(self, directory, *options, delay_s=0, far=(), **how):
        """`delay_s` is how long a byte needs from one site to the other; `far` are options of the
        follower alone."""
        self.follower_ports = {name: free_port() for name in ("a", "b", "far")}
        self.lines = {}
        self.pair = Pair(directory, *options, own=lambda name: (self.listener(name),), **how)
        self.options = (*options, *far)
        if delay_s:
            self.lines = {name: LongLine(self.follower_ports[name], delay_s) for name in "ab"}
        self.key = directory / "follower.key"
        self.key.touch(mode=0o600)
        self.key.write_bytes(
            subprocess.check_output([CTL, "pair", "key", "follower", self.pair.secret]))
        self.far = self.follower("far", "a", "b")

    def listener(self, name):
        return f"--follower.listen=127.0.0.1:{self.follower_ports[name]}"

    def follower(self, name, *followed):
        """A former node of the pair has the secret, any other follower only the key."""
        proof = (f"--follower.key_file={self.key}" if name == "far"
                 else f"--replication.secret_file={self.pair.secret}")
        ports = [self.lines[node].port if node in self.lines else self.follower_ports[node]
                 for node in followed]
        return Node(name, (*(f"--follower.of=127.0.0.1:{port}" for port in ports),
                           proof, self.listener(name), *long_timeouts(self.options), *self.options))

    def report(self):
        """Returns the primary's status of the follower, or None if it has not connected yet."""
        status = self.pair.primary.ask("status")
        return next(iter(status["followers"]), None) if status else None

    def fresh_report(self):
        """Returns a report that covers all that is committed now. Reports are made periodically."""
        committed = self.pair.primary.status()["replication"]["committed"]

        def fresh():
            report = self.report()
            return report and report["lsn"] + report["lag_records"] >= committed and report

        return self.until(fresh, "a new report on the follower")

    def follows(self):
        """Waits until the follower is connected and knows that it may be promoted."""
        seen, status = self.report(), self.far.ask("status")  # No answer while it starts anew.
        return bool(seen and status) and seen["connected"] and status["peer"]["in_sync"]

    def until(self, condition, what):
        return wait_until(condition, what,
                          lambda: f"{self.pair.text()}\n--- far\n{self.far.text()[-4000:]}")

    def await_follower(self):
        self.until(self.follows, "the follower")

    def await_equal(self):
        """Waits until the follower has everything that is committed."""
        self.until(lambda: self.follows() and not self.fresh_report()["lag_records"],
                   "an equal follower")

    def lose_site(self):
        """Ends both nodes at once, without warning."""
        for node in self.pair.nodes:
            node.kill()

    def close(self):
        for node in (*self.pair.nodes, self.far):
            if not node.is_away:
                node.stop()

    def __enter__(self):
        return self

    def __exit__(self, kind, *_):
        try:
            if kind is None:
                self.close()
        finally:
            for line in self.lines.values():
                line.close()
            self.far.remove()
            self.pair.remove()


def numbers_for(queue, broker, last):
    """Returns the message numbers, up to `last`, that `broker` holds for the offline session."""
    numbers = set()
    with Client(broker.port) as client:
        ack = client.connect(queue.name, clean=False,
                             props={"session_expiry": 3600, "receive_max": 1000})
        assert ack.session_present, "the session is lost"
        while last not in numbers:
            numbers.add(int(client.take(topic=queue.topic).payload.split(b":", 1)[0]))
    return numbers
