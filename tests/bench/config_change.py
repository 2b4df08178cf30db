#!/usr/bin/python3
"""Measures a change of one password among 100,000 users and rules: how long the command takes, and
how long it holds the core thread of each node. Then it compares the takeover of such a pair with
that of a pair with one user. The exit code is 1 if more than a quarter of the changes make a step of
2 ms, or if the takeover is slower by more than half."""

import pathlib
import statistics
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

# pylint: disable=wrong-import-position
from support import monitoring  # noqa: E402
from support.ctl import ctl_of  # noqa: E402
from support.logins import lets_in, scram_line  # noqa: E402
from support.pair import Pair  # noqa: E402
from support.ports import free_port  # noqa: E402

USERS, CHANGES, TAKEOVERS = 100_000, 20, 7
LONG_STEPS = "tandemq_core_long_step_seconds"


def start(directory, users):
    entry = scram_line("", "password")

    def options(name):
        (directory / f"{name}.passwd").write_text("".join(f"u{i}{entry}" for i in range(users)))
        (directory / f"{name}.acl").write_text(
            "".join(f"user u{i}\ntopic readwrite devices/{i}/#\n" for i in range(users)))
        return (f"--auth.password_file={directory}/{name}.passwd",
                f"--auth.acl_file={directory}/{name}.acl", f"--admin.http=127.0.0.1:{free_port()}")

    directory.mkdir()
    pair = Pair(directory, own=options)
    pair.await_equal()
    return pair


def long_steps(node):
    families = monitoring.metrics(node)
    return [monitoring.value(families, LONG_STEPS, suffix) for suffix in ("_count", "_sum")]


def change_passwords(pair):
    """Returns the largest number of long steps of a node."""
    before = [long_steps(node) for node in pair.nodes]
    times = []
    for number in range(CHANGES):
        began = time.monotonic()
        ctl_of(pair.primary).text("passwd", "set", f"u{number * 4_999 + 1}", "--kind=scram",
                                  input=b"new")
        times.append(time.monotonic() - began)
    print(f"passwd set among {USERS:,} users: median {statistics.median(times):.2f} s")
    counts = []
    for node, (count, seconds) in zip(pair.nodes, before):
        count_now, seconds_now = long_steps(node)
        counts.append(count_now - count)
        print(f"  {node.name}: {counts[-1]:.0f} steps of 2 ms or more in {CHANGES} changes, "
              f"{(seconds_now - seconds) * 1000:.1f} ms in all")
    return max(counts)


def takeover_ms(pair):
    """From `promote` to the first login. A takeover by itself would also count the time in which
    the kernel frees the memory of the killed process."""
    pair.await_sync()
    killed, standby = pair.primary, pair.standby
    ctl_of(standby).text("config", "diff")  # Waits for the work that the last round has left.
    killed.kill()
    pair.until(lambda: standby.status()["peer"]["role"] != "primary", "the end of the link")
    began = time.monotonic()
    assert standby.ask("promote") and lets_in(standby, "u0", "password")
    took_ms = (time.monotonic() - began) * 1000
    pair.call_primary(standby)
    killed.launch()
    return took_ms


def main():
    pairs = []
    with tempfile.TemporaryDirectory() as top:
        try:
            for users in (USERS, 1):
                pairs.append(start(pathlib.Path(top) / str(users), users))
            steps = change_passwords(pairs[0])
            rounds = [[takeover_ms(pair) for pair in pairs] for _ in range(TAKEOVERS)]
        finally:
            for pair in pairs:
                pair.remove()
    many, single = map(statistics.median, zip(*rounds))
    print(f"takeover: median {many:.1f} ms with {USERS:,} users, {single:.1f} ms with one "
          f"({many / single:.2f} times)")
    return steps > CHANGES / 4 or many > 1.5 * single


if __name__ == "__main__":
    sys.exit(main())
