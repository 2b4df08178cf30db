"""Runs a plant on booted machines under a fault each minute, and judges every message. Needs root.
docs/internals/soak.md describes the faults and the criteria."""

import argparse
import contextlib
import json
import os
import pathlib
import random
import signal
import sys
import tempfile
import time
import traceback

from soak import report, truth
from soak.chores import Chores
from soak.faults import KINDS, NODE, PRIMARY, SPLIT, WITNESS_KINDS, Faults, schedule
from soak.ledger import Ledger
from soak.load import AT_PAIR, BRIDGED, USERS, Load
from soak.on_call import QUIET_S, OnCall
from soak.plant import FAST_SCRUB, FOLLOWER, OFFICE, PACKAGES, SMALL_STORE, Failure, Plant
from soak.resources import SAMPLES_MIN, WARM_UP_S, Resources
from support.alert_servers import Webhook
from support.packages import built_package
from support.paths import ROOT

FAULTS_PER_SHIFT = 3
AFTERMATH_S = 2  # The duration of traffic after a repair, which has to arrive too.
STOP_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)


class Soak:
    def __init__(self, plant, seed, has_small_store):
        self.plant, self.ledger = plant, plant.ledger
        self.seed, self.rng = seed, random.Random(seed)
        self.load = Load(plant, seed)
        self.chores = Chores(plant, self.load, self.rng)
        self.hook = plant.stack.enter_context(contextlib.closing(Webhook(OFFICE)))
        self.on_call = OnCall(plant, self.hook)
        self.faults = Faults(plant, self.load, self.chores, self.on_call, self.rng)
        self.resources = Resources(has_small_store)
        self.expects_trend = False  # Set if the last quarter was long enough to judge the primary.
        self.outcomes = []
        self.verdicts = []  # On the timeline; see truth.py.
        self.timeline = {}  # The evidence for the verdicts.
        self.began = time.monotonic()

    def age_s(self):
        return time.monotonic() - self.began

    def run(self, kinds, count, interval_s):
        first, third, last = schedule(kinds, count, self.rng)
        count = len(first) + len(third) + len(last)
        self.plant.ctl(self.plant.primary(), "config", "set", "alert.webhook", self.hook.url)
        self.load.start()
        loaded_at = time.time()
        for index, kind in enumerate(first + third + last):
            is_second_half = index >= len(first)
            self.faults.keeps_primary = index >= count - len(last)
            if index % FAULTS_PER_SHIFT == 0:
                self.load.change_shifts()
            self.plant.trim_disks()
            self.chores.do_routine()
            self.chores.admit_guest(self.rng.choice(self.plant.nodes))
            self.plant.pause(index * interval_s - self.age_s())
            self.plant.await_whole()
            if is_second_half:
                self.resources.sample(self.plant, self.age_s())
            self._play(kind, count, spares_a=is_second_half)
        self.plant.pause(count * interval_s - self.age_s())
        self.expects_trend = (len(last) - 2 * SAMPLES_MIN) * interval_s > WARM_UP_S
        self._settle()
        self._verify_timeline(loaded_at)
        self.on_call.begin("the loss of the site")
        self._lose_site()

    def _verify_timeline(self, since):
        rows = {(row["at"], row["kind"], row["code"], row["subject"], row["node"]): row
                for row in self.faults.saved_events + self.plant.events(0)}
        events = truth.events_since((rows[key] for key in sorted(rows)), since)
        delivered = {(alert.get("kind"), alert["subject"])
                     for post in self.hook.posts for alert in post["alerts"]}
        gaps = [gap for gap in self.load.gaps if gap[0] >= since]
        self.verdicts = (truth.verify_outages(events, gaps, self.faults.blackouts)
                         + truth.verify_warnings(events, delivered))
        self.timeline = {"events": events, "gaps": gaps, "alerts": self.hook.posts}

    def _node_with(self, role):
        primary = self.plant.primary()
        return primary if role == PRIMARY else self.plant.peer_of(primary)

    def _needs_switchover(self, kind):
        """Spares the processes of node a, so that a leak in them has time to show. For the same
        reason, a is the primary throughout the last quarter."""
        a = self.plant.nodes[0]
        if self.faults.keeps_primary:
            return self.plant.primary() is not a
        return kind.ends == NODE and self._node_with(kind.role) is a

    def _play(self, kind, count, spares_a):
        plant = self.plant
        self._settle()
        self.on_call.begin(f"fault {len(self.outcomes) + 1}, {kind.name}")
        if spares_a and self._needs_switchover(kind):
            self.faults.switch_over(None)
            plant.await_whole()
            self.load.await_delivery()
        node = self._node_with(kind.role)
        self.ledger.longest_gap_s = 0
        self.chores.revoke(self.rng.choice(plant.nodes))
        try:
            remark = kind.play(self.faults, node)
            repaired = time.monotonic()
            plant.pause(AFTERMATH_S)
            plant.await_whole()
            plant.await_services()
            mark = self.ledger.mark()
            plant.until(lambda: self.on_call.replay_if_asked() or self.load.missing(mark),
                        "all messages to arrive")
            outcome = report.Outcome(kind.name, self.ledger.longest_gap_s,
                                     time.monotonic() - repaired)
            self.on_call.check()
            self._check(mark, "the pair")
            self.load.check_retained(mark, "the remote site", self.load.remote, "office", BRIDGED)
            plant.compare_nodes()
        except Failure as failure:
            raise Failure(f"{kind.name}, node {node.host}: {failure}") from None
        self.outcomes.append(outcome)
        print(report.progress_line(self.age_s(), len(self.outcomes), count, outcome, node.host,
                                   remark))

    def _settle(self):
        """Ends the exceptions of the last fault, so that none is blamed on the next one. The
        subscriber that is offline has replayed messages in its queue too."""
        self.on_call.replay_if_asked()
        if self.on_call.has_replayed:
            self.load.await_delivery()
            self.load.change_shifts()
            self.load.await_delivery()
            self.plant.pause(QUIET_S)
        self.on_call.check()

    def _check(self, mark, place):
        self.chores.check_rights()
        self.load.check_retained(mark, place, self.load.pair, "auditor", AT_PAIR)

    def _lose_site(self):
        """Judges the follower: it must have the sessions, the queue of the subscriber that is
        offline, the retained values and the rights. It may lag, so the traffic ends first."""
        plant, load = self.plant, self.load
        load.publishes.clear()
        plant.pause(AFTERMATH_S)
        mark = load.await_delivery()
        plant.pause(AFTERMATH_S)
        lsn = plant.primary().status()["lsn"]
        plant.until(lambda: plant.follower.status().get("lsn", 0) < lsn, "the follower")
        for node in plant.nodes:
            node.power_off()
        plant.follower.run("tandemqctl", "promote", "--force")
        load.pair.host = FOLLOWER
        load.change_shifts()
        load.await_delivery()
        plant.until(lambda: [publisher.name for publisher in load.publishers
                             if publisher.site is load.pair and not publisher.is_at(FOLLOWER)],
                    "the devices to resume their sessions at the follower")
        self._check(mark, "the follower")

    def findings(self):
        self.on_call.note_anomalies()
        return [*self.ledger.violations, *(f"a crash: {line}" for line in self.plant.crashes()),
                *(line for is_true, line in self.on_call.verdicts + self.verdicts if not is_true),
                *self.ledger.holes(self.ledger.arrived),
                *self.resources.findings(self.expects_trend)]


