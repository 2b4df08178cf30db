#!/usr/bin/python3
"""Measures the scrub of a store of MB megabytes (default: 50) that is in the page cache: the bytes
that the process reads from the disk, and its CPU time. The scrub runs faster than by default, and
the CPU time is scaled to 10 GB a day. The exit code is 1 if the scrub reads less than 90 % of the
store from the disk, or needs 1 % of a core. $TMPDIR must be on a disk. Usage: scrub.py [MB]"""

import os
import pathlib
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

# pylint: disable=wrong-import-position
from support.daemon import Daemon  # noqa: E402
from support.wait import wait_until  # noqa: E402

MB = 1 << 20
DAY_S = 86_400
DEFAULT_BYTES_PER_DAY = 10 << 30
BYTES_PER_S = 10 * MB


def usage(pid):
    """Returns the bytes read from the disk, and the CPU seconds of all threads."""
    proc = pathlib.Path(f"/proc/{pid}")
    io = dict(line.split(": ") for line in (proc / "io").read_text().splitlines())
    user, system = (proc / "stat").read_text().rpartition(") ")[2].split()[11:13]
    return int(io["read_bytes"]), (int(user) + int(system)) / os.sysconf("SC_CLK_TCK")


def fill(broker, size):
    with broker.connected(client_id="away", clean=False, props={"session_expiry": 3600}) as away:
        away.subscribe(("t", 1))
        away.disconnect()
    with broker.connected() as sender:
        for _ in range(size // 2 // 4_000):  # Each message is in the log and in the tables.
            sender.publish("t", os.urandom(4_000), 1)
    wait_until(lambda: (info := broker.ask("store info"))["tables_at"] == info["last_lsn"],
               "tables")


def main():
    broker = Daemon(["--store.sync=never", "--store.scrub_bytes_per_day=0"])
    try:
        fill(broker, int(sys.argv[1] if len(sys.argv) > 1 else 50) * MB)
        broker.stop()
        broker.options = [f"--store.scrub_bytes_per_day={BYTES_PER_S * DAY_S}"]
        broker.start()
        files = [*broker.directory.glob("data/store/*.sst"),
                 *broker.directory.glob("data/store/records-*")]
        size = sum(len(path.read_bytes()) for path in files)  # Now they are in the page cache.
        read_before, cpu_before = usage(broker.process.pid)
        began = time.monotonic()
        wait_until(lambda: time.sleep(0.25) or "scrubbed_ms_ago" in broker.ask("status"), "a scrub",
                   timeout_s=60 + 2 * size / BYTES_PER_S)
        took_s = time.monotonic() - began
        read, cpu = usage(broker.process.pid)
        broker.stop()
    finally:
        broker.remove()
    read, cpu = read - read_before, cpu - cpu_before
    share = cpu / size * DEFAULT_BYTES_PER_DAY / DAY_S
    print(f"store: {size / MB:.0f} MB; read from the disk: {read / MB:.0f} MB in {took_s:.1f} s; "
          f"CPU: {cpu:.2f} s, or {share:.3%} of a core at 10 GB a day")
    return 0 if read >= 0.9 * size and share < 0.01 else 1


if __name__ == "__main__":
    sys.exit(main())
