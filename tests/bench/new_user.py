"""The CPU time of a change on a pair with 100,000 users, over that on a pair with 1,000.

The time is that of both daemons, and of the pulls that tandemq-pull.service would run, until both
nodes have the last version in effect and in their files. Fails if a ratio exceeds its budget.
"""

import argparse
import concurrent.futures
import contextlib
import itertools
import os
import pathlib
import statistics
import subprocess
import sys
import tempfile
import threading
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

# pylint: disable=wrong-import-position
from cpu import cpu_s  # noqa: E402
from support import profile  # noqa: E402
from support.ctl import ctl_of  # noqa: E402
from support.pair import Pair, as_shipped  # noqa: E402
from support.paths import CTL  # noqa: E402

FEW, MANY = 1_000, 100_000
RATIO_MAX = 5
PULL_DELAY_S = 0.2  # As in tandemq-pull.service.


class Site:
    """A pair whose users are only in the log, as by default, or also in a file on each node, as
    after `pair create`."""

    def __init__(self, stack, users, has_files):
        top = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="bench-")))
        self.files = {name: top / f"{name}.passwd" for name in "ab" if has_files}
        for path in self.files.values():
            path.touch()
        self.pair = Pair(top, timing=as_shipped, own=lambda name: [
            f"--auth.password_file={self.files.get(name, '')}"])
        stack.callback(self.pair.remove)
        self.pair.await_equal()
        self.users, self.numbers, self.pulls_s = users, itertools.count(1), []
        self.pulling = {node: threading.Lock() for node in self.pair.nodes}
        self.ends = threading.Event()
        pool = stack.enter_context(concurrent.futures.ThreadPoolExecutor())
        for node in self.pair.nodes:
            stack.callback(pool.submit(self.serve_pulls, node).result)
        stack.callback(self.ends.set)
        self.ctl("passwd", "generate", input="\n".join(f"u{i}" for i in range(users)).encode())
        self.settle()

    def ctl(self, *words, **options):
        return ctl_of(self.pair.primary).text(*words, **options)

    def serve_pulls(self, node):
        request = node.directory / "config-outdated"
        while not self.ends.wait(0.02):
            if not request.exists():
                continue
            with self.pulling[node]:
                time.sleep(PULL_DELAY_S)
                request.unlink()
                pull = subprocess.Popen([CTL, f"--socket={node.directory / 'admin.sock'}", "config",
                                         "pull", "--keep-edits"], stdout=subprocess.DEVNULL)
                _, status, usage = os.wait4(pull.pid, 0)
                pull.returncode = status
                assert status == 0
                self.pulls_s.append(usage.ru_utime + usage.ru_stime)

    def settle(self):
        """Waits for all deferred work, without asking the daemons anything but the last change."""
        user = f"last-{next(self.numbers)}"
        self.ctl("passwd", "generate", user)
        self.pair.until(lambda: self.pair.standby.says(f"added {user}"), "the standby's build")
        self.pair.until(lambda: all(f"{user}:".encode() in path.read_bytes()[-200:]
                                    for path in self.files.values()), "the files")
        for lock in self.pulling.values():
            with lock:
                pass

    def cpu_s(self):
        return sum(cpu_s(node.process.pid) for node in self.pair.nodes) + sum(self.pulls_s)

    def measure_ms(self, change, count):
        before = self.cpu_s()
        for _ in range(count - 1):
            self.ctl(*change(next(self.numbers), self.users))
        self.settle()
        return (self.cpu_s() - before) / count * 1000


def add_user(number, _):
    return "passwd", "generate", f"new-{number}"


def change_password(number, users):
    return "passwd", "generate", "--replace", f"u{number * 7919 % users}"


def delete_user(number, users):
    return "passwd", "delete", f"u{number * 7919 % users}"


def change_setting(number, _):
    return "config", "set", "limits.max_sessions", str(1_000_000 + number)


def compare(title, sites, change, count, rounds):
    times = [[site.measure_ms(change, count) for site in sites] for _ in range(rounds)]
    few, many = map(statistics.median, zip(*times))
    ratios = [ours / base for base, ours in times]
    print(f"{title}: {few:.1f} ms and {many:.1f} ms, ratio {statistics.median(ratios):.1f} "
          f"({', '.join(f'{ratio:.1f}' for ratio in ratios)})", flush=True)
    return statistics.median(ratios)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--series", type=int, default=50, help="users added to a file in a round")
    options = parser.parse_args()
    profile.switch_off()
    print(f"CPU time of a change with {FEW:,} and {MANY:,} users; medians of {options.rounds}")
    with contextlib.ExitStack() as stack:
        sites = [Site(stack, users, False) for users in (FEW, MANY)]
        ratios = [compare("default settings, add one user", sites, add_user, 1, options.rounds)]
        for change in (add_user, change_password, delete_user, change_setting):
            title = f"default settings, {change.__name__.replace('_', ' ')}, series of 10"
            ratios.append(compare(title, sites, change, 10, options.rounds))
    with contextlib.ExitStack() as stack:
        sites = [Site(stack, users, True) for users in (FEW, MANY)]
        # A lone change rewrites both files, so its cost has to follow their size.
        compare("password files, add one user (no budget)", sites, add_user, 1, options.rounds)
        ratios.append(compare(f"password files, add user, series of {options.series}", sites,
                              add_user, options.series, options.rounds))
    return int(max(ratios) > RATIO_MAX)


if __name__ == "__main__":
    sys.exit(main())
