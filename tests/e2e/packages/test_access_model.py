"""Random edits, commands, restarts and failovers on the pair that `pair create` makes. After each
step, clients have exactly the rights that support/access_model.py predicts: no more, no fewer."""

import contextlib
import itertools
import pathlib
import random
import re
import ssl

import pytest

from support import wire
from support.access_model import (ANONYMOUS, FAULTY, FILES, LISTENERS, MISSING, USER_FILES,
                                  AccessModel, Content)
from support.certificates import Authority
from support.client import Client, unique
from support.daemon import ALARMS
from support.logins import scram_line
from support.netns import MQTT_PORT, address
from support.pairing import ONE_PAIR_AT_A_TIME, SETTINGS, pair_up
from support.plant import in_parallel
from support.scale import scaled, seed
from support.wait import wait_until

pytestmark = scaled([ONE_PAIR_AT_A_TIME], [])

USERS = ("anna", "carl", "dora")
KEEPER = "keeper"  # Every password file has this user, whose password tells the versions apart.
TOPICS = ("hall", "office", "yard")
PORTS = range(2001, 2005)
KEYS = {"passwd": "auth.password_file", "acl": "auth.acl_file"}
LOG = "/run/tandemq.log"
REFUSED_START = re.compile("the edits were not applied|only edits that restrict")
# The probes must not be throttled, and a stall of the host must not interrupt a command.
FIXED = "auth.max_failures = 0\nheartbeat.timeout_ms = 10000\nreplication.timeout_ms = 20000\n"
WEIGHTS = {"edit": 22, "edit_anonymous": 6, "spoil": 6, "reload": 12, "pull": 18, "set_user": 7,
           "set_rules": 2, "unset_rules": 3, "set_anonymous": 3, "set_certificate": 2,
           "restart": 8, "toggle_line": 3, "crash": 2, "switch_over": 2, "restart_both": 1,
           "move_listeners": 3}
# The steps of CI, which has time for only a few restarts. Their details are still random.
SHORT_STEPS = ("edit", "reload", "set_user", "set_certificate", "pull", *["edit"] * 4,
               "edit_anonymous", "spoil", "spoil", "reload", "move_listeners", "pull", "pull",
               "toggle_line", "crash")


def path_on(node, name):
    return pathlib.Path(node.root() + str(pathlib.Path(SETTINGS, name)))


def password_of(user, content):
    return f"secret-{content.serial}" if user == KEEPER else "secret"


def text_of(item, content):
    if content == FAULTY:
        return "nonsense\n"
    if item == "acl":
        return f"# {content.serial}\n" + "".join(
            f"pattern write {topic}\n" for topic in sorted(content.names))
    return "".join(scram_line(user, password_of(user, content))
                   for user in (KEEPER, *sorted(content.names)))


