"""A line between two hosts of tests/e2e/support/netns.py on which each packet takes its time. A program hands the
packets over between two TUN devices: not every kernel has netem."""

import collections
import fcntl
import os
import select
import struct
import subprocess
import sys
import threading
import time

ADDRESSES = ("198.18.0.1", "198.18.0.2")
TUNSETIFF = 0x400454CA
IFF_TUN, IFF_NO_PI = 1, 0x1000
PACKET_MAX = 65_536
AT_ONCE = 100  # Packets of one host, before the other one has its turn.


def open_device(network, host, own, other):
    with network.inside(host):
        device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
        fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", b"far", IFF_TUN | IFF_NO_PI))
    network.run(host, ["ip", "addr", "add", own, "peer", other, "dev", "far"])
    network.run(host, ["ip", "link", "set", "far", "txqueuelen", "10000", "up"])
    return device


def connect(network, hosts, round_trip_ms):
    """Until the network is closed. Each host reaches the other one at its address of ADDRESSES."""
    devices = [open_device(network, host, own, other)
               for host, own, other in zip(hosts, ADDRESSES, reversed(ADDRESSES))]
    network.processes.append(subprocess.Popen(
        [sys.executable, __file__, str(round_trip_ms), *map(str, devices)], pass_fds=devices))
    for device in devices:
        os.close(device)


class SlowLine:
    """A mobile line from the host "a" of `network` to PORT of the host "b". It begins down. It has
    the interface of Line in tests/e2e/support/bridge_contract.py."""

    RATE, ROUND_TRIP_MS, CUT_EVERY_S, PORT = "64kbit", 600, 30, 1883

    def __init__(self, network):
        self.network, self.cuts = network, 0
        self._closed = threading.Event()
        self._cutter = threading.Thread(target=self._cut_regularly, daemon=True)
        connect(network, "ab", self.ROUND_TRIP_MS)
        for host in "ab":
            network.run(host, ["tc", "qdisc", "add", "dev", "far", "root", "tbf", "rate", self.RATE,
                               "burst", "8k", "latency", "400ms"])
        self.down()

    def address(self, _port=None):
        return f"{ADDRESSES[1]}:{self.PORT}"

    def far_side(self):
        return self.network.inside("b")

    def up(self):
        self.network.ip("a", f"route replace {ADDRESSES[1]} dev far metric 0")

    def down(self):
        self.network.ip("a", f"route replace unreachable {ADDRESSES[1]} metric 0")
        self.cut()

    def cut(self):
        """Aborts the connections at both ends, so that each loses its socket buffers."""
        for host, other in zip("ab", reversed(ADDRESSES)):
            self.network.run(host, ["ss", "--kill", "--tcp", "dst", other])

    def hold(self, *_directions):
        """Nothing is needed: bytes are under way for seconds on this line."""

    def start_cuts(self):
        self._cutter.start()

    def _cut_regularly(self):
        while not self._closed.wait(self.CUT_EVERY_S):
            self.cut()
            self.cuts += 1

    def _table(self, name):
        with self.network.inside("a"), open(f"/proc/thread-self/net/{name}", "rb") as table:
            return [line.split() for line in table]

    def is_dialled(self):
        """Whether "a" has a connection over the line, or has begun to make one."""
        return any(row[2].endswith(b":%04X" % self.PORT) for row in self._table("tcp"))

    def bytes_passed(self):
        """Returns the bytes of all IP packets so far, in both directions."""
        row = next(row for row in self._table("dev") if row[0] == b"far:")
        return int(row[1]) + int(row[9])

    def close(self):
        self._closed.set()
        if self._cutter.is_alive():
            self._cutter.join()


def relay(delay_s, devices):
    others = dict(zip(devices, reversed(devices)))
    under_way = collections.deque()  # (when it arrives, where, packet)
    while True:
        left_s = max(under_way[0][0] - time.monotonic(), 0) if under_way else None
        for device in select.select(devices, [], [], left_s)[0]:
            arrives = time.monotonic() + delay_s
            try:
                for _ in range(AT_ONCE):
                    under_way.append((arrives, others[device], os.read(device, PACKET_MAX)))
            except BlockingIOError:
                pass
        while under_way and under_way[0][0] <= time.monotonic():
            _, device, packet = under_way.popleft()
            os.write(device, packet)


if __name__ == "__main__":
    relay(float(sys.argv[1]) / 2000, [int(device) for device in sys.argv[2:]])
