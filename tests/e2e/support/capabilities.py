"""Finds out by trying what this machine permits. Root in a container may lack what an ordinary user
has elsewhere, so the user id says nothing."""

import functools
import subprocess

import pytest

# Each has a name and a shell command that tries it.
NETWORK_NAMESPACES = ("network namespaces", "ip netns add tandemq-probe-$$ && "
                      "ip netns delete tandemq-probe-$$ && unshare --net ip link add type veth")
MOUNTS = ("mount namespaces", "unshare --mount mount -t tmpfs tmpfs /tmp")
CGROUP_MOUNTS = ("mount namespaces and a mounted cgroup hierarchy",
                 "findmnt -t cgroup,cgroup2 && " + MOUNTS[1])
OVERLAYS = ("overlay mounts",
            "unshare --mount mount -t overlay -o lowerdir=/usr/share:/etc overlay /etc")
USER_MOUNTS = ("user and mount namespaces",
               "unshare --map-root-user --mount mount -t tmpfs tmpfs /tmp")
LOOP_MOUNTS = ("loop devices, mkfs.ext4 and fsfreeze",
               "losetup --find && mkfs.ext4 -V && fsfreeze -V && " + MOUNTS[1])
OTHER_USER = ("the right to run as another user",
              "setpriv --reuid=65534 --regid=65534 --clear-groups true")
# The exceptions: here the product itself asks for the user id.
ROOT_BESIDE_BROKER = ("root, with the rights to run as another user and to mount",
                      f"test $(id -u) = 0 && {OTHER_USER[1]} && {MOUNTS[1]}")
STORING_DOCTOR = ("root, because only then does doctor submit its warnings", "test $(id -u) = 0")
IPV6 = ("the address ::1", "grep -q '^0*1 ' /proc/net/if_inet6")
PING = ("the right to ping", """/usr/bin/python3 -c 'from socket import *
try: socket(AF_INET, SOCK_DGRAM, IPPROTO_ICMP)
except OSError: socket(AF_INET, SOCK_RAW, IPPROTO_ICMP)' 2> /dev/null""")


@functools.cache
def missing(capability):
    """Returns why this process cannot use `capability`, or an empty string if it can."""
    name, probe = capability
    done = subprocess.run(["sh", "-c", probe], capture_output=True, text=True, check=False)
    return "" if done.returncode == 0 else f"needs {name}: {' '.join(done.stderr.split())}"


def require(capability):
    """Skips the test with the reason if `capability` is missing."""
    if reason := missing(capability):
        pytest.skip(reason)
