"""Our bridges to other sites: Debian's Mosquitto is the other one."""

import subprocess

import pytest

from support.bridged import Edge, Sites
from support.bridges import act, await_connected, bridge_of, pause, write_bridge
from support.certificates import Authority
from support.client import Client
from support.ctl import Ctl
from support.monitoring import ANY_PORT, metrics, value
from support.paths import DAEMON
from support.ports import free_port
from support.wait import wait_until
from support.wire import V5

# As the rows of bridged.Sites, seen from the other side.
ROWS = ("sensors/# both 1", "up/# in 2", "down/# out 2", "state/# both 1")


class OwnSites(Sites):
    """The bridge is ours, and the Mosquitto knows nothing of it."""

    def __init__(self, directory, broker, edge):
        self.given = edge
        super().__init__(directory, broker)

    def make_edge(self, directory, lines):
        return self.given

    def await_bridge(self):
        await_connected(self.broker.primary)


def test_messages_go_both_ways_with_other_names(daemon, tmp_path):
    edge = Edge(tmp_path, None)
    file = write_bridge(tmp_path / "b.conf", edge.port, 'line/# out 1 plant/ site7/',
                        'cmd/# in 1 "" site7/', "both/# both 1", "q0 out 0")
    broker = daemon(f"--bridge.file={file}", ANY_PORT)
    try:
        await_connected(broker)
        with (broker.connected(V5) as here, broker.connected(V5) as press,
              Client(edge.port, V5) as there,
              Client(edge.port, V5) as pump):
            there.connect()
            pump.connect()
            here.subscribe(("cmd/#", 1), ("both/#", 1))
            there.subscribe(("site7/line/#", 1), ("both/#", 1), ("q0", 0))
            press.publish("plant/line/t", "up", 1, retain=True)
            there.take("up", topic="site7/line/t")
            press.publish("q0", "fast", 0)
            there.take("fast")
            pump.publish("site7/cmd/stop", "down", 1)
            here.take("down", topic="cmd/stop")
            press.publish("both/a", "from here", 1)
            pump.publish("both/b", "from there", 1)
            for end in (here, there):
                assert {end.take().payload for _ in range(2)} == {b"from here", b"from there"}
            here.expect_silence()
            there.expect_silence()
        assert value(metrics(broker), "tandemq_bridge_up", bridge="west") == 1
        assert bridge_of(broker)["received"] == 2
    finally:
        edge.stop()


def test_nothing_is_lost_when_either_side_dies(pair, tmp_path):
    edge = Edge(tmp_path, None)
    cluster = pair(f"--bridge.file={write_bridge(tmp_path / 'b.conf', edge.port, *ROWS)}")
    cluster.await_sync()
    sites = OwnSites(tmp_path, cluster, edge)
    try:
        sites.survive(cluster.kill, sites.restart_edge, cluster.kill)
    finally:
        sites.close()


def test_a_backlog_for_an_unreachable_site_stops_no_client(daemon, tmp_path):
    port = free_port()
    file = write_bridge(tmp_path / "b.conf", port, "a out 1")
    broker = daemon(f"--bridge.file={file}", "--queue_full=block",
                    "--limits.bridge_queued_messages=100")
    wait_until(lambda: "cannot be reached" in bridge_of(broker).get("reason", ""), "the reason",
               broker.text)
    with broker.connected(V5) as client:
        client.publish("a", "early", 1)
    (tmp_path / "edge").mkdir()
    edge = Edge(tmp_path / "edge", None)
    write_bridge(file, edge.port, "a out 1")
    assert Ctl(broker.directory / "admin.sock").run("config", "reload").returncode == 0
    await_connected(broker)
    wait_until(lambda: bridge_of(broker)["queued"] == 0, "the early message to leave", broker.text)
    with Client(edge.port, V5) as there:
        there.connect()
        there.subscribe(("a", 1))
        client = broker.connected(V5)
        client.publish("a", "first", 1)
        there.take("first")
        client.drop()
    wait_until(lambda: bridge_of(broker)["queued"] == 0, "the acknowledgement", broker.text)
    assert bridge_of(broker)["sent"] == 2
    edge.kill()
    wait_until(lambda: bridge_of(broker)["state"] != "connected", "the loss", broker.text)
    with broker.connected(V5) as client:
        for n in range(150):
            client.publish("a", str(n), 1)
    assert bridge_of(broker)["queued"] == 100
    pause(broker)  # Until there is a subscriber.
    edge.start()
    with Client(edge.port, V5) as there:
        there.connect()
        there.subscribe(("a", 1))
        act(broker, "resume")
        for n in range(50, 150):
            there.take(str(n))
    edge.stop()
    # Without its bridge the session is left, and somebody has to decide.
    file.write_text("")
    assert Ctl(broker.directory / "admin.sock").run("config", "reload").returncode == 0
    broker.await_text("no longer has the bridge 'west'")


