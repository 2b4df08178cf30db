"""Judges what clients have seen. It uses no code and no statistics of the broker.

Each topic has one publisher, which numbers its messages from 1 and sends each one until it is
acknowledged. So one number for each topic and destination is enough, however long the run is,
together with the numbers that a destination has skipped.
"""

import collections
import dataclasses
import time

LATE, DOUBLED = "messages arrive late", "duplicates of QoS 2"


@dataclasses.dataclass
class Stream:
    """The messages of one topic. `sent` and `acknowledged` are the highest numbers so far."""

    qos: int
    is_retained: bool
    sent: int = 0
    acknowledged: int = 0


def payload_of(number, filler=""):
    return f"{number}:{filler}".encode()


def number_of(payload):
    return int(payload.partition(b":")[0])


class Ledger:
    """Declare the streams first, then the destinations. Afterwards each stream and each destination
    may be updated by a thread of its own."""

    def __init__(self, is_strict=True):
        """Unless `is_strict`, a late or doubled message is an anomaly, which the caller must judge,
        instead of a violation. A skipped message then counts as missing until it arrives."""
        self.is_strict = is_strict
        self.anomalies = collections.deque()  # Pairs of LATE or DOUBLED and a description.
        self.skipped = set()  # Triples of a destination, a topic and a number.
        self.streams = {}  # By topic.
        self.arrived = {}  # The highest number, by destination and topic.
        self.repeats = collections.Counter()  # Duplicates of QoS 1 messages, by destination.
        self.revoked = set()  # Pairs of a user and a right.
        self.checks = collections.Counter()
        self.violations = []
        self.longest_gap_s = 0.0  # Between two acknowledgements of the pair.
        self.served_at = None  # The time of the last one.

    def add_stream(self, topic, qos, is_retained=False):
        self.streams[topic] = Stream(qos, is_retained)

    def add_destination(self, name, *prefixes):
        self.arrived[name] = {topic: 0 for topic in self.streams if topic.startswith(prefixes)}

    # --- messages

    def next_number(self, topic):
        self.streams[topic].sent += 1
        return self.streams[topic].sent

    def acknowledge(self, topic, number):
        stream = self.streams[topic]
        stream.acknowledged = max(stream.acknowledged, number)

    def note_service(self):
        now = time.monotonic()
        self.longest_gap_s = max(self.longest_gap_s, now - (self.served_at or now))
        self.served_at = now

    def receive(self, destination, topic, number):
        highest = self.arrived[destination].get(topic)
        what = f"message {number} of {topic} at {destination}"
        if highest is None or number > self.streams[topic].sent:
            self.violations.append(f"unexpected: {what}")
            return
        is_doubled = number <= highest and self.streams[topic].qos == 2
        if number > highest + 1 and self.is_strict:
            self.violations.append(f"lost or out of order: {what} follows message {highest}")
        elif number > highest + 1:
            self.skipped.update([(destination, topic, missed)
                                 for missed in range(highest + 1, number)])
        elif (destination, topic, number) in self.skipped:
            self.anomalies.append((LATE, what))
            self.skipped.remove((destination, topic, number))
        elif is_doubled and self.is_strict:
            self.violations.append(f"duplicate of QoS 2: {what}, after message {highest}")
        elif is_doubled:
            self.anomalies.append((DOUBLED, what))
        elif number <= highest:
            self.repeats[destination] += 1
        self.arrived[destination][topic] = max(highest, number)

    def mark(self):
        """Returns the numbers that have been sent so far, for missing() and judge_retained()."""
        return {topic: stream.sent for topic, stream in self.streams.items()}

    def missing(self, mark, destinations):
        """Describes the messages up to `mark` that are not yet acknowledged or delivered."""
        waiting = [f"message {number} of {topic} is not acknowledged"
                   for topic, number in mark.items() if self.streams[topic].acknowledged < number]
        behind = [f"{name} has {highest} of {mark[topic]} messages of {topic}"
                  for name in destinations
                  for topic, highest in self.arrived[name].items() if highest < mark[topic]]
        return waiting + behind + self.holes(destinations)

    def holes(self, destinations):
        """Describes the messages that were skipped, and have not arrived since."""
        return [f"lost: message {number} of {topic} at {name}"
                for name, topic, number in sorted(self.skipped.copy()) if name in destinations]

    def verify_retained(self, place, mark, found, *prefixes):
        """`found` has the retained numbers by topic, read after all of `mark` had arrived."""
        for topic, stream in self.streams.items():
            if stream.is_retained and topic.startswith(prefixes):
                self.checks["retained"] += 1
                if not mark[topic] <= found.get(topic, 0) <= stream.sent:
                    self.violations.append(f"wrong retained value: {topic} at {place} has "
                                           f"{found.get(topic)} instead of {mark[topic]}")

    # --- rights

    def revoke(self, user, right):
        """Call this when the command has succeeded. A right is never granted again."""
        self.revoked.add((user, right))

    def forget(self, user):
        self.revoked = {revocation for revocation in self.revoked if revocation[0] != user}

    def verify_right(self, user, right, works):
        is_revoked = (user, right) in self.revoked
        self.checks["revoked" if is_revoked else "granted"] += 1
        if works and is_revoked:
            self.violations.append(f"revoked right returned: {user} can {right}")
        elif not works and not is_revoked:
            self.violations.append(f"granted right lost: {user} cannot {right}")
