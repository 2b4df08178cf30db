"""However a user is removed, its wills are not published, and its sessions end or are reported."""

import concurrent.futures
import contextlib

import pytest

from support import wire
from support.broadcasts import import_sessions
from support.client import Client
from support.ctl import ctl_of
from support.login_service import backend, url
from support.logins import as_user, scram_line, written
from support.ports import free_port
from support.profile import USER
from support.revocations import PUMP_KEY, VALVE_KEY, PskClient
from support.sessions import await_away, keep
from support.tls_client import TlsListener
from support.tokens import AUDIENCE, ISSUER, Key, key_set
from support.wait import wait_until

pytestmark = pytest.mark.once

ANNA, BOB = (scram_line(user, f"{user}-password") for user in ("anna", "bob"))
NO_GRACE = "--mqtt.will_grace_s=0"  # A new primary publishes the stored wills in its first step.
ORPHAN = "orphaned_session"


def will_of(name, delay_s=0):
    return wire.Will(f"gone/{name}", retain=True, props={"will_delay": delay_s})


def populate(node, user, connect):
    """Leaves a session with a message, and an empty one with a delayed will. Returns a connected
    client with a will."""
    with connect(client_id=f"{user}-waiting", **keep(wire.V5)) as client:
        client.subscribe((f"orders/{user}", 1))
    with connect(client_id=f"{user}-empty", will=will_of(f"{user}/late", 90),
                 **keep(wire.V5)) as client:
        client.publish(f"orders/{user}", b"x", 1)
    for name in ("waiting", "empty"):
        await_away(node, f"{user}-{name}")
    return connect(client_id=f"{user}-online", will=will_of(user))


def by_password(node, user):
    return lambda **options: as_user(node, user, **options)


def published_wills(node):
    return {row["topic"] for row in node.ask_rows("retained list", filter="gone/#")
            if "topic" in row}


def expect_only_bob_removed(node, may_return=False):
    found = wait_until(lambda: node.problem(ORPHAN), "the problem", node.text)
    assert found.startswith("bob-waiting: Its user 'bob'") and "\n" not in found
    wait_until(lambda: bool(node.ask("clients show", client="bob-empty")) == may_return,
               "the fate of the empty session", node.text)
    assert not published_wills(node) & {"gone/bob", "gone/bob/late"}


@pytest.mark.parametrize("other_login", ["password", "token", "certificate", "service"])
def test_a_start_removes_only_the_user_that_has_left_the_file(daemon, tmp_path, other_login):
    users = written(tmp_path / "users", BOB + (ANNA if other_login == "password" else ""))
    with contextlib.ExitStack() as stack:
        options, login = [], {"user": "anna", "password": "anna-password"}
        if other_login == "token":
            key = Key(tmp_path, "ES256", "key")
            options = [f"--auth.jwt_keys={key_set(tmp_path / 'keys', key)}",
                       f"--auth.jwt_issuer={ISSUER}", f"--auth.jwt_audience={AUDIENCE}"]
            login["password"] = key.token(sub="anna")
        elif other_login == "service":
            options = [url(stack.enter_context(backend()))]
        elif other_login == "certificate":
            listener = TlsListener(tmp_path).asks_clients()
            options, login = [listener.option()], {"certificate": listener.authority.issue("anna")}
        node = daemon(f"--auth.password_file={users}", NO_GRACE, *options)
        port = listener if other_login == "certificate" else node
        stack.enter_context(populate(node, "anna", lambda **more: port.connected(**login, **more)))
        stack.enter_context(populate(node, "bob", by_password(node, "bob")))
        node.stop()
        users.write_text(users.read_text().replace(BOB, ""))
        node.start()
    expect_only_bob_removed(node, may_return=other_login != "password")
    assert published_wills(node) == {"gone/anna"}
    assert node.ask("clients show", client="anna-empty")


def test_a_rollback_of_a_stopped_node_removes_a_user(daemon, tmp_path):
    node = daemon(f"--auth.password_file={written(tmp_path / 'users', ANNA)}", NO_GRACE)
    ctl_of(node).text("passwd", "set", "bob", "--kind=scram", input=b"bob-password")
    with populate(node, "bob", by_password(node, "bob")):
        node.stop()
    ctl_of(node).text("config", "rollback", "1", f"--data-dir={node.directory}/data", "--force")
    node.start()
    expect_only_bob_removed(node)