def test_a_message_that_is_too_large_for_the_site_holds_up_none(daemon, tmp_path):
    edge = Edge(tmp_path, None, "max_packet_size 1000")
    broker = daemon(f"--bridge.file={write_bridge(tmp_path / 'b.conf', edge.port, 'a out 1')}")
    try:
        await_connected(broker)
        with broker.connected(V5) as sender, Client(edge.port, V5) as there:
            there.connect()
            there.subscribe(("a", 1))
            sender.publish("a", "x" * 2_000, 1)
            sender.publish("a", "small", 1)
            there.take("small")
        broker.await_text("'$bridge/west/refused': it is larger than the other site accepts")
    finally:
        edge.stop()


def test_tls_and_passwords(daemon, tmp_path):
    authority = Authority(tmp_path / "authority")
    server, own = authority.issue("127.0.0.1"), authority.issue("plant7")
    port, passwords, secret = free_port(), tmp_path / "passwords", tmp_path / "secret"
    subprocess.run(["mosquitto_passwd", "-b", "-c", passwords, "plant7", "right"], check=True,
                   stderr=subprocess.DEVNULL)
    passwords.chmod(0o600)
    secret.write_text("wrong\n")
    edge = Edge(tmp_path, None, f"listener {port} 127.0.0.1", f"cafile {authority.pem}",
                f"certfile {server.cert}", f"keyfile {server.key}", "require_certificate true",
                f"password_file {passwords}")
    file = write_bridge(tmp_path / "b.conf", port, "a out 1", scheme="mqtts",
                        more=("user = plant7", f"password_file = {secret}"),
                        query=f"?ca={authority.pem}&cert={own.cert}&key={own.key}")
    broker = daemon(f"--bridge.file={file}")
    try:
        wait_until(lambda: bridge_of(broker)["state"] == "refused", "the refusal", broker.text)
        assert "check user, password_file" in bridge_of(broker)["reason"]
        secret.write_text("right\n")
        write_bridge(file, port, "a out 1", "b out 1", scheme="mqtts",
                     more=("user = plant7", f"password_file = {secret}"),
                     query=f"?ca={authority.pem}&cert={own.cert}&key={own.key}")
        assert Ctl(broker.directory / "admin.sock").run("config", "reload").returncode == 0
        await_connected(broker)
        # Somebody else's certificate.
        write_bridge(file, port, "a out 1", scheme="mqtts", query="")
        assert Ctl(broker.directory / "admin.sock").run("config", "reload").returncode == 0
        wait_until(lambda: "its certificate is refused" in bridge_of(broker).get("reason", ""),
                   "the reason")
    finally:
        edge.stop()


@pytest.mark.parametrize("line, complaint", [
    ("topic = a up 1", "b.conf:3: topic: 'up': expected"),
    ("colour = red", "b.conf:3: colour: the key is not known")])
@pytest.mark.once
def test_a_wrong_file_is_named(tmp_path, line, complaint):
    file = tmp_path / "b.conf"
    file.write_text(f"[west]\naddress = mqtt://localhost\n{line}\n")
    done = subprocess.run([DAEMON, f"--data.dir={tmp_path}/data", f"--bridge.file={file}"],
                          capture_output=True, text=True, timeout=10)
    assert done.returncode != 0 and complaint in done.stderr


def test_neither_site_can_change_the_name_of_this_one(daemon, tmp_path):
    edge = Edge(tmp_path, None)
    file = write_bridge(tmp_path / "b.conf", edge.port, '# in 1 "" hub/', "up out 1")
    broker = daemon(f"--bridge.file={file}")
    try:
        await_connected(broker)
        with broker.connected(V5) as here, Client(edge.port, V5) as there:
            there.connect()
            there.subscribe(("up", 1))
            here.subscribe(("down", 1))
            there.publish("hub/$bridge/site", "x" * 66000, 1, retain=True)
            there.publish("hub/down", "behind it", 1)
            here.take("behind it")
            assert [row["topic"] for row in broker.ask_rows("drops")
                    if row.get("reason") == "reserved_topic"] == ["$bridge/site"]
            name = broker.ask("bridge rename-site")["result"].split()[-1]
            here.publish("up", "renamed", 1)
            assert name in str(there.take("renamed").props)
    finally:
        edge.stop()


def test_the_client_ids_of_bridges_are_taken(daemon):
    broker = daemon()
    with Client(broker.port, V5) as client:
        client.connect("$bridge/west", reason=0x85)
