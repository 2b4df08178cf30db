"""How long a fleet of slow TLS devices takes to connect, to tandemq and to Debian's Mosquitto.

Fails if a device stays out, or if tandemq's median time exceeds its budget.
"""

import argparse
import contextlib
import pathlib
import statistics
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

# pylint: disable=wrong-import-position
from support.daemon import Daemon  # noqa: E402
from support.other_brokers import OpenMosquitto  # noqa: E402
from support.slow_devices import SlowDevices  # noqa: E402
from support.tls_client import Door, context  # noqa: E402

DELAY_S, LIMIT_S = 2.5, 75
RATIO_MAX = 1.5


def start_tandemq(stack, _, listener):
    stack.callback(Daemon([listener.option()]).remove)


def start_mosquitto(stack, directory, listener):
    stack.callback(OpenMosquitto(directory, f"listener {listener.port} 127.0.0.1",
                                 f"certfile {listener.server.cert}",
                                 f"keyfile {listener.server.key}").close)


def measure(start, count):
    with contextlib.ExitStack() as stack:
        directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="bench-")))
        listener = Door(directory)
        devices = SlowDevices(listener.port, context(listener.authority), DELAY_S)
        start(stack, directory, listener)
        connected, seconds = devices.connect(count, LIMIT_S)
    print(f"{start.__name__.removeprefix('start_')}: {connected} connected in {seconds:.1f} s, "
          f"{devices.attempts} attempts", flush=True)
    if connected < count:
        sys.exit("Some devices stayed out.")
    return seconds


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--devices", type=int, default=2_000)
    parser.add_argument("--rounds", type=int, default=5)
    options = parser.parse_args()
    rounds = [[measure(start, options.devices) for start in (start_tandemq, start_mosquitto)]
              for _ in range(options.rounds)]
    ours, theirs = map(statistics.median, zip(*rounds))
    print(f"medians: {ours:.1f} s and {theirs:.1f} s, ratio {ours / theirs:.2f}")
    return int(ours > RATIO_MAX * theirs)


if __name__ == "__main__":
    sys.exit(main())
