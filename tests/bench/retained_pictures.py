"""How many of 40 retained pictures of 300 KB reach a new mosquitto_sub at QoS 0.

The line has 100 Mbit/s. Needs root. Fails if a picture is missing, or if `problems` names the
subscriber. TANDEMQD names another build.
"""

import argparse
import contextlib
import pathlib
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

# pylint: disable=wrong-import-position
from support import profile  # noqa: E402
from support.daemon import Daemon  # noqa: E402
from support.netns import MQTT_PORT, Network, address  # noqa: E402

PICTURES, PICTURE_BYTES = 40, 300_000
LIMIT_S = 5  # The line needs one second.
PROBLEM_DELAY_S = 2  # The broker looks for problems once a second.
HOST = address("clients", "a")


def measure():
    """Prints the result of one round, and returns whether it is good."""
    with contextlib.ExitStack() as stack:
        network = stack.enter_context(contextlib.closing(Network()))
        network.run("a", ["tc", "qdisc", "add", "dev", "clients", "root", "tbf", "rate", "100mbit",
                          "burst", "128k", "latency", "50ms"])
        with network.inside("a"):
            broker = Daemon([f"--listener=mqtt://{HOST}:{MQTT_PORT}",
                             "--auth.anonymous=true"])
            stack.callback(broker.remove)
            with broker.connected() as camera:
                for number in range(PICTURES):
                    camera.publish(f"cameras/{number}", bytes(PICTURE_BYTES), retain=True)
                camera.publish("done", qos=1)
        began = time.monotonic()
        viewer = network.popen("client", ["mosquitto_sub", "-h", HOST, "-i", "viewer", "-t",
                                          "cameras/#", "-F", "%t %l", "-C", str(PICTURES), "-W",
                                          str(LIMIT_S)], stdout=subprocess.PIPE, text=True)
        lines = set(viewer.communicate()[0].splitlines())
        seconds = time.monotonic() - began
        time.sleep(PROBLEM_DELAY_S)
        problems = [f"{row['kind']}: {row['finding']}" for row in broker.ask_rows("problems")
                    if row.get("subject") == "viewer"]
    received = sum(f"cameras/{number} {PICTURE_BYTES}" in lines for number in range(PICTURES))
    print(f"{received} of {PICTURES} pictures after {seconds:.1f} s; problems of the subscriber: "
          f"{'; '.join(problems) or 'none'}", flush=True)
    return received == PICTURES and not problems


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=5)
    rounds = parser.parse_args().rounds
    profile.switch_off()
    results = [measure() for _ in range(rounds)]
    return int(not all(results))


if __name__ == "__main__":
    sys.exit(main())
