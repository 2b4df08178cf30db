"""A TCP proxy in front of a broker. It buffers without limit, and can cut the line at a packet."""

import contextlib
import queue
import socket
import threading
import time


def packets_from(source):
    """Yields whole MQTT packets until the connection ends."""
    with contextlib.suppress(OSError), source.makefile("rb") as stream:
        while len(head := stream.read(2)) == 2:
            while head[-1] & 0x80 and (more := stream.read(1)):
                head += more
            yield head + stream.read(sum((byte & 0x7F) << 7 * n for n, byte in enumerate(head[1:])))


class Gateway:
    """`cuts_at(packet, to_broker)` returns whether the line is cut in place of that packet."""

    def __init__(self, broker_port, cuts_at=lambda *_: False, bytes_per_s=0):
        self.cuts_at, self._bytes_per_s = cuts_at, bytes_per_s
        self._listener = socket.create_server(("127.0.0.1", 0))
        self._sockets = [self._listener]
        self.port = self._listener.getsockname()[1]
        threading.Thread(target=self._accept, args=(broker_port,), daemon=True).start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for end in self._sockets:
            with contextlib.suppress(OSError), end:
                end.shutdown(socket.SHUT_RDWR)

    def _accept(self, broker_port):
        with contextlib.suppress(OSError):
            while True:
                client = self._listener.accept()[0]
                broker = socket.create_connection(("127.0.0.1", broker_port))
                self._sockets += [client, broker]
                for ends in ((client, broker, True), (broker, client, False)):
                    ends[0].setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                    threading.Thread(target=self._read, args=ends, daemon=True).start()

    def _read(self, source, target, to_broker):
        buffer = queue.SimpleQueue()
        threading.Thread(target=self._write, args=(buffer, target), daemon=True).start()
        for packet in packets_from(source):
            if self.cuts_at(packet, to_broker):
                break
            buffer.put(packet)
        buffer.put(None)

    def _write(self, buffer, target):
        with contextlib.suppress(OSError):
            while packet := buffer.get():
                for piece in (packet[at:at + 4096] for at in range(0, len(packet), 4096)):
                    if self._bytes_per_s:
                        time.sleep(len(piece) / self._bytes_per_s)
                    target.sendall(piece)
            target.shutdown(socket.SHUT_RDWR)
