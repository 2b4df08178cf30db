"""Predicts the configuration of a pair from the rules in docs/guides/configuration.md. It is told
what the operator does and which node leads, and never what the broker has accepted."""

import collections
import dataclasses

# `serial` makes each content unique. `names` are users or topics.
Content = collections.namedtuple("Content", "serial names")
DENIAL = Content(0, frozenset())
FAULTY, MISSING = "faulty", "missing"
LISTENERS = ("secure", "plain")  # Each has a password file of its own, under this name.
USER_FILES = ("passwd", *LISTENERS)
FILES = ("acl", *USER_FILES)
ANONYMOUS = "anonymous"


@dataclasses.dataclass
class Copy:
    """A file or a setting of one node."""
    written: object
    base: object  # The content that was last known to be in effect.
    revision: int = 0  # The revision of `base`.
    is_named: bool = True  # Whether the node's settings have the line.
    failed_pull: object = None  # The content that a pull may have written, for all the node knows.

    @property
    def value(self):
        return self.written if self.is_named else None


class AccessModel:
    def __init__(self, hosts, values):
        self.active = dict(values)  # None is an item that is unset.
        self.revisions = collections.Counter()
        self.copies = {host: {item: Copy(value, value) for item, value in values.items()}
                       for host in hosts}
        self.denying = set()  # The hosts that have started with rules that were never accepted.
        self.outcomes = collections.Counter()

    def accept(self, item, value, host=None):
        """Puts a value into effect. `host` has it from its file, and None is a command."""
        self.revisions[item] += value != self.active[item]
        self.active[item] = value
        if host:
            self._rebase(self.copies[host][item], item)
        self.review()

    def _rebase(self, copy, item):
        copy.base, copy.revision = self.active[item], self.revisions[item]

    def review(self):
        for host, copies in self.copies.items():
            for item, copy in copies.items():
                if copy.value == self.active[item]:
                    self._rebase(copy, item)
            if not self._edited(host):
                self.denying.discard(host)

    def _edited(self, host):
        return {item: copy.value for item, copy in self.copies[host].items()
                if copy.value not in (None, copy.base)}

    def _conflicts(self, host, item):
        copy = self.copies[host][item]
        return (copy.revision != self.revisions[item]
                or copy.failed_pull not in (None, self.active[item]))

    def reload(self, host, force=False):
        """Applies all edits or none, and returns which."""
        edits = self._edited(host)
        conflicts = any(self._conflicts(host, item) for item in edits)
        if force and not conflicts and self.active["acl"] is None:
            edits["acl"] = self.copies[host]["acl"].value
        if {FAULTY, MISSING} & {*edits.values()} or (conflicts and not force):
            self.outcomes["refused"] += 1
            return False
        for item, value in edits.items():
            self.accept(item, value, host)
        return True

    def start(self, host):
        """Applies all edits, or else each valid one as far as it is safe."""
        self.denying.discard(host)
        self.review()
        if self.reload(host):
            return
        edits = self._edited(host)
        valid = {item: value for item, value in edits.items() if value not in (FAULTY, MISSING)
                 and (self.active[item] is None or not self._conflicts(host, item))}
        lacks_rules = "acl" in edits and "acl" not in valid
        for item, value in valid.items():
            if item in USER_FILES and lacks_rules:
                value = value._replace(names=value.names & self.active[item].names)
            if (item, value) != (ANONYMOUS, True):
                self.outcomes["restricted"] += value != self.active[item]
                self.accept(item, value, host)
        if lacks_rules and self.active["acl"] is None:
            self.denying.add(host)

    def lead(self, host):
        if host in self.denying and self.active["acl"] is None:
            self.outcomes["denied"] += 1
            self.accept("acl", DENIAL, host)
        self.denying.discard(host)

    def pull(self, host, discards, is_read_only):
        for item in FILES:
            copy, active = self.copies[host][item], self.active[item]
            if copy.value == active:
                copy.failed_pull = None
            elif copy.is_named and active and (discards or copy.value in (copy.base, MISSING)):
                copy.written = copy.written if is_read_only else active
                copy.failed_pull = active if is_read_only else None
        self.review()
