"""The person on call, who acts only after an alert, and the exceptions to the pair's promise.

With a witness, every exception fails the run. Without one, an exception passes only if README.md
names its kind, and its alert has reached the webhook.
"""

import collections
import time

from soak.ledger import DOUBLED, LATE
from soak.plant import Failure
from support.paths import ROOT

PERSON, SET_ASIDE = "a person acts", "messages set aside"
FORCE = "tandemqctl promote --force"
QUIET_S = 65  # A problem that returns within a minute raises no second alert.

Rule = collections.namedtuple("Rule", "words alert")  # README's words, and the kind of the alert.
RULES = {PERSON: Rule("waits for you", "no_primary"),
         SET_ASIDE: Rule("set aside", "set_aside"),
         LATE: Rule("replay", "set_aside"),
         DOUBLED: Rule("duplicates", "set_aside")}


def read_readme():
    return " ".join((ROOT / "README.md").read_text().split())


def objection(kind, has_witness, readme, alerts):
    """Returns why an exception fails the run, or None. `alerts` are the kinds that were raised."""
    rule = RULES[kind]
    if has_witness:
        return "the pair has a witness"
    if rule.words not in readme:
        return f"README.md does not say '{rule.words}'"
    return None if rule.alert in alerts else f"there was no alert {rule.alert}"


class OnCall:
    """Only the main thread uses this class."""

    def __init__(self, plant, hook):
        self.plant, self.hook, self.readme = plant, hook, read_readme()
        self.verdicts = []  # For each exception, whether it passes, and a line.
        self.fault, self.began = "the start", time.time()
        self.has_replayed = False  # During this fault.

    def begin(self, fault):
        """The exceptions and alerts from now on belong to `fault`."""
        self.note_anomalies()
        self.fault, self.began, self.has_replayed = fault, time.time(), False

    def _alerts(self):
        return {(alert["kind"], alert["subject"])
                for post in self.hook.posts for alert in post["alerts"]
                if alert["event"] == "problem" and alert["at"] >= self.began * 1000}

    def _note(self, kind, detail):
        reason = objection(kind, bool(self.plant.witness), self.readme, dict(self._alerts()))
        verdict = reason or f"README.md names this, and the alert {RULES[kind].alert} was raised"
        self.verdicts.append((not reason, f"{self.fault}: {kind} ({detail}): {verdict}"))

    def note_anomalies(self):
        found, anomalies = collections.defaultdict(list), self.plant.ledger.anomalies
        while anomalies:
            kind, what = anomalies.popleft()
            found[kind].append(what)
        for kind, messages in found.items():
            self._note(kind, f"{len(messages)}, beginning with {messages[0]}")

    def check(self):
        self.note_anomalies()
        if not all(passes for passes, _ in self.verdicts):
            raise Failure("an exception is not allowed")

    def promote_if_asked(self):
        """Call this only while no node serves. With a witness, the pair has to help itself."""
        for node in () if self.plant.witness else self.plant.nodes:
            if ("no_primary", node.host) in self._alerts() and any(
                    row["kind"] == "no_primary" and FORCE in row["text"]
                    for row in node.problems()) and not node.is_primary():
                self._note(PERSON, f"{FORCE} on {node.host}")
                node.run(*FORCE.split())
                return

    def replay_if_asked(self):
        """Call this only while both nodes run."""
        plant = self.plant
        if not (problems := plant.problems("set_aside")):
            return
        try:
            plant.until(lambda: "set_aside" not in dict(self._alerts()), "the alert set_aside")
        finally:
            self._note(SET_ASIDE, f"for a person to replay; {problems[0]['finding']}")
        self.check()
        plant.ctl(plant.primary(), "diverged", "replay")
        plant.until(lambda: plant.problems("set_aside"), "the end of the replay")
        self.has_replayed = True
