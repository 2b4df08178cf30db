"""`bridge test` names the step that fails, against real brokers: Debian's Mosquitto, and ours."""

import contextlib
import json
import re
import socket
import ssl
import subprocess

import pytest

from support.bridged import Edge
from support.bridges import await_connected, write_bridge
from support.certificates import PAST, Authority
from support.ctl import Ctl, ctl_of
from support.ports import free_port
from support.wait import TIMEOUT_S

OWN_KEY = "/proc/self/cwd/plant7.key"  # The same path names a different file for each node.


class Site:
    """A Mosquitto with TLS that wants a certificate and a password."""

    def __init__(self, directory):
        self.directory, self.port = directory, free_port()
        self.authority = Authority(directory / "authority")
        self.own = self.authority.issue("plant7")
        server = self.authority.issue("server", san="IP:127.0.0.1")
        passwords = directory / "passwords"
        subprocess.run(["mosquitto_passwd", "-b", "-c", passwords, "plant7", "right"], check=True,
                       stderr=subprocess.DEVNULL)
        passwords.chmod(0o600)
        self.secret = directory / "password"
        self.secret.write_text("right\n")
        self.edge = Edge(directory, None, f"listener {self.port} 127.0.0.1",
                         f"cafile {self.authority.pem}", f"certfile {server.cert}",
                         f"keyfile {server.key}", "require_certificate true",
                         f"password_file {passwords}")

    def file(self, host="127.0.0.1", port=None, ca=None, own=None):
        own = own or self.own
        path = self.directory / "bridges.conf"
        path.write_text("\n".join([
            "[west]", f"address = mqtts://{host}:{port or self.port}?ca={ca or self.authority.pem}"
            f"&cert={own.cert}&key={own.key}", "user = plant7", f"password_file = {self.secret}",
            "topic = sensors/# both 1"]) + "\n")
        return path


@pytest.fixture(name="site")
def fixture_site(tmp_path):
    site = Site(tmp_path)
    yield site
    site.edge.stop()


def steps_of(broker, code, *words):
    """The steps of both nodes, and what is said about the first that has failed."""
    done = Ctl(broker.directory / "admin.sock").run("--json", "bridge", "test", "west", *words)
    assert done.returncode == code, done.stdout + done.stderr
    rows = [json.loads(line) for line in done.stdout.splitlines()]
    return [row for row in rows if "step" in row], done.stderr.decode()


def failure_of(daemon, file, step, why):
    """Only this step fails, and it is named."""
    steps, text = steps_of(daemon(f"--bridge.file={file}"), 1)
    failed = [row for row in steps if row["result"] == "failed"]
    assert failed[0]["step"] == step and why in failed[0]["found"], steps
    assert f"the step '{step}' has failed" in text and why in text
    return steps


def test_all_steps_of_a_bridge_that_works(daemon, site):
    broker = daemon(f"--bridge.file={site.file()}")
    await_connected(broker)
    steps, _ = steps_of(broker, 0)
    assert [row["step"] for row in steps] == ["files", "name", "TCP", "TLS", "CONNECT", "limits",
                                              "subscribe", "round trip", "not tested", "not tested"]
    assert "--publish=TOPIC" in steps[-2]["found"] and "a restart" in steps[-1]["found"]
    assert "its certificate is valid for " in steps[3]["found"]
    assert "a window of 20 gives at most" in steps[7]["found"]
    # Undisturbed: the Mosquitto has seen one connection of the bridge itself.
    assert site.edge.text().count(" as tandemq.west (") == 1


def test_a_name_that_does_not_exist(daemon, site):
    failure_of(daemon, site.file(host="no-such-host.invalid"), "name", "no such name")


def test_a_closed_port(daemon, site):
    failure_of(daemon, site.file(port=free_port()), "TCP", "Connection refused")


def test_another_authority(daemon, site, tmp_path):
    failure_of(daemon, site.file(ca=Authority(tmp_path / "other").pem), "TLS",
               "its certificate is refused")


def test_a_certificate_for_another_name(daemon, site):
    failure_of(daemon, site.file(host="localhost"), "TLS", "does not match the host name")


def test_our_certificate_has_expired(daemon, site):
    old = site.authority.issue("old", dates=PAST)
    steps = failure_of(daemon, site.file(own=old), "files", "has expired")
    assert "certificate expired" in steps[-1]["found"], "the site refuses it, too"


def test_a_missing_file(daemon, site):
    site.secret.unlink()
    steps, text = steps_of(daemon(f"--bridge.file={site.file()}"), 1)
    assert steps[0]["step"] == "files" and str(site.secret) in text


def test_a_password_that_mqtt_cannot_send(daemon, site):
    site.secret.write_text("x" * 65_536 + "\n")
    failure_of(daemon, site.file(), "files", "more than 65,535 bytes")


def test_a_wrong_password(daemon, site):
    site.secret.write_text("wrong\n")
    failure_of(daemon, site.file(), "CONNECT", "check user, password_file and client_id")


def test_a_topic_that_the_login_may_not_read(daemon, tmp_path):
    """Mosquitto grants each subscription and then sends nothing, so the other site is ours."""
    rules = tmp_path / "acl"
    rules.write_text("topic read allowed/#\ntopic write #\n")
    other = daemon(f"--auth.acl_file={rules}")
    file = write_bridge(tmp_path / "b.conf", other.port, "allowed/# in 1", "secret/# in 1")
    steps = failure_of(daemon, file, "subscribe", "'secret/#' is denied")
    assert "'allowed/#' is granted" in [row["found"] for row in steps]


