"""A proxy between the two nodes of a pair. It forwards their bytes, and injects faults on request.

A connection goes both ways, whoever dialled it, so what is done to bytes is said by the node that
they go to: `proxy.to["b"].stall()`. All of it works at once, on the connections that are there.
"""

import math
import socket
import threading
import time

CHUNK = 65536
BUFFER = 65536  # The socket buffer size: small, so that a stalled link holds little data.
RECORDED_MAX = 1 << 20
HANG_S = 60
CONNECT_S = 30


class Direction:
    """The bytes to one node."""

    def __init__(self):
        self.bytes_per_s = 0  # 0: no limit.
        self.delay_s = 0.0  # The delay of each chunk.
        self.passed = 0
        self._stall_at = math.inf  # The value of `passed` at which nothing more passes.
        self._flip_in = 0  # The byte of which a bit is to be flipped, from 1.
        self.flipped = None  # The link on which that was done.
        self._changed = threading.Condition()

    def stall(self, after_bytes=0):
        with self._changed:
            self._stall_at = self.passed + after_bytes
            self._changed.notify_all()

    def is_stalled(self):
        return self.passed >= self._stall_at

    def resume(self):
        self.stall(after_bytes=math.inf)

    def flip(self, byte):
        """One bit of the byte that comes after `byte` others."""
        with self._changed:
            self.flipped = None
            self._flip_in = byte + 1

    def wake(self):
        with self._changed:
            self._changed.notify_all()

    def chunk(self):
        return min(CHUNK, max(self.bytes_per_s // 50, 1)) if self.bytes_per_s else CHUNK

    def let_through(self, data, link):
        """Returns when the bytes may go on, as those that go on."""
        if self.bytes_per_s:
            time.sleep(len(data) / self.bytes_per_s)
        if self.delay_s:
            time.sleep(self.delay_s)
        with self._changed:
            self._changed.wait_for(lambda: self.passed < self._stall_at or link.over)
            data = self._harmed(data, link)
            self.passed += len(data)
        return data

    def _harmed(self, data, link):
        if not self._flip_in:
            return data
        if self._flip_in > len(data):
            self._flip_in -= len(data)
            return data
        harmed = bytearray(data)
        harmed[self._flip_in - 1] ^= 0x10
        self._flip_in = 0
        self.flipped = link
        return bytes(harmed)


class Link:
    """One connection: two sockets and a thread for each direction."""

    def __init__(self, dialler, acceptor, to_dialler, to_acceptor):
        """Each of the first two is (name, socket)."""
        self.ends = dict((dialler, acceptor))
        self.dialler = dialler[0]
        self.recorded = {name: b"" for name in self.ends}  # By receiver, from the beginning.
        self.drained = set()  # The receivers that have been given everything up to the end.
        self.over = False
        self._directions = (to_dialler, to_acceptor)
        self._running = 2
        self._lock = threading.Lock()
        for source, target, direction in ((dialler, acceptor, to_acceptor),
                                          (acceptor, dialler, to_dialler)):
            threading.Thread(target=self._pump, args=(source[1], target, direction),
                             daemon=True).start()

    def _pump(self, source, target, direction):
        name, sink = target
        try:
            # The rate may change during the wait, so choose the chunk's size afterwards.
            while source.recv(1, socket.MSG_PEEK):
                data = direction.let_through(source.recv(direction.chunk()), self)
                if self.over:
                    break
                self.recorded[name] += data[:RECORDED_MAX - len(self.recorded[name])]
                sink.sendall(data)
            sink.shutdown(socket.SHUT_WR)
            self.drained.add(name)
        except OSError:
            self.cut()
        self._leave()

    def _leave(self):
        with self._lock:
            self._running -= 1
            if self._running > 0:
                return
        self.over = True
        for end in self.ends.values():
            end.close()

    def cut(self):
        self.over = True
        for direction in self._directions:
            direction.wake()
        for end in self.ends.values():
            try:
                end.shutdown(socket.SHUT_RDWR)
            except OSError:
                pass  # The socket is closed already.


class PeerProxy:
    """Stands where each of the two nodes looks for the other."""

    def __init__(self):
        self.to = {"a": Direction(), "b": Direction()}
        self.refusing = False
        self.may_dial = {name: threading.Event() for name in "ab"}  # Clear: its calls hang.
        for event in self.may_dial.values():
            event.set()
        self.links = []
        self._listeners = []

    def between(self, ports):
        """The ports of a and b; returns those at which a reaches b, and b reaches a."""
        return [self._listen("a", "b", ports[1]), self._listen("b", "a", ports[0])]

    def _listen(self, dialler, acceptor, port):
        listener = socket.socket()
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, BUFFER)
        listener.bind(("127.0.0.1", 0))
        listener.listen()
        self._listeners.append(listener)
        threading.Thread(target=self._accept, args=(listener, dialler, acceptor, port),
                         daemon=True).start()
        return listener.getsockname()[1]

    def _accept(self, listener, dialler, acceptor, port):
        while True:
            try:
                caller = listener.accept()[0]
            except OSError:
                return  # The listener was closed.
            self.may_dial[dialler].wait(HANG_S)
            callee = None if self.refusing else self._reach(port)
            if callee is None:
                caller.close()
                continue
            self.links.append(Link((dialler, caller), (acceptor, callee), self.to[dialler],
                                   self.to[acceptor]))
            if self.refusing:
                self.cut()  # The proxy was told to refuse in the meantime.

    @staticmethod
    def _reach(port):
        callee = socket.socket()
        callee.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, BUFFER)
        callee.settimeout(CONNECT_S)
        try:
            callee.connect(("127.0.0.1", port))
        except OSError:
            callee.close()
            return None
        callee.settimeout(None)
        return callee

    def alive(self):
        return [link for link in self.links if not link.over]

    def cut(self):
        for link in self.alive():
            link.cut()

    def refuse(self):
        """Refuses new connections, and closes the existing ones."""
        self.refusing = True
        self.cut()

    def allow(self):
        self.refusing = False

    def close(self):
        self.refuse()
        for listener in self._listeners:
            listener.shutdown(socket.SHUT_RDWR)
            listener.close()
