"""Samples the memory, files, threads and disk space of each daemon, and finds those that grow."""

import collections
import contextlib
import math
import os
import pathlib
import statistics
import time

from support.pairing import DATA

Usage = collections.namedtuple("Usage", "memory files tables threads disk")  # Sizes are in MB.
# Connections come and go, and the size of the WAL varies by two segments. Each flush adds a table
# file for each column family, and RocksDB compacts them after the fourth.
ALLOWANCE = Usage(memory=8, files=6, tables=40, threads=2, disk=10)
# With the default sizes, a broker is still filling its write buffers and its WAL after an hour, and
# the WAL can exceed its retention by three segments of 64 MB.
FILLING_ALLOWANCE = ALLOWANCE._replace(memory=64, disk=ALLOWANCE.disk + 3 * 64)
SAMPLES_MIN = 3  # For each of the two medians.
WARM_UP_S = 300  # A broker that is new in its role is still filling its buffers.
LASTING_ROLES = ("primary", "follower")  # The schedule lets them run long enough to be judged.
MB = 1 << 20


class Trend(collections.namedtuple("Trend", "name early late allowance")):
    """The median Usage of the earlier and of the later half of the samples."""

    def grown(self):
        return [field for field, early, late, allowance
                in zip(Usage._fields, self.early, self.late, self.allowance)
                if late > early + allowance]


def _median(samples):
    return Usage(*map(statistics.median, zip(*samples)))


def _age_s(process):
    ticks = int((process / "stat").read_text().rpartition(")")[2].split()[19])  # starttime
    return time.clock_gettime(time.CLOCK_BOOTTIME) - ticks / os.sysconf("SC_CLK_TCK")


def _usage(machine, unit, process):
    status = dict(line.split(":", 1) for line in (process / "status").read_text().splitlines())
    # The store of the last repair is left out: it appears once, and each repair replaces it.
    disk_kb = (machine.call("du", "-sk", f"--exclude={DATA}/quarantine/refilled", DATA)
               .stdout.split()[0] if unit == "tandemq" else 0)
    files = []
    for descriptor in (process / "fd").iterdir():
        with contextlib.suppress(FileNotFoundError):
            files.append(os.readlink(descriptor))
    tables = sum(name.endswith(".sst") for name in files)
    return Usage(int(status["RssAnon"].split()[0]) * 1024 / MB, len(files) - tables, tables,
                 int(status["Threads"]), int(disk_kb) * 1024 / MB)


class Resources:
    """Holds the samples of the second half. A primary is compared only with itself as a primary."""

    def __init__(self, has_small_store=True):
        self.broker_allowance = ALLOWANCE if has_small_store else FILLING_ALLOWANCE
        self.samples = collections.defaultdict(list)  # By machine, unit and role.
        self.table = ["\t".join(("seconds", "process", "judged", *Usage._fields))]

    def add(self, name, usage, age_s=0, is_warm=True):
        self.table.append("\t".join((f"{age_s:.0f}", name, "yes" if is_warm else "no",
                                     *(f"{value:.1f}" for value in usage))))
        if is_warm:
            self.samples[name].append(usage)

    def sample(self, plant, age_s):
        primary = plant.primary()
        roles = {**{node: "standby" for node in plant.nodes}, primary: "primary",
                 plant.follower: "follower", plant.remote: "remote site"}
        # A node that steps down executes itself again, which does not reset the age of its process.
        term_s = primary.status()["uptime_ms"] / 1000
        for machine, role in roles.items():
            for unit in plant.units_of(machine):
                [pid] = machine.unit("MainPID", of=unit)
                process = pathlib.Path(f"{machine.root()}/proc/{pid}")
                in_role_s = min(_age_s(process), term_s if machine in plant.nodes else math.inf)
                self.add(f"{machine.host}: {unit}, {role}", _usage(machine, unit, process), age_s,
                         unit != "tandemq" or in_role_s >= WARM_UP_S)

    def findings(self, is_full_run):
        trends = self.trends()
        for role in LASTING_ROLES if is_full_run else ():
            if not any(trend.name.endswith(f"tandemq, {role}") for trend in trends):
                yield f"no {role} kept its role long enough for its resources to be judged"
        yield from (f"growth of {', '.join(trend.grown())} in {trend.name}"
                    for trend in trends if trend.grown())

    def trends(self):
        return [Trend(name, _median(samples[:len(samples) // 2]),
                      _median(samples[len(samples) // 2:]),
                      self.broker_allowance if ": tandemq," in name else ALLOWANCE)
                for name, samples in sorted(self.samples.items())
                if len(samples) >= 2 * SAMPLES_MIN]
