"""The commands behind the console's pages Users, Certificates and Settings, through HTTP."""

import json
import shutil
import ssl

from support import profile, wire
from support.certificates import PAST, Authority
from support.console import linked_browser
from support.ctl import ctl_of
from support.logins import as_user, lets_in, scram_line, written
from support.monitoring import ANY_PORT
from support.ports import free_port
from support.wait import wait_until

NO_DELAYS = "--auth.max_failures=0"


class Admin:
    """An admin's session at one node, which keeps all responses in `seen`."""

    def __init__(self, node):
        self.browser, self.seen = linked_browser(node), ""

    def call(self, expected, command, arguments):
        status, body = self.browser.call(command, **arguments)
        assert status == expected, body
        self.seen += json.dumps(body)
        return body

    def __call__(self, command, /, **arguments):
        return self.call(200, command, arguments)

    def lines(self, command, /, **arguments):
        return "\n".join(row["change"] for row in self(command, **arguments))

    def refused(self, command, /, status=409, **arguments):
        return self.call(status, command, arguments)["error"]["text"]

    def setting(self, key):
        return next(row for row in self("config show") if row["key"] == key)


def test_users_come_and_go_through_the_standby_and_no_password_is_kept(pair, tmp_path):
    cluster = pair(ANY_PORT, NO_DELAYS,
                   own=lambda name: (f"--audit.destination={tmp_path / name}.audit",))
    cluster.await_sync()
    primary, admin = cluster.primary, Admin(cluster.standby)
    version = admin("config version")["version"]
    anna = {"user": "anna", "password": "anna-password"}
    assert "passwd: added anna" in admin.lines("passwd set", dry_run=True, **anna)
    assert "not the expected one" in admin.refused("passwd set", if_version=version + 1, **anna)
    assert not lets_in(primary, **anna)
    saved = admin("passwd set", if_version=version, **anna)[-1]
    assert (saved["done"], saved["version"]) == ("added", version + 1)

    hashed = scram_line("", "fleet-password")
    text = "".join(f"Pump{number}{hashed}" for number in range(1_200)) + "bob:bob-password\n"
    assert "line 1202" in admin.refused("passwd import", text=text + "stray-password\n")
    assert "1200 with a hash, 1 with a plain password" in admin.lines("passwd import", text=text)
    assert lets_in(primary, "Pump7", "fleet-password") and lets_in(primary, "bob", "bob-password")
    *users, totals = admin("passwd list")
    assert len({row["user"] for row in users}) == totals["total"] == 1_203
    *users, totals = admin("passwd list", search="pump119", limit=3)
    assert (len(users), totals["matching"]) == (3, 11)

    with as_user(primary, "anna") as first, as_user(primary, "anna") as second:
        assert admin("passwd list", connected=True, search="ann")[:-1] == [
            {"user": "anna", "kind": "argon2id", "clients": 2}]
        assert admin("passwd list", connected=True, search="pump119")[-1]["matching"] == 0
        assert "would be disconnected: 2" in admin.lines("passwd delete", user="anna", dry_run=True)
        admin("passwd delete", user="anna")
        for client in (first, second):
            client.expect(wire.DISCONNECT, reason=0x98)

    assert not any("password" in row for row in admin("passwd generate", user=["v"], dry_run=True))
    generated = admin.browser.call("passwd generate", user=["valve"])[1][0]
    assert lets_in(primary, **generated)
    assert "exists" in admin.refused("passwd generate", user=["valve"])
    admin.refused("passwd list", status=400, password_file="/etc/passwd")
    assert primary.ask_rows("config history")[-1]["author"].endswith(", console")

    audit = tmp_path / "a.audit"
    cluster.until(lambda: audit.read_text().count("passwd generate") == 3, "the audit lines")
    kept = admin.seen + audit.read_text() + (tmp_path / "b.audit").read_text() + cluster.text()
    secrets = ("anna-password", "bob-password", "stray-password", generated["password"],
               hashed.strip().rpartition("$")[2], "$argon2id$")
    assert not [secret for secret in secrets if secret in kept]


def test_the_first_user_says_what_changes_for_anonymous_clients(daemon, tmp_path):
    broker = daemon(profile.OPEN, ANY_PORT, NO_DELAYS)
    admin, ctl = Admin(broker), ctl_of(broker)
    assert admin("passwd list") == [
        {"total": 0, "matching": 0, "item": "passwd", "items": ["passwd"]}]
    assert lets_in(broker, "anna", "anything")
    said = admin.lines("passwd set", user="anna", password="right", kind="scram")
    assert "needs the right password" in said and "set auth.anonymous to false" in said
    assert lets_in(broker, "anna", "right") and not lets_in(broker, "anna", "anything")

    said = ctl.text("passwd", "import", written(tmp_path / "users", scram_line("bob", "b")))
    assert "added bob" in said and "anonymous" not in said
    assert "removed bob" in ctl.text("passwd", "delete", "bob", "--dry-run")
    assert ctl.rows("passwd", "list", "--search=BO") == [
        {"user": "bob", "kind": "scram-sha-256", "clients": 0}]
    assert "no option --password" in ctl.refused("passwd", "set", "anna", "--password=x", code=2)