def test_a_reload_removes_a_user_from_a_file_that_is_not_replicated(daemon, tmp_path):
    users, port = written(tmp_path / "users", BOB), free_port()
    node = daemon(f"--listener=mqtt://127.0.0.1:{port}?auth.password_file={users}",
                  "--auth.anonymous=true")

    def connect(**options):
        client = Client(port)
        client.connect(user="bob", password="bob-password", **options)
        return client

    with populate(node, "bob", connect):
        users.write_text(ANNA)
        ctl_of(node).text("config", "reload")
    expect_only_bob_removed(node)


def test_a_revoked_device_loses_its_will_and_its_session_is_reported(daemon, tmp_path):
    listener = TlsListener(tmp_path)
    authority, device = listener.authority, listener.authority.issue("bob")
    node = daemon(listener.asks_clients(crl=authority.crl()).option(), "--auth.anonymous=true")
    with populate(node, "bob", lambda **options: listener.connected(device, **options)):
        authority.revoke(device)
        authority.crl()
        ctl_of(node).text("config", "reload")
    expect_only_bob_removed(node, may_return=True)


@pytest.mark.parametrize("address", ["0.0.0.0", "127.0.0.1"])
def test_a_removed_pre_shared_key_reaches_an_offline_device(daemon, tmp_path, address):
    keys, port = written(tmp_path / "keys", f"anna:{VALVE_KEY}\nbob:{PUMP_KEY}\n"), free_port()
    node = daemon(f"--listener=mqtts://{address}:{port}?psk={keys}", "--auth.anonymous=true")

    def connect(**options):
        client = PskClient("127.0.0.1", port, "bob", PUMP_KEY, "-tls1_3")
        client.connect(**options)
        return client

    with populate(node, "bob", connect) as online:
        online.send(wire.disconnect())
        assert online.receive() is None
    keys.write_text(f"anna:{VALVE_KEY}\n")
    ctl_of(node).text("config", "reload")
    expect_only_bob_removed(node, may_return=True)
    ctl_of(node).text("sessions", "delete", "bob-empty")  # A delayed will would be due now.
    assert not published_wills(node)


def test_a_kept_session_is_a_problem_until_its_client_returns(daemon, tmp_path):
    users = written(tmp_path / "users", ANNA + BOB)
    with backend() as service:  # With it, any name may be valid.
        node = daemon(f"--auth.password_file={users}", url(service))
        with populate(node, "bob", by_password(node, "bob")):
            for text in (ANNA, ""):
                users.write_text(text)
                ctl_of(node).text("config", "reload")
        node.stop()
        node.start()
        expect_only_bob_removed(node, may_return=True)
        as_user(node, "bob", client_id="bob-waiting", will=will_of("back"), **keep(wire.V5)).drop()
        await_away(node, "bob-waiting")
        wait_until(lambda: not node.problem(ORPHAN), "the end of the problem", node.text)
        assert published_wills(node) == {"gone/back"}


def test_the_next_primary_completes_an_interrupted_removal(pair, proxy):
    nodes = pair(peer_ports=proxy.between)
    a, b = nodes.nodes
    import_sessions(a, 30_000, qos=1)  # Their ends take 100 KB of the log, in many records.
    populate(a, USER, a.connected).drop()
    nodes.await_equal()
    proxy.to["b"].bytes_per_s = 200_000  # Small chunks, so that the stall is exact.
    proxy.to["b"].stall(after_bytes=70_000)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        pool.submit(a.ctl, "passwd", "delete", USER, "--force")
        nodes.until(lambda: b.says(f"removed {USER}"), "the version on the standby")
        a.kill()
    proxy.cut()
    nodes.promote(b, "--force")
    b.await_text("start: sessions of removed users ended")
    assert not [row for row in b.ask_rows("sessions list") if "client" in row]
    assert f"gone/{USER}/late" not in published_wills(b)
