"""Which edit of a TLS file disconnects which client. long/test_revocation_table.py has a pair."""

import contextlib
import itertools

import pytest

from support import wire
from support.client import Client
from support.ctl import ctl_of
from support.ports import free_port
from support.profile import OPEN
from support.revocations import REVOKED, TlsLogins, accepted_logins, logged_in
from support.sessions import await_away
from support.wait import wait_until


@pytest.fixture(scope="module")
def tls(tmp_path_factory):
    return TlsLogins(tmp_path_factory.mktemp("pki"), "127.0.0.1", [free_port() for _ in range(3)])


@pytest.fixture
def listeners(tls, tmp_path):
    tls.session = None  # Each daemon has its own ticket keys.
    for name, text in tls.files.items():
        (tmp_path / name).write_text(text)
    return [f"--listener={url}" for url in tls.listeners("127.0.0.1", tmp_path)]


@pytest.fixture
def ctl(daemon, listeners):
    return ctl_of(daemon(*listeners))


@pytest.fixture
def node(daemon, listeners):
    """A broker without access rules, whose wills do not wait after a start."""
    return daemon(*listeners, OPEN, "--mqtt.will_grace_s=0")


def test_an_edit_ends_exactly_the_logins_that_it_revokes(ctl, tls, tmp_path):
    logins = tls.logins()
    with contextlib.ExitStack() as stack:
        clients = {}
        for change, (name, text, revoked) in tls.edits.items():
            for login in logins.keys() - clients.keys():
                clients[login] = stack.enter_context(logins[login]())
            (tmp_path / name).write_text(text)
            output = ctl.text("config", "reload")
            assert (f"disconnected: {len(revoked)}" in output) == bool(revoked), (change, output)
            for login in revoked:
                clients.pop(login).expect(wire.DISCONNECT, reason=REVOKED)
            for client in clients.values():
                client.ping()
            assert not accepted_logins({login: logins[login] for login in revoked}), change
            (tmp_path / name).write_text(tls.files[name])
            assert "disconnected" not in ctl.text("config", "reload")


def leave_delayed_wills(node, logins, topic):
    for name, log_in in logins.items():
        will = wire.Will(f"{topic}/{name}", retain=True, props={"will_delay": 3600})
        with log_in(client_id=name, will=will, props={"session_expiry": 3600}):
            pass
        await_away(node, name)


def published_wills(node, logins, topic):
    """Ends the sessions, so that their wills are due. Returns the logins whose will has come."""
    for name in logins:
        node.ask("sessions delete", client=name)
    rows = node.ask_rows("retained list", filter=f"{topic}/#")
    return {row["topic"].split("/")[1] for row in rows if "topic" in row}


@pytest.mark.once
@pytest.mark.parametrize("way", ["reload", "start"])
def test_an_edit_discards_exactly_the_delayed_wills_that_it_revokes(node, tls, tmp_path, way):
    ctl, logins = ctl_of(node), tls.logins()
    for change, (name, text, revoked) in tls.edits.items():
        tls.session = None
        leave_delayed_wills(node, logins, change)
        (tmp_path / name).write_text(text)
        if way == "reload":
            ctl.text("config", "reload")
        else:
            node.stop()
            node.start()
        assert published_wills(node, logins, change) == logins.keys() - revoked, change
        (tmp_path / name).write_text(tls.files[name])
        ctl.text("config", "reload")


@pytest.mark.once
def test_a_delayed_will_survives_other_trust_in_its_ca_and_a_rotation(node, tls, tmp_path):
    ctl = ctl_of(node)
    logins = {name: tls.logins()[name] for name in ("stored CA", "other CA")}
    for keeps, expected in (("false", {"stored CA"}), ("true", logins.keys())):
        ctl.text("config", "set", "auth.keep_connections", keeps)
        leave_delayed_wills(node, logins, keeps)
        (tmp_path / "ca").write_text(authorities_of(tls)[1])
        ctl.text("config", "reload", "--force")
        assert published_wills(node, logins, keeps) == expected
        (tmp_path / "ca").write_text(tls.files["ca"])
        ctl.text("config", "reload", "--force")


def test_a_rotation_keeps_connections_but_no_login_in_progress(ctl, tls, tmp_path):
    ctl.text("config", "set", "auth.keep_connections", "true")
    before_handshake, before_connect = Client(tls.ports[0]), tls.handshake("cert")
    innocent = tls.handshake("other cert")
    with logged_in(tls.handshake("cert")) as connected:
        (tmp_path / "crl").write_text(tls.edits["CRL: the device"][1])
        assert "kept by auth.keep_connections: 1" in ctl.text("config", "reload")
        before_handshake.socket = tls.contexts["cert"].wrap_socket(before_handshake.socket,
                                                                   server_hostname="localhost")
        assert not logged_in(before_handshake) and not logged_in(before_connect)
        with logged_in(innocent):
            connected.ping()
            assert "disconnected: 1" in ctl.text("config", "set", "auth.keep_connections", "false")
        connected.expect(wire.DISCONNECT, reason=REVOKED)


def authorities_of(tls):
    """Returns the texts of a root, of a CA below it, and of another root."""
    end = "-----END CERTIFICATE-----\n"
    return [text + end for text in tls.files["ca"].split(end)[:3]]


def test_an_issuing_ca_that_another_root_disables_is_a_warning(ctl, tls, tmp_path):
    root, issuing, other = authorities_of(tls)
    for text, warns in ((issuing, False), (issuing + other, True), (issuing + other + root, False)):
        (tmp_path / "ca").write_text(text)
        ctl.text("config", "reload", "--force")
        assert ("/CN=stored is not trusted" in str(ctl.rows("tls", "list"))) == warns


@pytest.mark.once
def test_an_unrelated_root_changes_the_trust_in_a_ca_only_with_force(ctl, tls, tmp_path):
    root, issuing, other = authorities_of(tls)
    files = [issuing, issuing + root, issuing + other, issuing + root + other]
    for before, after in itertools.permutations(files, 2):
        (tmp_path / "ca").write_text(before)
        ctl.text("config", "reload", "--force")
        (tmp_path / "ca").write_text(after)
        is_harmful = {before, after} == {issuing, issuing + other}
        if is_harmful:
            assert "CN=stored" in ctl.refused("config", "reload")
        else:
            ctl.text("config", "reload")
        is_trusted = (before if is_harmful else after) != issuing + other
        assert bool(accepted_logins({"mill": tls.logins()["stored CA"]})) == is_trusted


@pytest.mark.once
@pytest.mark.parametrize("adds_root", [True, False])
def test_a_start_does_not_change_the_trust_in_a_ca_by_accident(daemon, tls, tmp_path, adds_root):
    _, issuing, other = authorities_of(tls)
    for name, text in {**tls.files, "ca": issuing if adds_root else issuing + other}.items():
        (tmp_path / name).write_text(text)
    broker = daemon(f"--listener={tls.listeners('0.0.0.0', tmp_path)[0]}")
    (tmp_path / "ca").write_text(issuing + other if adds_root else issuing)
    assert "CN=stored" in str(broker.ask_rows("config diff"))
    broker.stop()
    broker.start()
    wait_until(lambda: "CN=stored" in str(broker.ask_rows("problems")), "the problem", broker.text)
    assert bool(accepted_logins({"mill": tls.logins()["stored CA"]})) == adds_root
