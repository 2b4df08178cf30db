"""Samples the memory, files, threads and disk space of each daemon, and finds those that grow."""

import collections
import contextlib
import os
import pathlib
import statistics

from support.pairing import DATA

Usage = collections.namedtuple("Usage", "memory files tables threads disk")  # Sizes are in MB.
# Connections come and go, and the size of the WAL varies by two segments. Each flush adds a table
# file for each column family, and RocksDB compacts them after the fourth.
ALLOWANCE = Usage(memory=8, files=6, tables=40, threads=2, disk=10)
SAMPLES_MIN = 3  # For each of the two medians.
WARM_UP_S = 300  # A new primary is still filling its buffers.
MB = 1 << 20


class Trend(collections.namedtuple("Trend", "name early late")):
    """The median Usage of the earlier and of the later half of the samples."""

    def grown(self):
        return [field for field, early, late, allowance
                in zip(Usage._fields, self.early, self.late, ALLOWANCE) if late > early + allowance]


def _median(samples):
    return Usage(*map(statistics.median, zip(*samples)))


def _usage(machine, unit, pid):
    process = pathlib.Path(f"{machine.root()}/proc/{pid}")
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

    def __init__(self):
        self.samples = collections.defaultdict(list)  # By machine, unit and role.
        self.table = ["\t".join(("seconds", "process", "judged", *Usage._fields))]

    def add(self, name, usage, age_s=0, is_warm=True):
        self.table.append("\t".join((f"{age_s:.0f}", name, "yes" if is_warm else "no",
                                     *(f"{value:.1f}" for value in usage))))
        if is_warm:
            self.samples[name].append(usage)

    def sample(self, plant, age_s):
        roles = {**{node: "standby" for node in plant.nodes}, plant.primary(): "primary",
                 plant.follower: "follower", plant.remote: "remote site"}
        for machine, role in roles.items():
            is_warm = role != "primary" or plant.status(machine)["uptime_ms"] >= WARM_UP_S * 1000
            for unit in plant.units_of(machine):
                usage = _usage(machine, unit, *machine.unit("MainPID", of=unit))
                self.add(f"{machine.host}: {unit}, {role}", usage, age_s,
                         is_warm or unit != "tandemq")

    def findings(self, expects_primary):
        trends = self.trends()
        if expects_primary and not any(one.name.endswith("tandemq, primary") for one in trends):
            yield "no primary kept its role long enough for its resources to be judged"
        yield from (f"growth of {', '.join(one.grown())} in {one.name}"
                    for one in trends if one.grown())

    def trends(self):
        return [Trend(name, _median(samples[:len(samples) // 2]),
                      _median(samples[len(samples) // 2:]))
                for name, samples in sorted(self.samples.items())
                if len(samples) >= 2 * SAMPLES_MIN]
