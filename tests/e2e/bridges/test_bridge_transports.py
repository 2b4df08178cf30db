"""Bridges over WebSocket and through an HTTP proxy, with real peers: a tandemq, and Debian's
Mosquitto and Tinyproxy."""

import base64
import json
import os
import socket
import subprocess

import pytest

from support.bridges import await_connected, bridge_of, login_lines
from support.certificates import Authority
from support.client import TIMEOUT_S
from support.ctl import ctl_of
from support.paths import TOOLS
from support.ports import free_port, is_listening
from support.wait import wait_until
from support.wire import V5

PROXY_PASSWORD = "proxysecret7"
MQTT_STEPS = ["CONNECT", "limits", "subscribe", "round trip"]


@pytest.fixture(name="tinyproxy")
def fixture_tinyproxy(tmp_path):
    """A function that starts a proxy with these settings, and returns its address parameter."""
    started = []

    def start(*lines):
        port = free_port()
        conf, log = tmp_path / f"proxy-{port}.conf", tmp_path / f"proxy-{port}.log"
        conf.write_text("\n".join([f"Port {port}", "Listen 127.0.0.1", "Timeout 600", *lines, ""]))
        with log.open("wb") as output:
            started.append(subprocess.Popen([TOOLS / "tinyproxy", "-d", "-c", conf],
                                            stdout=output, stderr=output))
        wait_until(lambda: is_listening(port), "Tinyproxy to listen", log.read_text)
        return f"proxy=http://127.0.0.1:{port}"

    yield start
    for process in started:
        process.kill()
        process.wait()


@pytest.fixture(name="hub")
def fixture_hub(daemon, tmp_path):
    """A tandemq with an address for each scheme. Its certificate is for the name localhost only."""
    authority = Authority(tmp_path / "authority")
    own = authority.issue("server", san="DNS:localhost")
    keys, ca = f"cert={own.cert}&key={own.key}", f"ca={authority.pem}"
    ws, wss, mqtts = free_port(), free_port(), free_port()
    hub = daemon(f"--listener=ws://127.0.0.1:{ws}", f"--listener=mqtts://127.0.0.1:{mqtts}?{keys}",
                 f"--listener=wss://127.0.0.1:{wss}/deep/path?{keys}")
    hub.urls = {"mqtt": f"mqtt://127.0.0.1:{hub.port}", "mqtts": f"mqtts://localhost:{mqtts}?{ca}",
                "ws": f"ws://127.0.0.1:{ws}", "wss": f"wss://localhost:{wss}/deep/path?{ca}"}
    return hub


def through(url, proxy):
    return url + ("&" if "?" in url else "?") + proxy


def proxy_login(file, password):
    file.write_text(f"{password}\n")
    return f"&proxy_user=plant&proxy_password_file={file}"


def bridge_option(directory, *addresses):
    file = directory / "bridges.conf"
    file.write_text("\n".join(["[west]", *(f"address = {address}" for address in addresses),
                               "topic = up/# out 2", "topic = down/# in 2", *login_lines(directory),
                               ""]))
    return f"--bridge.file={file}"


def steps_of(broker, code):
    done = ctl_of(broker).run("--json", "bridge", "test", "west")
    assert done.returncode == code, done.stdout + done.stderr
    rows = [json.loads(line) for line in done.stdout.splitlines()]
    return [row for row in rows if row.get("result") in ("ok", "failed")]


def exchange(broker, site, large_size=500_000):
    """Small messages and one of many frames cross the bridge in both directions."""
    payloads = [b"first", os.urandom(large_size), *(b"%d" % n for n in range(5))]
    await_connected(broker)
    with broker.connected(V5) as here, site.connected(V5) as there:
        here.subscribe(("down/#", 1))
        there.subscribe(("up/#", 1))
        for sender, receiver, topic in ((here, there, "up/a"), (there, here, "down/a")):
            for payload in payloads:
                sender.publish(topic, payload, 1)
            for payload in payloads:
                receiver.take(payload, topic=topic)


@pytest.mark.parametrize("scheme, proxied, expected", [
    ("ws", False, ["WebSocket"]), ("wss", False, ["TLS", "WebSocket"]),
    ("mqtt", True, ["proxy"]), ("mqtts", True, ["proxy", "TLS"])])
def test_messages_cross_to_a_tandemq(daemon, hub, tinyproxy, tmp_path, scheme, proxied, expected):
    url = through(hub.urls[scheme], tinyproxy()) if proxied else hub.urls[scheme]
    broker = daemon(bridge_option(tmp_path, url))
    exchange(broker, hub)
    assert [row["step"] for row in steps_of(broker, 0)] == ["files", "name", "TCP", *expected,
                                                            *MQTT_STEPS]


