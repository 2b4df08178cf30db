"""Many offline sessions with the same subscription."""

import json
import subprocess

from support.paths import CTL
from support.wire import LOGIN

TOPIC = "fleet/all"
NEVER_EXPIRES = 0xFFFFFFFF


def device(number):
    return f"device-{number}"


def import_sessions(node, count, qos):
    """Gives the broker `count` sessions that subscribe to TOPIC."""
    path = node.directory / "fleet.jsonl"
    with path.open("w", encoding="ascii") as file:
        print(json.dumps({"type": "header", "format": 1}), file=file)
        for name in map(device, range(count)):
            for line in ({"type": "session", "user": LOGIN[0], "expiry_s": NEVER_EXPIRES},
                         {"type": "subscription", "filter": TOPIC, "qos": qos}):
                print(json.dumps({**line, "client": name}), file=file)
    subprocess.run([CTL, f"--socket={node.directory / 'admin.sock'}", "import", path], check=True,
                   capture_output=True, timeout=600)
