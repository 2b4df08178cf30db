"""Crosses every way to log in with every way to revoke it, on the pair that `pair create` makes,
and prints the seconds from the start of the command to the end of each connection."""

import concurrent.futures
import contextlib
import functools
import json
import time

from support import wire
from support.client import Client
from support.login_service import backend
from support.logins import Scram, auth, begin, challenge_of
from support.netns import MQTT_PORT, VIP
from support.pairing import SETTINGS
from support.plant import ROLES
from support.revocations import REVOKED, TlsLogins, accepted_logins, logged_in
from support.tokens import AUDIENCE, ISSUER, Key

SERVICE_PORT = 8090
LIMIT_S = 5
PASSWORD = "a password of bob"
SET_BOB = "passwd set bob --kind=scram"
OF_BOB = {"password", "scram"}
# The command, the command that undoes it, and the logins that it revokes.
COMMANDS = {
    "password replaced": ("passwd set bob", SET_BOB, OF_BOB),
    "user deleted": ("passwd delete bob", SET_BOB, OF_BOB),
    "no strangers": ("config set auth.anonymous false", "config set auth.anonymous true",
                     {"anonymous"}),
    "JWT issuer replaced": ("config set auth.jwt_issuer other",
                            f"config set auth.jwt_issuer {ISSUER}", {"jwt", "other jwt"}),
}


def plain(**options):
    return lambda: logged_in(Client(MQTT_PORT, host=VIP), **options)


def with_scram():
    client, scram = Client(MQTT_PORT, host=VIP), Scram("bob", PASSWORD)
    begin(client, scram, login=None)
    client.send(auth(0x18, scram.final(challenge_of(client))))
    return client if client.expect(wire.CONNACK).reason == 0 else client.drop()


def command(words, text, node):
    return node.run("sh", "-c", f"tandemqctl {words} 2>&1", input=text)


def write(node, name, text):
    node.write(f"{SETTINGS}/{name}", text, "-m640", "-gtandemq")


def edit(name, text, node):
    write(node, name, text)
    return command("config reload", "", node)


def configure(pair, files, listeners):
    """Adds the logins to both nodes. Without the throttle, only a revocation refuses a client."""
    lines = [*(f"listener = {url}" for url in listeners), f"auth.jwt_keys = {SETTINGS}/jwt",
             f"auth.jwt_issuer = {ISSUER}", f"auth.jwt_audience = {AUDIENCE}",
             f"auth.http_url = http://127.0.0.1:{SERVICE_PORT}/", "auth.max_failures = 0", ""]
    for node in pair.nodes:
        for name, text in {**files, "conf.d/90-local.conf": "\n".join(lines)}.items():
            write(node, name, text)
    for node in reversed(pair.roles()):
        node.run("tandemqctl", "restart")
        pair.roles()
    for words in (SET_BOB, "config set auth.anonymous true"):
        command(words, PASSWORD, pair.roles()[0])


def seconds_until_ended(logins, revoke, revoked):
    """Returns the seconds for each revoked login, and checks that all others stay connected."""
    def await_end(client):
        client.expect(wire.DISCONNECT, reason=REVOKED)
        return time.monotonic() - began

    with contextlib.ExitStack() as stack:
        clients = {name: stack.enter_context(log_in()) for name, log_in in logins.items()}
        pool = stack.enter_context(concurrent.futures.ThreadPoolExecutor(len(logins)))
        began = time.monotonic()
        ends = {name: pool.submit(await_end, clients.pop(name)) for name in revoked}
        output = revoke()
        assert (f"disconnected: {len(revoked)}" in output) == bool(revoked), output
        for client in clients.values():
            client.ping()
        return {name: end.result() for name, end in ends.items()}


def test_every_login_against_every_revocation(plant, tmp_path):
    tls = TlsLogins(tmp_path, VIP, [8884, 8885, 8886])
    old, new = (Key(tmp_path, "ES256", kid) for kid in ("old", "new"))
    files = {**tls.files, "jwt": json.dumps({"keys": [old.jwk, new.jwk]})}
    edits = {"JWT key removed": ("jwt", json.dumps({"keys": [new.jwk]}), {"jwt"}), **tls.edits}
    tomorrow = int(time.time()) + 86400
    logins = {"anonymous": plain(), "password": plain(user="bob", password=PASSWORD),
              "scram": with_scram, "http": plain(user="eve", password="eve-password"),
              "jwt": plain(password=old.token(exp=tomorrow)),
              "other jwt": plain(password=new.token(exp=tomorrow)), **tls.logins()}
    bind = functools.partial
    changes = {change: (bind(command, words, "another password"), bind(command, undo, PASSWORD),
                        revoked) for change, (words, undo, revoked) in COMMANDS.items()}
    changes |= {change: (bind(edit, name, text), bind(edit, name, files[name]), revoked)
                for change, (name, text, revoked) in edits.items()}
    pair = plant()
    configure(pair, files, tls.listeners("0.0.0.0", SETTINGS))
    with contextlib.ExitStack() as stack:
        for node in pair.nodes:
            with pair.network.inside(node.host):
                stack.enter_context(backend(port=SERVICE_PORT))
        stack.enter_context(pair.network.inside("client"))
        print("\nSeconds until the connection ends; '-' stays connected.\n")
        print("| change | made on |", " | ".join(logins), "|\n" + "| --- " * (len(logins) + 2) + "|")
        for change, (revoke, restore, revoked) in changes.items():
            for role in ROLES:
                node, _ = pair.victim_and_survivor(role)
                seconds = seconds_until_ended(logins, bind(revoke, node), revoked)
                assert max(seconds.values(), default=0) < LIMIT_S, (change, role, seconds)
                assert accepted_logins(logins) == logins.keys() - revoked, (change, role)
                primary, standby = pair.roles()
                primary.run("tandemqctl", "switchover")
                pair.await_service(standby)
                assert accepted_logins(logins) == logins.keys() - revoked, (change, role)
                cells = (f"{seconds[name]:.2f}" if name in seconds else "-" for name in logins)
                print(f"| {change} | {role} |", " | ".join(cells), "|", flush=True)
                pair.roles()
                restore(node)