def test_messages_cross_a_websocket_of_mosquitto(daemon, mosquitto, tmp_path):
    port = free_port()
    site = mosquitto("allow_anonymous true", f"listener {port} 127.0.0.1", "protocol websockets",
                     "socket_domain ipv4")
    broker = daemon(bridge_option(tmp_path, f"ws://127.0.0.1:{port}/mqtt"))
    exchange(broker, site, 70_000)  # See findings/mosquitto_websocket_slow.sh.


def test_a_failover_with_wss_behind_a_proxy_with_a_login(pair, hub, tinyproxy, tmp_path):
    proxy = tinyproxy(f"BasicAuth plant {PROXY_PASSWORD}")
    login = proxy_login(tmp_path / "proxy.password", PROXY_PASSWORD)
    cluster = pair(bridge_option(tmp_path, through(hub.urls["wss"], proxy + login)))
    cluster.await_sync()
    exchange(cluster.primary, hub)
    assert [row["step"] for row in steps_of(cluster.primary, 0) if row["node"] == "b"] == [
        "files", "name", "TCP", "proxy", "TLS", "WebSocket"]
    with hub.connected(V5) as there:
        there.subscribe(("up/numbers", 2))
        with cluster.connected(V5) as here:
            for number in range(30):
                here.publish("up/numbers", str(number), 2)
        cluster.await_sync()
        cluster.kill()
        cluster.launch()
        with cluster.connected(V5) as here:
            here.publish("up/numbers", "30", 2)
        for number in range(31):
            there.take(str(number))


def test_the_proxy_password_is_read_for_each_connection_and_never_shown(daemon, hub, tinyproxy,
                                                                        tmp_path):
    file, wrong = tmp_path / "proxy.password", f"old{PROXY_PASSWORD}"
    proxy = tinyproxy(f"BasicAuth plant {PROXY_PASSWORD}") + proxy_login(file, wrong)
    broker = daemon(bridge_option(tmp_path, through(hub.urls["ws"], proxy)))
    wait_until(lambda: "it refuses the login" in bridge_of(broker).get("reason", ""), "the reason",
               broker.text)
    shown = str(steps_of(broker, 1))
    file.write_text(f"{PROXY_PASSWORD}\n")
    await_connected(broker)
    shown += ctl_of(broker).text("bridge", "show", "--settings")
    shown += ctl_of(broker).text("bridge", "show", "west")
    shown += broker.text()
    assert PROXY_PASSWORD not in shown
    for password in (wrong, PROXY_PASSWORD):
        assert base64.b64encode(f"plant:{password}".encode()).decode() not in shown


def test_bridge_test_names_the_step_that_fails(daemon, hub, tinyproxy, tmp_path):
    ws, open_proxy = hub.urls["ws"], tinyproxy()
    closed = free_port()
    cases = [
        (f"{ws}?{open_proxy}&proxy_user=a&proxy_password_file={tmp_path}/none", "files",
         "proxy_password_file: "),
        (f"{ws}?proxy=http://127.0.0.1:{closed}", "TCP", f"proxy 127.0.0.1:{closed}: it cannot be"),
        (f"{ws}?{tinyproxy('BasicAuth a b')}", "proxy", "407: it requires a login"),
        (f"{ws}?{tinyproxy('ConnectPort 443')}", "proxy", "403: its rules forbid"),
        (f"ws://127.0.0.1:{closed}?{open_proxy}", "proxy", "cannot resolve or reach"),
        (through(hub.urls["wss"].replace("localhost", "127.0.0.1"), open_proxy), "TLS",
         "does not match the host name"),
        (f"{ws}/other", "WebSocket", "404: it has no WebSocket at this path"),
        (f"ws://127.0.0.1:{hub.port}", "WebSocket", "this is not a WebSocket"),
    ]
    broker = daemon(bridge_option(tmp_path, *(address for address, _, _ in cases)))
    failed = [row for row in steps_of(broker, 1) if row["result"] == "failed"]
    assert [row["step"] for row in failed] == [step for _, step, _ in cases]
    for row, (_, _, text) in zip(failed, cases):
        assert text in row["found"]


def test_the_proxy_gets_the_name_and_its_response_is_bounded(daemon, tmp_path):
    with socket.create_server(("127.0.0.1", 0)) as server:
        server.settimeout(TIMEOUT_S)
        address = f"mqtt://hub.invalid?proxy=http://127.0.0.1:{server.getsockname()[1]}"
        broker = daemon(bridge_option(tmp_path, address))
        with server.accept()[0] as link, link.makefile("rb") as lines:
            assert lines.readline() == b"CONNECT hub.invalid:1883 HTTP/1.1\r\n"
            link.sendall(b"HTTP/1.1 200 OK\r\nServer: " + b"x" * 17_000)
            broker.await_text("it sends no valid HTTP response")
