"""Random files for Mosquitto's dynamic security plugin, and a comparison of its decisions with
those of the imported broker. MOSQUITTO_2_1=PROGRAM and MOSQUITTO_PLUGINS=DIRECTORY select 2.1."""

import json
import os
import random
import re

from support import wire
from support.crash_ledger import matches
from support.ctl import Ctl
from support.mosquitto_conf import MOSQUITTO, Case, Moved, encoded, hashed

NEWER = os.environ.get("MOSQUITTO_2_1")
TOPICS = ["a", "b", "c", "a/a", "a/b", "a/u0", "b/a", "b/b", "b/u1", "a/a/b", "a/b/b", "$x/a"]
FILTERS = ["#", "+", "a/#", "b/#", "a/+", "+/a", "+/b/#", "a/a/#", "a/+/b", "$x/#", "a", "a/b"]
PATTERNS = ["a/%u", "+/%u/#"]
KINDS = ["publishClientSend", "publishClientReceive", "subscribePattern"]
USERS = [f"u{number}" for number in range(6)]
ROLES = [f"role {number}" for number in range(6)]
# As lines of `probes`. The plugin has no password for press1, and does not know robot.
LOGINS = ["1 -", *(f"1 {user}" for user in USERS), "2 - cert=press1", "2 - cert=robot",
          *(f"1 {user} password=file" for user in ("u0", "press1", "robot"))]


def ranked(chance, key, names, most):
    return [{key: name, **chance.choice([{}, {"priority": 0}, {"priority": 5}])}
            for name in chance.sample(names, chance.randint(0, most))]


def random_role(chance, name):
    kinds = [(kind, FILTERS + PATTERNS, 3) for kind in KINDS] + [("subscribeLiteral", FILTERS, 1)]
    return {"rolename": name, "acls": [
        {"acltype": kind, "allow": chance.random() < 0.7, **rule}
        for kind, filters, most in kinds for rule in ranked(chance, "topic", filters, most)]}


def with_password(user, roles):
    salt, password = hashed(f"{user}-pw")
    return {"username": user, "roles": roles, "salt": salt, "password": password, "iterations": 101}


def random_settings(chance):
    writer = {"rolename": "writer", "acls": [{"acltype": KINDS[0], "topic": topic, "allow": True}
                                             for topic in ("#", "$x/#")]}
    return {
        **({"changeIndex": 1} if NEWER else {}),
        "defaultACLAccess": {kind: chance.random() < 0.5 for kind in (*KINDS[:2], "subscribe")},
        "roles": [writer, *(random_role(chance, name) for name in ROLES)],
        "clients": [with_password("admin", [{"rolename": "writer"}]),
                    {"username": "press1", "roles": ranked(chance, "rolename", ROLES, 3)},
                    *(with_password(user, ranked(chance, "rolename", ROLES, 2)) for user in USERS)],
        "groups": [{"groupname": name, "roles": ranked(chance, "rolename", ROLES, 2),
                    "clients": ranked(chance, "username", [*USERS, "press1"], 4)} for name in "hg"],
        "anonymousGroup": "g"}


class RandomRoles(Case):
    """Bit 0 of the seed adds a password file, and bit 1 an ACL file."""

    def __init__(self, seed, directory, pki):
        super().__init__("dynamic-security", directory, pki)
        chance = random.Random(seed)
        (directory / "dynamic-security.json").write_text(json.dumps(random_settings(chance)))
        (directory / "passwd").write_text(
            "".join(f"{user}:{encoded('file')}\n" for user in ("u0", "press1", "robot")))
        (directory / "acl").write_text("".join(
            f"{start} {chance.choice(['read', 'write', 'readwrite'])} {chance.choice(FILTERS)}\n"
            for start in ("topic", "user u1\ntopic", "user robot\ntopic", "pattern")))
        lines = [f"password_file {directory}/passwd" if seed & 1 else "",
                 f"acl_file {directory}/acl" if seed & 2 else "", "set_tcp_nodelay true",
                 f"listener {self.ports['2']} 127.0.0.1", f"certfile {pki.directory}/full.pem",
                 f"keyfile {pki.directory}/server.key", f"cafile {pki.directory}/ca.pem",
                 "require_certificate true", "use_identity_as_username true"]
        self.conf.write_text(self.conf.read_text() + "\n".join(lines) + "\n")

    def answers(self):
        """The rights of each login, or None if the login is refused."""
        with self.connected("1 admin")[0] as writer:
            for topic in TOPICS:
                assert writer.publish(topic, b"kept", 1, retain=True).reason < 0x80
            writer.disconnect()
        return [self.rights(f"{login} id=c{number}") for number, login in enumerate(LOGINS)]

    def rights(self, login):
        """Pairs of a filter and a topic that arrives through it, or of "publish" and a topic."""
        client, _ = self.connected(login)
        if client is None:
            return None
        with client:
            rights = {("publish", topic) for topic in TOPICS
                      if client.publish(topic, b"probe", 1).reason < 0x80}
            for name in dict.fromkeys(FILTERS + TOPICS):
                client.send(wire.subscribe([(name, 0)], 7, None, client.version))
                while (packet := client.receive()).type != wire.PINGRESP:
                    if packet.type == wire.SUBACK:
                        client.send(wire.pingreq())
                    else:
                        rights.add((name, packet.topic))
            client.disconnect()
        return rights


def compare_with_plugin(seed, directory, pki):
    """Checks that no topic opens, and that the report names each difference for the right role.
    Returns the numbers of rights in Mosquitto, and of those that were kept."""
    case = RandomRoles(seed, directory / "old", pki)
    wanted = case.ask_mosquitto(NEWER or MOSQUITTO)
    out = directory / "new/60-mosquitto.conf"
    done = Ctl(directory / "no.sock").run("import", "mosquitto", f"--conf={case.conf}",
                                          f"--out={out}", "--no-db")
    report = done.stderr.decode()
    assert done.returncode == 0 and "No listener could be imported" not in report, report
    broker = Moved(out, case)
    try:
        found = case.answers()
    finally:
        broker.remove()
    roles = dict(re.findall(r"user (\S+)\n  roles (\S+)", out.with_suffix(".acl").read_text()))
    total = kept = 0
    for login, there, here in zip(LOGINS, wanted, found, strict=True):
        assert (there is None) == (here is None), login
        if there is None:
            continue
        user = login.partition("cert=")[2] or login.split()[1]
        role = "anonymous" if user == "-" else roles.get(user)
        closed = re.findall(re.escape(f"The role '{role}' forbids '") + "(.*?)'", report)
        for way, topic in there - here:
            assert any(matches(name.replace("%u", user), topic) for name in closed), (
                f"{login} silently loses {topic} by {way}")
        readable = {topic for way, topic in there if way != "publish"}
        for way, topic in here - there:
            assert way != "publish" and topic in readable, f"{login} gains {topic} by {way}"
            assert f"The role '{role}' has a literal rule" in report, f"{login} gains {way}"
        total, kept = total + len(there), kept + len(there & here)
    return total, kept
