"""How long a fleet of slow TLS devices takes to connect, to tandemq and to a new Mosquitto.

With --failover, the devices are connected to a pair, and tandemq's time begins when its primary is
killed. Fails if a device stays out, if a device's will is published, or if tandemq's median time
exceeds its budget. Only tandemq checks the password.
"""

import argparse
import contextlib
import pathlib
import statistics
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

# pylint: disable=wrong-import-position
from support import profile, wire  # noqa: E402
from support.daemon import Daemon  # noqa: E402
from support.mosquitto import Mosquitto  # noqa: E402
from support.pair import Pair, as_shipped  # noqa: E402
from support.paths import TOOLS  # noqa: E402
from support.ports import free_port  # noqa: E402
from support.sessions import leave_subscribed, resume  # noqa: E402
from support.slow_devices import SlowDevices  # noqa: E402
from support.tls_client import TlsListener  # noqa: E402

DELAY_S, LIMIT_S = 2.5, 75
RATIO_MAX = 1.5


class Round:
    """One measurement. Each run_ method returns the seconds until all devices were connected."""

    def __init__(self, stack, options):
        self.stack, self.options = stack, options
        self.directory = pathlib.Path(
            stack.enter_context(tempfile.TemporaryDirectory(prefix="bench-")))
        self.listener = TlsListener(self.directory)
        self.devices = stack.enter_context(SlowDevices(self.listener.authority, DELAY_S))

    def connect(self, title, port, began):
        connected = self.devices.connect(port, self.options.devices, LIMIT_S)
        seconds = time.monotonic() - began
        print(f"{title}: {connected} connected in {seconds:.1f} s, "
              f"{self.devices.attempts} attempts", flush=True)
        if connected < self.options.devices:
            sys.exit("Some devices stayed out.")
        return seconds

    def run_mosquitto(self):
        server = self.listener.server
        self.stack.callback(Mosquitto(
            self.directory, "allow_anonymous true", f"listener {self.listener.port} 127.0.0.1",
            f"certfile {server.cert}", f"keyfile {server.key}",
            command=[self.options.mosquitto]).kill)
        return self.connect("mosquitto", self.listener.port, time.monotonic())

    def run_single(self):
        self.stack.callback(Daemon([self.listener.option()]).remove)
        return self.connect("tandemq", self.listener.port, time.monotonic())

    def run_failover(self):
        ports = {"a": free_port(), "b": free_port()}
        pair = Pair(self.directory, policy="heartbeat", timing=as_shipped,
                    own=lambda name: [self.listener.option(ports[name])])
        self.stack.callback(pair.remove)
        pair.await_sync()
        leave_subscribed(pair, wire.V311, "dashboard", "status/#", qos=1)
        self.connect("tandemq, before", ports[pair.primary.name], time.monotonic())
        # This client does not return, so its will shows when mqtt.will_grace_s has passed.
        with pair.connected(client_id="lost", will=wire.Will("status/lost", qos=1)):
            pair.await_equal()
            began = time.monotonic()
            pair.primary.kill()
        seconds = self.connect("tandemq, after the kill", ports[pair.standby.name], began)
        with resume(pair.await_takeover(), wire.V311, "dashboard") as dashboard:
            dashboard.socket.settimeout(LIMIT_S)
            dashboard.take(topic="status/lost")
            dashboard.expect_silence()
        return seconds


def measure(run, options):
    with contextlib.ExitStack() as stack:
        return run(Round(stack, options))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--failover", action="store_true")
    parser.add_argument("--devices", type=int, help="default: 2000, or 5000 with --failover")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--mosquitto", default=TOOLS / "mosquitto", help="default: Debian's")
    options = parser.parse_args()
    options.devices = options.devices or (5_000 if options.failover else 2_000)
    profile.threads = "shipped"
    runs = (Round.run_failover if options.failover else Round.run_single, Round.run_mosquitto)
    rounds = [[measure(run, options) for run in runs] for _ in range(options.rounds)]
    ours, theirs = map(statistics.median, zip(*rounds))
    print(f"medians: {ours:.1f} s and {theirs:.1f} s, ratio {ours / theirs:.2f}")
    return int(ours > RATIO_MAX * theirs)


if __name__ == "__main__":
    sys.exit(main())