def test_test_messages_pass_a_strict_site_and_leave_nothing(daemon, tmp_path):
    rules = tmp_path / "acl"
    rules.write_text("topic readwrite allowed/#\ntopic read #\n")
    other = daemon(f"--auth.acl_file={rules}")
    broker = daemon(f"--bridge.file={write_bridge(tmp_path / 'b.conf', other.port, 't/# both 2')}")
    await_connected(broker)
    steps, _ = steps_of(broker, 0, "--publish=allowed/test")
    assert [row["step"] for row in steps[-3:]] == ["round trip", "publish", "not tested"]
    assert other.ask("status")["retained"]["count"] == 0
    assert [row["client"] for row in other.ask_rows("sessions list")] == ["tandemq.west"]
    assert "'publish' has failed: it refuses the message" in steps_of(broker, 1,
                                                                      "--publish=other")[1]
    assert "without wildcards" in steps_of(broker, 1, "--publish=allowed/#")[1]


def test_test_messages_pass_tls_to_mosquitto(daemon, site):
    steps, _ = steps_of(daemon(f"--bridge.file={site.file()}"), 0, "--publish=test")
    assert [row["step"] for row in steps[-3:]] == ["round trip", "publish", "not tested"]


def pair_with_own_keys(pair, site, tmp_path, monkeypatch, other_bridges=""):
    """Starts a pair in which each node reads the bridge's key from its own directory."""
    file = site.file()
    file.write_text(file.read_text().replace(str(site.own.key), OWN_KEY) + other_bridges)

    def own(name):
        (tmp_path / name).mkdir()
        monkeypatch.chdir(tmp_path / name)
        (tmp_path / name / "plant7.key").write_bytes(site.own.key.read_bytes())
        return ()

    cluster = pair(f"--bridge.file={file}", own=own)
    cluster.await_sync()
    await_connected(cluster.primary)
    return cluster


def test_the_standby_lacks_a_key_file(pair, site, tmp_path, monkeypatch):
    """A file that only the standby lacks is reported before a failover."""
    cluster = pair_with_own_keys(pair, site, tmp_path, monkeypatch)
    steps, _ = steps_of(cluster.primary, 0)
    assert [row["step"] for row in steps if row["node"] == "b"] == ["files", "name", "TCP", "TLS"]
    (tmp_path / "b" / "plant7.key").unlink()
    steps, text = steps_of(cluster.primary, 1)
    failed = [row for row in steps if row["result"] == "failed"]
    assert [(row["node"], row["step"]) for row in failed] == [("b", "files")]
    assert OWN_KEY in failed[0]["found"] and "node b" in text


def test_a_probe_that_began_earlier_does_not_answer_the_command(pair, site, tmp_path, monkeypatch):
    """The standby probes "west" first, and then waits for the TLS handshake of "east"."""
    with contextlib.ExitStack() as sockets:
        east = sockets.enter_context(socket.create_server(("127.0.0.1", free_port())))
        east.settimeout(TIMEOUT_S)
        address = f"mqtts://127.0.0.1:{east.getsockname()[1]}?ca={site.authority.pem}"
        cluster = pair_with_own_keys(pair, site, tmp_path, monkeypatch,
                                     f"[east]\naddress = {address}\ntopic = other/# out 1\n")
        for _ in ("the primary's bridge", "the standby's probe"):
            sockets.enter_context(east.accept()[0])
        (tmp_path / "b" / "plant7.key").unlink()
        command = ctl_of(cluster.primary).stream("bridge", "test", "west")
        sockets.enter_context(east.accept()[0])  # A new probe has begun.
        east.close()
    errors = command.communicate(timeout=TIMEOUT_S)[1].decode()
    assert command.returncode == 1 and "node b: the step 'files' has failed" in errors


def test_what_becomes_of_a_topic(daemon, tmp_path):
    file = write_bridge(tmp_path / "b.conf", free_port(), "line/# out 1 plant/ site7/", "cmd/# in 1")
    broker = daemon(f"--bridge.file={file}")
    text = Ctl(broker.directory / "admin.sock").text("bridge", "test", "west",
                                                     "--topic=plant/line/t")
    assert "goes out and is 'site7/line/t' there (topic = line/# out 1 plant/ site7/)" in text
    assert "published there: 'plant/line/t' does not come in" in text


def test_the_columns_are_aligned(daemon, site):
    broker = daemon(f"--bridge.file={site.file()}")
    titles, *rows = Ctl(broker.directory / "admin.sock").text("bridge", "test", "west").splitlines()
    assert {re.search(" (ok|note) ", row).start(1) for row in rows} == {titles.index("RESULT")}


def test_tls_asks_for_the_protocol_of_alpn(daemon, tmp_path):
    authority = Authority(tmp_path / "authority")
    own = authority.issue("server")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(own.cert, own.key)
    context.set_alpn_protocols(["x-amzn-mqtt-ca"])
    with socket.create_server(("127.0.0.1", 0)) as server:
        server.settimeout(30)
        file = write_bridge(tmp_path / "b.conf", server.getsockname()[1], "a out 1", scheme="mqtts",
                            query=f"?ca={authority.pem}&alpn=x-amzn-mqtt-ca")
        daemon(f"--bridge.file={file}")
        with context.wrap_socket(server.accept()[0], server_side=True) as link:
            assert link.selected_alpn_protocol() == "x-amzn-mqtt-ca"
