"""Many clients that come back at once: after the primary of a pair was killed, and at a full broker.
Run by itself; TANDEMQD names another broker. The load shares the machine with both nodes."""

import argparse
import json
import os
import pathlib
import subprocess
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

# pylint: disable=wrong-import-position
from support import profile  # noqa: E402
from support.daemon import Daemon  # noqa: E402
from support.paths import ROOT  # noqa: E402
from support.pair import Pair, as_shipped  # noqa: E402

BENCH = ROOT / "build/release/tandemq_bench"


def load(port, pid, *options):
    done = subprocess.run([BENCH, "crowd", "--port", str(port), "--pid", str(pid), "--json", *options],
                          capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


def after_a_takeover(clients, rate, dead):
    with tempfile.TemporaryDirectory() as directory:
        nodes = Pair(pathlib.Path(directory), "--log.level=warn", policy="heartbeat",
                     timing=as_shipped)
        try:
            nodes.await_sync()
            return load(nodes.primary.port, nodes.process.pid, "--peer-port",
                        str(nodes.standby.port), "--connections", str(clients), "--rate", str(rate),
                        "--harmed", str(dead), "--qos", "1")
        finally:
            nodes.remove()


def at_a_full_broker(clients, rate, frozen):
    broker = Daemon([f"--limits.max_connections={clients}", "--log.level=warn"])
    try:
        return load(broker.port, broker.process.pid, "--connections", str(clients), "--rate",
                    str(rate),
                    "--harmed", str(frozen))
    finally:
        broker.remove()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("what", choices=["takeover", "full"])
    parser.add_argument("--clients", type=int)
    parser.add_argument("--rate", type=int, default=5000)
    parser.add_argument("--harmed", type=int)
    asked = parser.parse_args()
    profile.switch_off()
    before = os.getloadavg()[0]
    if asked.what == "takeover":
        stats = after_a_takeover(asked.clients or 19_000, asked.rate, asked.harmed or 500)
    else:
        stats = at_a_full_broker(asked.clients or 10_000, asked.rate, asked.harmed or 5_000)
    print(json.dumps({**stats, "load_before": before}, indent=1))


if __name__ == "__main__":
    main()
