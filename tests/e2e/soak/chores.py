"""The work of an administrator: users, rights, settings, certificates and backups."""

import collections
import hashlib
import itertools
import secrets

from soak.clients import Probe
from soak.plant import RULES
from support.netns import NETWORKS, VIP
from support.pairing import SETTINGS

LOG_IN, PUBLISH, RECEIVE = RIGHTS = ("log in", "publish", "receive")
GUESTS_MAX = 9  # Then the oldest one is deleted and no longer probed.
ADDRESSES = [f"{NETWORKS['clients'][0]}.{number}" for number in range(100, 200)]

# Each guest has its own address, so that the broker does not throttle others for its failed logins.
Guest = collections.namedtuple("Guest", "name password address")


class Chores:
    def __init__(self, plant, load, rng):
        self.plant, self.load, self.ledger, self.rng = plant, load, plant.ledger, rng
        self.done = collections.Counter()
        self.guests = []
        self.rules = RULES
        self.fingerprint = None  # Identifies the last renewed certificate.
        self._numbers = itertools.count(1)
        self._rights = itertools.cycle(RIGHTS)
        self._routine = itertools.cycle((self.renew_certificate, self.back_up, self.change_setting))
        plant.network.ip("client",
                         *(f"address add {address}/24 dev clients" for address in ADDRESSES))

    def do_routine(self):
        next(self._routine)(self.rng.choice(self.plant.nodes))

    def renew_certificate(self, node):
        certificate = self.plant.company.issue("pair", san=f"IP:{VIP}")
        node.copy(certificate.cert, "/root/fullchain.pem")
        node.copy(certificate.key, "/root/privkey.pem")
        force = () if self.fingerprint else ("--force",)  # The first one changes the CA.
        self.plant.ctl(node, "tls", "set", "/root/fullchain.pem", "/root/privkey.pem", *force)
        self.fingerprint = certificate.fingerprint()
        self.done["certificates renewed"] += 1

    def back_up(self, node):
        self.plant.ctl(node, "backup", "create", "/srv/backup.tar")
        node.run("install", "-d", "-otandemq", "/srv/restored")
        node.run("tandemqctl", "backup", "restore", "/srv/backup.tar", "--data-dir=/srv/restored")
        node.run("tandemqctl", "store", "verify", "--data-dir=/srv/restored")
        node.run("rm", "-r", "/srv/backup.tar", "/srv/restored")
        self.done["backups restored and verified"] += 1

    def change_setting(self, node):
        value = str(self.rng.randint(20, 200))
        self.plant.ctl(node, "config", "set", "limits.max_inflight", value)
        self.done["settings changed"] += 1

    # --- rights

    def admit_guest(self, node):
        """Adds a user with all rights. The probe shows that they work before one is revoked."""
        number = next(self._numbers)
        if len(self.guests) == GUESTS_MAX:
            oldest = self.guests.pop(0).name
            self.delete_user(node, oldest)
            self.ledger.forget(oldest)
        guest = Guest(f"guest-{number}", secrets.token_hex(8), ADDRESSES[number % len(ADDRESSES)])
        self.guests.append(guest)
        self.plant.ctl(node, "passwd", "set", guest.name, input=guest.password)
        self._apply_rules(node)
        self.check_rights([guest])

    def revoke(self, node):
        """Takes one more right from the newest guest, who must not have been deleted."""
        name, right = self.guests[-1].name, next(self._rights)
        self.ledger.revoke(name, right)
        if right == LOG_IN:
            self.delete_user(node, name)
        else:
            self._apply_rules(node)
        self.done["users deleted" if right == LOG_IN else "rights revoked"] += 1

    def delete_user(self, node, name):
        def remains():
            node.call("tandemqctl", "passwd", "delete", name, "--force")
            return f'"{name}"' in self.plant.ctl(node, "--json", "passwd", "list")

        self.plant.until(remains, f"the deletion of {name}")

    def _apply_rules(self, node):
        """Uses the command, or edits the file if it is up to date."""
        rules = RULES
        for name, *_ in self.guests:
            rules += f"\nuser {name}\ntopic read gate/{name}/end\n"
            for right, line in ((PUBLISH, f"write gate/{name}/in"),
                                (RECEIVE, f"read gate/{name}/out")):
                rules += "" if (name, right) in self.ledger.revoked else f"topic {line}\n"
        if self.rng.random() < 0.5 and node.run("cat", f"{SETTINGS}/acl") == self.rules:
            node.run("tee", f"{SETTINGS}/acl", input=rules)
            node.run("sync", f"{SETTINGS}/acl")  # As an editor does.
            self.plant.until(lambda: node.call("systemctl", "reload", "tandemq").stderr, "a reload")
        else:
            self.plant.apply_rules(node, rules)
        self.rules = rules

    def check_rights(self, guests=None):
        for guest in guests or self.guests:
            self.load.conclusively(lambda guest=guest: self._probe(guest),
                                   f"a probe of {guest.name}")

    def _probe(self, guest):
        """Sends a token each way. A last message, which both may read, ends the wait for them."""
        site, gate, token = self.load.pair, f"gate/{guest.name}", secrets.token_bytes(8)

        def topics(messages):
            return {message.topic for message in messages if message.payload == token}

        def has_ended(messages):
            return f"{gate}/end" in topics(messages)

        with Probe(site) as auditor, Probe(site, guest.address) as visitor:
            served = hashlib.sha256(auditor.socket.getpeercert(binary_form=True)).hexdigest()
            if self.fingerprint not in (None, served):
                self.ledger.violations.append("a replaced certificate has returned")
            is_accepted = visitor.log_in(guest.name, guest.password, session=guest.name)
            self.ledger.verify_right(guest.name, LOG_IN, is_accepted)
            if not is_accepted:
                return
            assert auditor.log_in("auditor", site.passwords["auditor"]), "auditor cannot log in"
            auditor.subscribe(f"{gate}/#")
            visitor.subscribe(f"{gate}/out", f"{gate}/end")
            visitor.publish(f"{gate}/in", token)
            for name in ("out", "end"):
                auditor.publish(f"{gate}/{name}", token)
            for right, probe, name in ((PUBLISH, auditor, "in"), (RECEIVE, visitor, "out")):
                self.ledger.verify_right(guest.name, right,
                                         f"{gate}/{name}" in topics(probe.read_until(has_ended)))