def parse_options():
    parser = argparse.ArgumentParser(prog="soak", description=__doc__)
    parser.add_argument("--minutes", type=float, default=60,
                        help="the duration; each kind of fault occurs at least once (default: 60)")
    parser.add_argument("--interval", type=float, default=60, metavar="SECONDS",
                        help="the time from one fault to the next (default: 60)")
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 32))
    parser.add_argument("--only", action="append", metavar="TEXT",
                        help="play only the faults whose name contains TEXT; repeatable")
    parser.add_argument("--witness", action="store_true",
                        help="give the pair the built-in witness, and add the witness's faults")
    parser.add_argument("--split", action="store_true",
                        help="cut both paths between the nodes even without a witness")
    parser.add_argument("--small-store", action="store_true",
                        help="shrink the WAL and the caches, so that smaller leaks show")
    parser.add_argument("--packages", type=pathlib.Path, metavar="DIR",
                        help="use the .deb files in DIR instead of building them")
    parser.add_argument("--output", type=pathlib.Path, metavar="DIR",
                        help="the place for the report and the journals "
                             "(default: build/soak/SEED, or build/soak/SEED-witness)")
    options = parser.parse_args()
    added = WITNESS_KINDS if options.witness else (SPLIT,) if options.split else ()
    options.kinds = [kind for kind in KINDS + added
                     if any(text in kind.name for text in options.only or [""])]
    if not options.kinds:
        parser.error("--only matches no fault")
    return options


def find_package(name, directory):
    if not directory:
        return built_package(name)
    [package] = directory.resolve().glob(f"{name}_*.deb")
    return package


def main():
    options = parse_options()
    suffix = "-witness" if options.witness else ""
    output = options.output or ROOT / f"build/soak/{options.seed}{suffix}"
    sys.stdout.reconfigure(line_buffering=True)
    for number in STOP_SIGNALS:
        signal.signal(number, signal.default_int_handler)
    print(f"Setting up the plant; seed {options.seed}")
    packages = [find_package(name, options.packages) for name in PACKAGES]
    soak, failures = None, []
    with contextlib.ExitStack() as stack:
        directory = stack.enter_context(tempfile.TemporaryDirectory(prefix="tandemq-soak-"))
        os.chmod(directory, 0o711)  # apt downloads as another user.
        plant = Plant(stack, pathlib.Path(directory), Ledger(is_strict=options.witness))
        try:
            plant.build(packages, USERS, options.witness,
                        FAST_SCRUB + (SMALL_STORE if options.small_store else ""))
            soak = Soak(plant, options.seed, options.small_store)
            soak.run(options.kinds, round(options.minutes * 60 / options.interval),
                     options.interval)
        except Failure as failure:
            failures.append(str(failure))
        except KeyboardInterrupt:
            failures.append("the run was interrupted")
        except Exception:  # pylint: disable=broad-except
            failures.append(traceback.format_exc())
        for number in STOP_SIGNALS:
            signal.signal(number, lambda *_: print("Still cleaning up"))
        failures += soak.findings() if soak else []
        text = report.page(soak, failures) if soak else f"FAILED in the setup: {failures[0]}"
        print(f"\n{text}")
        plant.keep_evidence(output)
        (output / "report.txt").write_text(f"{text}\n")
        if soak:
            (output / "resources.tsv").write_text("\n".join(soak.resources.table) + "\n")
            (output / "timeline.json").write_text(json.dumps(soak.timeline, indent=1))
        print(f"The report and the journals are in {output}")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