def test_a_setting_outlasts_reloads_and_a_restart_and_is_rolled_back(pair):
    key = "limits.max_inflight"
    cluster = pair(ANY_PORT, f"--{key}=5",
                   "--auth.http_url=http://127.0.0.1:1/login?key=url-secret")
    cluster.await_sync()
    admin, direct = Admin(cluster.standby), Admin(cluster.primary)
    assert "'5' to '7'" in admin.lines("config set", key=key, value=["7"])
    assert "expected a number" in admin.refused("config set", key=key, value=["0"])
    for other in ("vip.command", "auth.acl_file", "follower.listen"):
        assert "not a shared setting" in admin.refused("config set", key=other, value=["/bin/sh"])
        assert not admin.setting(other)["editable"]
    assert admin.setting("auth.http_url")["hidden"] and "url-secret" not in admin.seen

    cluster.standby.restart()
    cluster.await_sync()
    for node in cluster.nodes:
        ctl_of(node).text("config", "reload")
        ctl_of(node).text("config", "pull")
    shown = direct.setting(key)
    assert (shown["value"], shown["changed"], shown["editable"]) == ("7", True, True)
    assert len(direct("config history")) == 2

    direct("config unset", key=key)
    assert direct.lines("config history", version=3) == f"{key}: '7' to '100'"
    assert "'100' to '5'" in direct.lines("config rollback", version=1, dry_run=True)
    direct("config rollback", version=1, if_version=3)
    assert direct.setting(key)["value"] == "5"


def test_the_stored_mail_password_goes_to_no_other_server(daemon):
    admin = Admin(daemon(ANY_PORT))
    first, other = "smtp://127.0.0.1:1", "smtp://127.0.0.1:2"
    saved = admin("alert set", smtp=first, smtp_user="mq", smtp_password="first",
                  to="anna@example.com", **{"from": "mq@example.com"})[-1]
    admin("alert set", smtp=first, to="bob@example.com")
    assert "password again" in admin.refused("alert set", smtp=other)
    admin("config unset", key="alert.smtp")
    assert "password again" in admin.refused("config set", key="alert.smtp", value=[other])
    admin("alert set", smtp=other, smtp_password="second")
    admin("config rollback", version=saved["version"])
    assert admin.setting("alert.smtp")["value"] == first


def test_polls_and_checks_of_a_draft_are_audited_once(daemon, tmp_path):
    audit = tmp_path / "audit"
    broker = daemon(ANY_PORT, f"--audit.destination={audit}")
    admin = Admin(broker)
    for number in range(3):
        admin("clients list")
        admin("acl check", rules=f"topic read hall/{number}\n")
        admin("publish", topic="hall/1", payload="21.5")
    wait_until(lambda: audit.read_text().count('"publish"') == 3, "the audit lines", broker.text)
    assert [audit.read_text().count(name) for name in ("clients list", "acl check")] == [1, 1]


def test_a_certificate_is_uploaded_and_its_ca_is_downloaded(daemon, tmp_path):
    authority, port = Authority(tmp_path / "company"), free_port()
    old = authority.issue("old", san="DNS:localhost,DNS:old.example")
    cert = shutil.copy(old.cert, tmp_path / "tls.crt")
    key = shutil.copy(old.key, tmp_path / "tls.key")
    broker = daemon(f"--listener=mqtts://0.0.0.0:{port}?cert={cert}&key={key}", ANY_PORT,
                    f"--audit.destination={tmp_path / 'audit'}")
    admin = Admin(broker)
    row, = admin("tls list")
    assert (row["subject"], row["issuer"], row["names"], row["item"], row["has_ca"]) == (
        "CN=old", "CN=company", ["localhost", "old.example"], f"{port}.cert", False)
    assert row["fingerprint"].replace(":", "").lower() == old.fingerprint()
    assert "CN=company" in admin.refused("tls ca")

    def upload(certificate, key_of=None):
        return {"cert_pem": certificate.cert.read_text() + authority.pem.read_text(),
                "key_pem": (key_of or certificate).key.read_text()}

    new = authority.issue("new")
    assert "does not match" in admin.refused("tls set", **upload(new, old))
    assert "has expired" in admin.refused("tls set", **upload(authority.issue("past", dates=PAST)))
    admin.refused("tls set", status=400, cert=str(new.cert), key=str(new.key))
    assert "no longer valid for old.example" in admin.lines("tls set", force=True, **upload(new))
    assert ssl.get_server_certificate(("127.0.0.1", port)) == new.cert.read_text()
    assert admin("tls ca")["pem"] == ctl_of(broker).text("tls", "ca") == authority.pem.read_text()
    audit = tmp_path / "audit"
    wait_until(lambda: audit.read_text().count("cert_pem") == 3, "the audit lines", broker.text)
    assert new.key.read_text().splitlines()[1] not in admin.seen + audit.read_text() + broker.text()
