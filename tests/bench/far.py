"""A line between two hosts of tests/e2e/support/netns.py on which each packet takes its time. A program hands the
packets over between two TUN devices: not every kernel has netem."""

import collections
import fcntl
import os
import select
import struct
import subprocess
import sys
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