class Operator:
    """Does each step on the machines and in the model. WEIGHTS names the steps."""

    def __init__(self, nodes, directory, generator):
        self.nodes, self.random, self.primary = nodes, generator, nodes[0]
        self.serials = itertools.count(1)
        self.history = []
        self.authority = Authority(directory / "authority")
        self.tls = ssl.create_default_context(cafile=self.authority.pem)
        self.certificate = self.authority.issue("first")
        self.ports = {"passwd": [MQTT_PORT], "secure": [PORTS[2]], "plain": [PORTS[1]]}
        self.model = AccessModel("ab", {ANONYMOUS: True,
                                        **{item: self.new_content(item) for item in FILES}})
        self.standby_restarts = 0  # In the current term.
        self.log_starts = dict.fromkeys(nodes, 0)

    def build(self):
        def install(node):
            node.write("/etc/systemd/system/tandemq.service.d/log.conf",
                       f"[Service]\nStandardError=append:{LOG}\n")
            node.run("systemctl", "mask", "tandemq-pull.path")  # A pull is a step of its own.
            node.install()

        in_parallel(install, self.nodes)
        pair_up(*self.nodes)
        for node in self.nodes:
            written = path_on(node, "conf.d/50-pair.conf")
            written.write_text(re.sub(r"(?m)^auth\.\w+_file.*\n", "", written.read_text()))
            self.put(node, "secure.crt", self.chain())
            self.put(node, "secure.key", self.certificate.key.read_text())
            for item in FILES:
                self.write(node, item, self.model.active[item])
            self.write_settings(node)
        self.restart_both(None)

    # --- files

    @staticmethod
    def put(node, name, text):
        draft = path_on(node, "draft")
        draft.write_text(text)
        draft.chmod(0o644)
        draft.rename(path_on(node, name))

    def write(self, node, item, content):
        self.model.copies[node.host][item].written = content
        if content == MISSING:
            path_on(node, item).unlink(missing_ok=True)
        else:
            self.put(node, item, text_of(item, content))
        return item, content

    def write_settings(self, node):
        copies = self.model.copies[node.host]
        lines = [f"auth.anonymous = {str(copies[ANONYMOUS].value).lower()}"]
        lines += [f"{key} = {SETTINGS}/{item}" for item, key in KEYS.items()
                  if copies[item].is_named]
        lines += [f"listener = mqtts://0.0.0.0:{port}?auth.password_file={SETTINGS}/secure"
                  f"&cert={SETTINGS}/secure.crt&key={SETTINGS}/secure.key"
                  for port in self.ports["secure"]]
        lines += [f"listener = mqtt://0.0.0.0:{port}?auth.password_file={SETTINGS}/plain"
                  for port in self.ports["plain"]]
        self.put(node, "conf.d/90-local.conf", FIXED + "\n".join(lines) + "\n")

    def chain(self):
        return self.certificate.cert.read_text() + self.authority.pem.read_text()

    def new_content(self, item):
        names = self.random.sample(TOPICS if item == "acl" else USERS, self.random.randint(1, 2))
        return Content(next(self.serials), frozenset(names))

    def edit(self, node):
        item = self.random.choice(FILES)
        return self.write(node, item, self.new_content(item))

    def spoil(self, node):
        return self.write(node, self.random.choice(("acl", "acl", *FILES)),
                          self.random.choice((FAULTY, MISSING)))

    def edit_anonymous(self, node):
        copy = self.model.copies[node.host][ANONYMOUS]
        copy.written = not copy.written
        self.write_settings(node)
        return copy.written

    def pull(self, node):
        how = self.random.choice(("discarding", "discarding", "keeping", "read-only"))
        mount = f"mount --bind -o ro {SETTINGS} {SETTINGS} && " if how == "read-only" else ""
        option = "" if how == "discarding" else "--keep-edits"
        done = node.call("unshare", "--mount", "sh", "-c",
                         f"{mount}tandemqctl config pull {option}")
        assert done.returncode == 0 or (mount and "Read-only" in done.stderr), done
        self.model.pull(node.host, how == "discarding", how == "read-only")
        return how

    # --- commands, which use the admin socket and so rewrite no file, like those of the console

    def reload(self, node):
        force = self.random.random() < 0.4
        expected = self.model.reload(node.host, force)
        assert bool(node.ask("config reload", force=force)) == expected
        return {"force": force, "accepted": expected}

    def set_user(self, node):
        item, user = self.random.choice(USER_FILES), self.random.choice(USERS)
        content = Content(next(self.serials), self.model.active[item].names ^ {user})
        name = item if item == "passwd" else f"{min(self.ports[item])}.passwd"
        for changed in (KEEPER, user):
            if changed in (KEEPER, *content.names):
                assert node.ask("passwd set", item=name, user=changed, kind="scram",
                                password=password_of(changed, content))
            else:
                assert node.ask("passwd delete", item=name, user=changed)
        self.model.accept(item, content)
        return item, content

    def set_rules(self, node):
        self.model.accept("acl", self.new_content("acl"))
        assert node.ask("acl set", rules=text_of("acl", self.model.active["acl"]))

    def unset_rules(self, node):
        self.model.accept("acl", None)
        assert node.ask("config unset", key=KEYS["acl"])

    def set_anonymous(self, node):
        value = not self.model.active[ANONYMOUS]
        self.model.accept(ANONYMOUS, value)
        assert node.ask("config set", key="auth.anonymous", value=[str(value).lower()])
        return value

    def set_certificate(self, node):
        self.certificate = self.authority.issue(f"renewed-{next(self.serials)}")
        assert node.ask("tls set", port=min(self.ports["secure"]), cert_pem=self.chain(),
                        key_pem=self.certificate.key.read_text())

    # --- restarts and failovers

    @property
    def standby(self):
        return next(node for node in self.nodes if node is not self.primary)

    def await_pair(self):
        def primary():
            roles = {status["role"]: node for node in self.nodes
                     if (status := node.status()).get("peer", {}).get("in_sync")}
            return len(roles) == 2 and roles["primary"]

        self.primary = wait_until(primary, "the pair to be in sync")

    def await_start_edits(self, node):
        def is_done():
            rows = node.ask("config diff")
            return REFUSED_START.search(self.log(node)) or rows and not any(
                row.get("state") in ("edited", "conflict", "unreadable")
                or "has moved" in row.get("change", "") for row in rows)

        wait_until(is_done, f"{node.host} to apply or refuse its edits")
        self.settle()

    def settle(self):
        """Waits until each node has compared its files with the newest version."""
        for node in (self.standby, self.primary):
            wait_until(lambda: node.ask("config diff"), f"the review of {node.host}")
        self.model.review()

    def start(self, *nodes):
        """Starts or restarts the nodes. The primary applies its edits before the standby does."""
        self.standby_restarts = 0 if self.primary in nodes else self.standby_restarts + 1
        for node in nodes:
            self.log_starts[node] += len(self.log(node))
        in_parallel(lambda node: node.run("systemctl", "restart", "tandemq"), nodes)
        self.await_pair()
        for node in (self.primary, self.standby):
            if node in nodes:
                self.model.start(node.host)
                self.await_start_edits(node)
            self.model.lead(self.primary.host)

    def restart(self, node):
        self.start(node)

    def restart_both(self, _):
        for node in (self.standby, self.primary):
            node.run("systemctl", "stop", "tandemq")
        self.start(*self.nodes)

    def crash(self, _):
        self.primary.run("systemctl", "kill", "--signal=KILL", "tandemq")
        wait_until(lambda: self.standby.status().get("role") == "primary", "the takeover")
        self.start(self.primary)

    def switch_over(self, _):
        successor, self.standby_restarts = self.standby, 0
        wait_until(lambda: successor.status().get("role") == "primary"
                   or self.primary.ask("switchover"), "the switchover")

    def toggle_line(self, node):
        """Restarts the node without one of its lines, or with the line that it has lost."""
        copies = self.model.copies[node.host]
        item = self.random.choice([item for item in KEYS if not copies[item].is_named] or [*KEYS])
        copies[item].is_named ^= True
        node.run("systemctl", "stop", "tandemq")
        self.write_settings(node)
        self.start(node)
        return item, copies[item].is_named

    def move_listeners(self, _):
        plain, *secure = self.random.sample(PORTS, self.random.randint(2, 3))
        self.ports.update(plain=[plain], secure=secure)
        for node in (self.standby, self.primary):
            for item in LISTENERS:  # A faulty file on a new port would stop the start.
                if self.model.copies[node.host][item].value in (FAULTY, MISSING):
                    self.write(node, item, self.new_content(item))
            self.write_settings(node)
            self.start(node)
        return dict(self.ports)

    # --- the check

    def expected_rights(self, item, user):
        active = self.model.active
        if not (user in (KEEPER, *active[item].names) if user else active[ANONYMOUS]):
            return set()
        return {"login", *(active["acl"].names if active["acl"] else TOPICS)}

    def rights(self, item, port, user):
        with self.primary.network.inside("client"):
            client = Client(port, host=address("clients", self.primary.host))
        with client:
            if item == "secure":
                client.socket = self.tls.wrap_socket(client.socket, server_hostname="localhost")
                served = ssl.DER_cert_to_PEM_cert(client.socket.getpeercert(binary_form=True))
                assert served in self.chain(), f"port {port} has a replaced certificate"
            login = user and (user, password_of(user, self.model.active[item]))
            client.send(wire.connect(unique("probe"), login=login))
            if client.expect(wire.CONNACK).reason != 0:
                return set()
            return {"login", *(topic for topic in TOPICS
                               if client.publish(topic, b"", 1).reason < 0x80)}

    def check(self):
        self.await_pair()
        self.model.lead(self.primary.host)
        self.settle()
        granted, denied = [], []
        probes = [(item, port, user) for item, ports in self.ports.items() for port in ports
                  for user in (None, KEEPER, *USERS)]
        results = in_parallel(lambda probe: self.rights(*probe), probes)
        for (item, port, user), found in zip(probes, results):
            expected = self.expected_rights(item, user)
            granted += [(port, user, right) for right in found - expected]
            denied += [(port, user, right) for right in expected - found]
        assert not granted and not denied, f"wrongly granted: {granted}\nwrongly denied: {denied}"

    def log(self, node):
        return path_on(node, LOG).read_text(errors="replace")[self.log_starts[node]:]

    @contextlib.contextmanager
    def reporting(self):
        try:
            yield
        finally:
            print(*self.history[-60:], self.model.outcomes, self.model.active, sep="\n")
            for node in self.nodes:
                lines = [line for line in self.log(node).splitlines() if "probe-" not in line]
                print(f"--- {node.host}", *self.model.copies[node.host].items(), *lines[-30:],
                      sep="\n")

    def play(self, steps):
        for number, step in enumerate(steps, 1):
            if self.standby_restarts == 2:  # Each restart doubles the time until it is in sync.
                self.switch_over(None)
                self.check()
            node = self.random.choice(self.nodes)
            self.history.append(f"{number}: {step} on {node.host}, {self.primary.host} leads")
            self.history[-1] += f": {getattr(self, step)(node)}"
            self.check()


@pytest.mark.parametrize("run", range(scaled(1, 4)))
def test_clients_have_exactly_the_accepted_rights(machines, tmp_path, run):
    generator = random.Random(f"{seed()}-{run}")
    steps = scaled(SHORT_STEPS, generator.choices([*WEIGHTS], [*WEIGHTS.values()], k=500))
    operator = Operator(machines("a", "b"), tmp_path, generator)
    with operator.reporting():
        operator.build()
        operator.play(steps)
        assert all(operator.model.outcomes[kind] for kind in ("refused", "restricted"))
    for node in operator.nodes:
        assert not [alarm for alarm in ALARMS if alarm in path_on(node, LOG).read_text()]
