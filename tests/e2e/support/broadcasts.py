"""Many offline sessions with the same subscription."""

import json
import subprocess

from support.paths import CTL
from support.wire import LOGIN

TOPIC = "fleet/all"
NEVER_EXPIRES = 0xFFFFFFFF


def device(number):
    return f"device-{number}"


def write_sessions(path, names, user, qos):
    """Writes a file for `tandemqctl import`, with sessions that subscribe to TOPIC."""
    with path.open("w", encoding="ascii") as file:
        print(json.dumps({"type": "header", "format": 1}), file=file)
        for name in names:
            for line in ({"type": "session", "user": user, "expiry_s": NEVER_EXPIRES},
                         {"type": "subscription", "filter": TOPIC, "qos": qos}):
                print(json.dumps({**line, "client": name}), file=file)


def import_sessions(node, count, qos):
    """Gives the broker `count` sessions that subscribe to TOPIC."""
    path = node.directory / "fleet.jsonl"
    write_sessions(path, map(device, range(count)), LOGIN[0], qos)
    subprocess.run([CTL, f"--socket={node.directory / 'admin.sock'}", "import", path], check=True,
                   capture_output=True, timeout=600)
