"""Which change of the login rules disconnects which client."""

import contextlib

import pytest

from support import wire
from support.ctl import ctl_of
from support.logins import Scram, as_user, auth, begin, challenge_of, scram_line, written
from support.sessions import keep
from support.tokens import AUDIENCE, ISSUER, Key, key_set

PASSWORD_LOGINS = {"password", "remembered", "scram"}
# The command, its input, and the logins that it revokes.
CHANGES = {
    "new user": ("passwd set carl", b"new", set()),
    "same password": ("passwd set bob --kind=scram", b"bob-password", set()),
    "new password": ("passwd set bob", b"new", PASSWORD_LOGINS),
    "deleted user": ("passwd delete bob", b"", PASSWORD_LOGINS),
    "no strangers": ("config set auth.anonymous false", b"", {"anonymous"}),
    "same files": ("config reload", b"", set()),
    "removed key": ("config reload", b"", {"old token"}),
    "new roles claim": ("config set auth.jwt_roles_claim roles", b"", {"old token", "new token"}),
}


def scram_client(broker):
    client, scram = broker.client(), Scram("bob", "bob-password")
    begin(client, scram)
    client.send(auth(0x18, scram.final(challenge_of(client))))
    client.expect(wire.CONNACK, reason=0)
    return client


@pytest.mark.parametrize("keeps", [False, True])
@pytest.mark.parametrize("change", CHANGES)
def test_a_change_ends_exactly_the_logins_that_it_revokes(daemon, tmp_path, change, keeps):
    command, text, revoked = CHANGES[change]
    old, new = (Key(tmp_path, "ES256", kid) for kid in ("old", "new"))
    keys = key_set(tmp_path / "keys.json", old, new)
    users = written(tmp_path / "passwords", scram_line("bob", "bob-password"))
    broker = daemon(f"--auth.password_file={users}", f"--auth.jwt_keys={keys}",
                    f"--auth.jwt_issuer={ISSUER}", f"--auth.jwt_audience={AUDIENCE}")
    ctl = ctl_of(broker)
    clients = {"anonymous": broker.connected(), "password": as_user(broker, "bob"),
               "remembered": as_user(broker, "bob"), "scram": scram_client(broker),
               "old token": broker.connected(password=old.token()),
               "new token": broker.connected(password=new.token())}
    with contextlib.ExitStack() as stack:
        for client in clients.values():
            stack.enter_context(client)
        if keeps:
            ctl.text("config", "set", "auth.keep_connections", "true")
        if change == "removed key":
            key_set(keys, new)
        done = ctl.run(*command.split(), input=text)
        output = (done.stdout + done.stderr).decode()
        assert done.returncode == 0, output
        if keeps and revoked and change != "deleted user":
            assert f"kept by auth.keep_connections: {len(revoked)}" in output
            for client in clients.values():
                client.ping()
            output = ctl.text("config", "set", "auth.keep_connections", "false")
        assert (f"disconnected: {len(revoked)}" in output) == bool(revoked), output
        for login, client in clients.items():
            if login in revoked:
                client.expect(wire.DISCONNECT, reason=0x98)
            else:
                client.ping()


@pytest.mark.parametrize("by_command", [False, True])
def test_only_the_command_discards_the_messages_of_a_removed_user(daemon, tmp_path, by_command):
    users = written(tmp_path / "passwords", scram_line("bob", "secret"))
    broker = daemon(f"--auth.password_file={users}")
    for name in ("waiting", "empty"):
        with broker.connected(client_id=name, user="bob", password="secret",
                              **keep(wire.V5)) as client:
            client.subscribe((name, 1))
    with broker.connected() as sender:
        sender.publish("waiting", b"x", 1)
    if by_command:
        ctl_of(broker).text("passwd", "delete", "bob", "--force")
    else:
        users.write_text("")
        assert "removed users kept" in ctl_of(broker).text("config", "reload")
    assert bool(broker.ask("clients show", client="empty")) != by_command
    assert bool(broker.ask("clients show", client="waiting")) != by_command
