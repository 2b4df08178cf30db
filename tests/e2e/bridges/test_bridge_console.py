"""Bridges that an admin sets up over HTTP, without any file on a node."""

import base64

from support.admin_http import ADMIN_HTTP, Admin
from support.bridges import await_connected, listed
from support.certificates import Authority
from support.ctl import ctl_of
from support.ports import free_port
from support.profile import PASSWORD, USER
from support.wait import wait_until
from support.wire import V5

SECRET = "planted-Secret-7"


def west(address, *lines):
    return "\n".join(["[west]", f"address = {address}", f"user = {USER}", *lines])


def pem(path):
    return base64.b64encode(path.read_bytes()).decode()


def expect_carried(here, there, topic):
    with there.connected(V5) as reader, here.connected(V5) as device:
        reader.subscribe((topic, 1))
        device.publish(topic, topic, 1)
        reader.take(topic)


def test_a_bridge_with_uploaded_certificates_carries_messages_after_a_failover(pair, daemon, tmp_path):
    authority, port = Authority(tmp_path / "authority"), free_port()
    server, own = authority.issue("hub"), authority.issue("plant7")
    there = daemon(f"--listener=mqtts://127.0.0.1:{port}?cert={server.cert}&key={server.key}")
    (tmp_path / "bridges.conf").write_text("# No bridges yet.\n")
    cluster = pair(ADMIN_HTTP, f"--bridge.file={tmp_path / 'bridges.conf'}")
    cluster.await_sync()
    admin = Admin(cluster.standby)
    address = f"mqtts://127.0.0.1:{port}"
    lines = ("topic = a out 1", f"tls.ca = {pem(authority.pem)}", f"tls.cert = {pem(own.cert)}")
    text = west(address, *lines, f"tls.key = {pem(own.key)}", f"password = {PASSWORD}")
    steps = admin.rows("bridge try", text=text)
    assert {step["step"]: step["result"] for step in steps}["CONNECT"] == "ok"
    assert admin.rows("bridge set", text=text, dry_run=True)[0]["change"] == "bridges: added west"
    assert not listed(cluster.primary)
    admin.rows("bridge set", text=text, create=True)
    assert "exists already" in admin.refused("bridge set", text=text, create=True)
    await_connected(cluster.primary)
    expect_carried(cluster, there, "a")

    admin.rows("bridge set", text=west(address, *lines, "topic = b out 1", "tls.key = (stored)",
                                       "password = (stored)"))
    for node in cluster.nodes:
        assert "bridges.conf is outdated" in ctl_of(node).text("config", "reload")
    cluster.kill()
    cluster.launch()
    await_connected(cluster.primary)
    expect_carried(cluster, there, "b")


def test_no_secret_comes_back_or_goes_elsewhere_and_a_change_can_be_rolled_back(daemon, tmp_path):
    broker = daemon(ADMIN_HTTP, f"--audit.destination={tmp_path / 'audit'}")
    admin, address = Admin(broker), f"mqtt://127.0.0.1:{free_port()}"
    shown = admin.rows("bridge set", text=west(address, "topic = a out 1", f"password = {SECRET}"))
    added = shown[-1]["version"]
    shown += admin.rows("bridge set", text=west(address, "topic = b out 1", "password = (stored)"))
    (tmp_path / "file").write_text(SECRET)
    for command in ("bridge set", "bridge try"):
        assert "enter its password again" in admin.refused(
            command, text=west("mqtt://127.0.0.1:1", "topic = a out 1", "password = (stored)"))
        assert "a file of the node" in admin.refused(
            command, text=west(address, "topic = a out 1", f"password_file = {tmp_path / 'file'}"))

    ctl = ctl_of(broker)
    shown += ctl.rows("config", "rollback", str(added))
    settings = [row["note"] for row in admin.rows("bridge settings")]
    assert "topic = a out 1" in settings and "password = (stored)" in settings
    shown += ctl.rows("config", "rollback", "1")
    wait_until(lambda: not listed(broker), "the bridge to stop", broker.text)
    assert [row["state"] for row in admin.rows("bridge list", all=True)] == ["stopped"]
    admin.rows("bridge delete", name="west")
    assert not any("name" in row for row in admin.rows("bridge list", all=True))

    history = ctl.rows("config", "history")
    assert history[1]["change"] == "bridges: added west" and "console" in history[1]["author"]
    wait_until(lambda: "bridge delete" in (tmp_path / "audit").read_text(), "the audit trail")
    assert SECRET not in \
        f"{shown}{settings}{history}{broker.text()}{(tmp_path / 'audit').read_text()}"
