#!/usr/bin/python3
"""Measures how long a broker waits for clients that do not close their sockets: after their
DISCONNECT, and after SIGTERM. The exit code is 1 if either takes longer than WAIT_MAX_S."""

import contextlib
import pathlib
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

# pylint: disable=wrong-import-position
from support import wire  # noqa: E402
from support.daemon import Daemon  # noqa: E402
from support.wait import wait_until  # noqa: E402

WAIT_MAX_S = 2.5


def measure(threads):
    broker = Daemon([f"--threads.net={threads}"])
    try:
        with broker.connected() as leaves, broker.connected(), broker.client():
            began = time.monotonic()
            leaves.disconnect()
            with contextlib.suppress(ConnectionError):
                wait_until(lambda: leaves.send(wire.pingreq()), "a write to fail")
            closed = time.monotonic()
            broker.stop()
            close_s, stop_s = closed - began, time.monotonic() - closed
            print(f"threads.net={threads}: closed {close_s:.1f} s after DISCONNECT, "
                  f"stopped {stop_s:.1f} s after SIGTERM")
            return max(close_s, stop_s)
    finally:
        broker.remove()


if __name__ == "__main__":
    sys.exit(max(measure(0), measure(2)) > WAIT_MAX_S)
