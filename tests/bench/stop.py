#!/usr/bin/python3
"""Measures how long a broker waits for clients that do not close their sockets: after their
DISCONNECT, and after SIGTERM. Both should take a second or two."""

import contextlib
import pathlib
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

# pylint: disable=wrong-import-position
from support import wire  # noqa: E402
from support.daemon import Daemon  # noqa: E402
from support.wait import wait_until  # noqa: E402


def measure(threads):
    one = Daemon([f"--threads.net={threads}"])
    try:
        with one.connected() as leaves, one.connected(), one.client():
            began = time.monotonic()
            leaves.disconnect()
            with contextlib.suppress(ConnectionError):
                wait_until(lambda: leaves.send(wire.pingreq()), "a write to fail")
            closed = time.monotonic()
            one.stop()
            print(f"threads.net={threads}: closed {closed - began:.1f} s after DISCONNECT, "
                  f"stopped {time.monotonic() - closed:.1f} s after SIGTERM")
    finally:
        one.remove()


if __name__ == "__main__":
    for count in (0, 2):
        measure(count)
