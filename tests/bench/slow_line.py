"""How fast a backlog crosses a mobile line, through our bridge and through Mosquitto's.

The line has 64 kbit/s, a round trip of 600 ms and a cut every 30 s. Each bridge and direction has a
line and a Mosquitto hub of its own, and all run at the same time. The clock and the cuts start when
a bridge first dials after the outage. Needs root. Fails if a message is lost or a budget is missed.
"""

import argparse
import concurrent.futures
import contextlib
import pathlib
import sys
import tempfile
import time
from typing import NamedTuple

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

# pylint: disable=wrong-import-position
import far  # noqa: E402
from support import profile  # noqa: E402
from support.bridged import End  # noqa: E402
from support.daemon import Daemon  # noqa: E402
from support.netns import Network  # noqa: E402
from support.other_brokers import OpenMosquitto  # noqa: E402
from support.wait import wait_until  # noqa: E402

PAYLOAD_BYTES = 1_000
RATE_MIN, BYTES_MAX = 0.8, 1.15  # Ours, relative to Mosquitto's.
TIMEOUT_S_PER_MESSAGE = 0.5  # Four times what the line needs.
UNLIMITED = "max_queued_messages 0"
LINES = ("out/# out 1", "in/# in 1")


class Result(NamedTuple):
    arrived: int
    repeated: int
    seconds: float
    wire_bytes: int
    cuts: int


def start_tandemq(stack, directory, address):
    file = directory / "bridges.conf"
    file.write_text("\n".join(["[west]", f"address = mqtt://{address}",
                               *(f"topic = {line}" for line in LINES)]) + "\n")
    edge = Daemon([f"--bridge.file={file}"])
    stack.callback(edge.remove)
    return edge


def start_mosquitto(stack, directory, address):
    """Mosquitto's default pause of 5 to 30 s after each cut would make the comparison too easy. The
    setting needs two numbers: see findings/mosquitto_restart_timeout.sh."""
    edge = OpenMosquitto(directory, UNLIMITED, "connection west", f"address {address}",
                         "restart_timeout 1 1", *(f"topic {line}" for line in LINES))
    stack.callback(edge.close)
    return edge


def set_up(stack, start_edge, direction):
    """Returns a line that works, the publisher and the subscriber."""
    directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="bench-")))
    (directory / "hub").mkdir()
    network = stack.enter_context(contextlib.closing(Network()))
    line = stack.enter_context(contextlib.closing(far.SlowLine(network)))
    line.up()
    with line.far_side():
        hub = OpenMosquitto(directory / "hub", UNLIMITED,
                            f"listener {line.PORT} {far.ADDRESSES[1]}")
        stack.callback(hub.close)
        there = stack.enter_context(contextlib.closing(End("hub", hub.port, "out/#")))
    with network.inside("a"):
        edge = start_edge(stack, directory, line.address())
        here = stack.enter_context(contextlib.closing(End("edge", edge.port, "in/#")))
    return (line, here, there) if direction == "out" else (line, there, here)


def drain(line, publisher, subscriber, direction, count):
    def has_crossed():
        publisher.publish(f"{direction}/probe", b"", 1)
        time.sleep(1)
        return subscriber.seen

    def copies():
        return [subscriber.seen[message] for message in messages]

    wait_until(has_crossed, "the bridge to carry a message")
    line.down()
    messages = [(f"{direction}/sensor", b"%0*d" % (PAYLOAD_BYTES, n)) for n in range(count)]
    for message in messages:
        publisher.publish(*message, 1)
    publisher.settle()
    before = line.bytes_passed()
    line.up()
    wait_until(line.is_dialled, "the bridge to dial")
    began = time.monotonic()
    line.start_cuts()
    while not all(copies()) and time.monotonic() - began < 30 + count * TIMEOUT_S_PER_MESSAGE:
        time.sleep(0.2)
    arrived = sum(map(bool, copies()))
    return Result(arrived, sum(copies()) - arrived, time.monotonic() - began,
                  line.bytes_passed() - before, line.cuts)


def report(direction, ours, theirs, count):
    """Prints the results of one direction, and returns whether they are within the budgets."""
    for name, result in (("tandemq", ours), ("Mosquitto", theirs)):
        print(f"{direction:3} {name:9} {result.arrived} of {count} in {result.seconds:.1f} s, "
              f"{result.repeated} repeated, {result.wire_bytes:,} bytes on the wire, "
              f"{result.cuts} cuts")
    if min(ours.arrived, theirs.arrived) < count:
        print(f"{direction:3} FAILED: messages are missing")
        return False
    rate, size = theirs.seconds / ours.seconds, ours.wire_bytes / theirs.wire_bytes
    passed = rate >= RATE_MIN and size <= BYTES_MAX
    print(f"{direction:3} {'ok' if passed else 'FAILED'}: {rate:.0%} of Mosquitto's rate (at least "
          f"{RATE_MIN:.0%}), {size:.0%} of its bytes (at most {BYTES_MAX:.0%})")
    return passed


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--messages", type=int, default=500, help="the backlog; 500 take 100 s")
    count = parser.parse_args().messages
    profile.switch_off()
    with contextlib.ExitStack() as stack, concurrent.futures.ThreadPoolExecutor(4) as pool:
        runs = {direction: [pool.submit(drain, *set_up(stack, start, direction), direction, count)
                            for start in (start_tandemq, start_mosquitto)]
                for direction in ("out", "in")}
        passed = [report(direction, ours.result(), theirs.result(), count)
                  for direction, (ours, theirs) in runs.items()]
    return 0 if all(passed) else 1


if __name__ == "__main__":
    sys.exit(main())
