"""The topic rules of a token or a login response govern the connection, session and will."""

import json

import pytest

from support import wire
from support.ctl import ctl_of
from support.login_service import LONG_TIMEOUT, backend, url
from support.logins import written
from support.sessions import await_away, keep
from support.tokens import Key, key_set, token_options
from support.wait import wait_until

RULES = [{"permission": "deny", "action": "all", "topic": "line/secret"},
         {"permission": "deny", "action": "publish", "topic": "line/#", "qos": [2]},
         {"permission": "allow", "action": "all", "topic": "line/#"}]


def respond(login):
    acl = {"ann": {"acl": RULES}, "eve": {"acl": {"read": ["#"]}}}.get(login["username"], {})
    return 200, json.dumps({"result": "allow", **acl}).encode()


def test_a_response_restricts_busy_clients_and_wills(daemon):
    with backend(respond) as service:
        node = daemon(url(service), LONG_TIMEOUT)
        with (node.connected(user="ann", password="x") as ann,
              node.connected(user="bob", password="x") as bob):
            assert ann.publish("other", b"x", 1).reason == 0x87
            assert ann.publish("line/1", b"x", 2).reason == 0x87
            assert ann.subscribe("line/#", "#").codes == [0, 0x87]
            for _ in range(200):  # Enough for the fast path.
                bob.publish("line/secret", b"hidden")
                bob.publish("line/1", b"shown")
                ann.take(b"shown")
        with node.client(wire.V5) as client:
            client.connect(user="ann", password="x", will=wire.Will("other"), reason=0x87)
        with node.client(wire.V5) as client:
            client.connect(user="eve", password="x", reason=0x86)
        node.await_text("is not pub, sub or all")


@pytest.mark.once
@pytest.mark.parametrize("has_file", [False, True])
def test_the_rules_of_a_token_survive_a_failover(pair, tmp_path, has_file):
    key = Key(tmp_path, "ES256")
    file = written(tmp_path / "rules", "user bob\ntopic readwrite #\n")
    nodes = pair(*token_options(key_set(tmp_path / "keys", key)), "--mqtt.will_grace_s=0",
                 *([f"--auth.acl_file={file}"] if has_file else []))
    a, b = nodes.nodes
    session = {"client_id": "kept", "user": "ann", **keep(wire.V5)}
    with a.connected(password=key.token(acl=RULES), **session) as client:
        client.subscribe(("line/#", 1))
    await_away(a, "kept")
    with a.connected(user="ann", password=key.token(acl={"pub": ["gone"]}),
                     will=wire.Will("gone", b"x", retain=True)):
        nodes.await_equal()
        a.kill()
    nodes.promote(b, "--force")
    wait_until(lambda: any("topic" in row for row in b.ask_rows("retained list", filter="gone")),
               "the will", b.text)
    verdict = ctl_of(b).record("acl", "test", "receive", "line/secret", "--client=kept")
    assert not verdict["allowed"] and "topic rules" in verdict["reason"]
    with b.connected(user="bob", password=key.token(sub="bob")) as bob:
        bob.publish("line/secret", b"hidden", 1)
        bob.publish("line/1", b"shown", 1)
        # The new rules would deliver the hidden message if it had been queued.
        with b.connected(password=key.token(acl={"sub": ["#"]}), **session) as client:
            client.take(b"shown")
            bob.publish("line/secret", b"allowed", 1)
            client.take(b"allowed")
