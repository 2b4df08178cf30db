"""Ports for what a test starts, ends and starts again, as tests/unit/free_port.hpp gives them."""

import itertools
import os
import pathlib
import random
import socket

FIRST = 10000


def _ours():
    """The ports of this pytest-xdist worker. They lie below the kernel's ephemeral ports: while a
    daemon is down, a client that tries to reach it could otherwise get that very port and connect
    to itself. The cycle begins at a random port, because another run may use the same range."""
    limits = pathlib.Path("/proc/sys/net/ipv4/ip_local_port_range").read_text().split()
    worker = int(os.environ.get("PYTEST_XDIST_WORKER", "gw0").removeprefix("gw"))
    workers = int(os.environ.get("PYTEST_XDIST_WORKER_COUNT", "1"))
    size = max((int(limits[0]) - FIRST) // workers, 500)
    ports = range(FIRST + worker * size, FIRST + (worker + 1) * size)
    return itertools.islice(itertools.cycle(ports), random.randrange(size), None)


_ports = _ours()


def _is_free(port, kind):
    with socket.socket(socket.AF_INET, kind) as probe:
        try:
            probe.bind(("127.0.0.1", port))
        except OSError:
            return False
    return True


def free_port():
    """A port that is free now, for TCP and UDP, and that was not given before."""
    return next(port for port in _ports
                if _is_free(port, socket.SOCK_STREAM) and _is_free(port, socket.SOCK_DGRAM))


def is_listening(port):
    """Whether a connection to this port of 127.0.0.1 is accepted."""
    with socket.socket() as probe:
        probe.settimeout(1)
        return probe.connect_ex(("127.0.0.1", port)) == 0
