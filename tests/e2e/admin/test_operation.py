"""Starting, reloading, stopping; listeners and connections."""

import socket
import time

import pytest

from support import profile, wire
from support.capabilities import IPV6, require
from support.client import Client, unique
from support.ctl import ctl_of
from support.daemon import CHECK_CONFIG, RUN_TIMEOUT_S, hang_up, run_daemon
from support.ports import free_port
from support.rule import ALL, NEW, rule
from support.wait import wait_until
from support.wire import V5

NO_CONNECT_TIMEOUT = "--limits.connect_timeout_ms=600000"


# --- the configuration


def test_a_reload_takes_what_it_can_and_names_what_it_cannot(daemon, tmp_path):
    path = tmp_path / "tandemq.conf"
    path.write_text("limits.max_packet_size = 5000\nnode.id = first\n")
    broker = daemon(f"--config={path}")
    with broker.connected() as before:
        path.write_text("limits.max_packet_size = 1000\nnode.id = second\n")
        hang_up(broker, "users and rights were read again")
        text = broker.text()
        assert "limits.max_packet_size: '5000' to '1000', in effect" in text
        assert "node.id: 'first' to 'second', needs a restart" in text
        with broker.client() as client:
            assert client.connect().props["max_packet_size"] == 1000
        before.send(wire.publish("t", b"x" * 2000))
        before.expect_refusal(0x95)
    assert ctl_of(broker).record("status")["node"] == "first"


@pytest.mark.parametrize("text, complaint", [
    ("limits.max_packet_size = many\n", "limits.max_packet_size"),
    ("limits.max_packet_sighs = 1000\n", "max_packet_sighs"),
    ("auth.password_file = /no/such/file\n", "/no/such/file"),
    ("limits.max_packet_size\n", "line 1"),
    (None, "tandemq.conf"),
], ids=["bad value", "unknown key", "missing file", "no line", "no configuration"])
def test_a_bad_file_leaves_the_running_settings(daemon, tmp_path, text, complaint):
    path = tmp_path / "tandemq.conf"
    path.write_text("limits.max_packet_size = 5000\n")
    # The profile would override the password file.
    broker = daemon(f"--config={path}", profile.OPEN)
    path.unlink() if text is None else path.write_text("log.level = debug\n" + text)
    hang_up(broker, "Nothing was changed")
    line = broker.text().split("Nothing was changed", 1)[1]
    assert complaint in line or complaint == "line 1" and ":2" in line, line
    assert ctl_of(broker).record("log", "level") == {"level": "info"}
    with broker.client() as client:
        assert client.connect().props["max_packet_size"] == 5000


def test_a_reload_can_stop_and_start_the_topics_of_sys(daemon, tmp_path):
    path = tmp_path / "tandemq.conf"
    path.write_text("mqtt.sys_interval_s = 1\n")
    broker = daemon(f"--config={path}")
    for interval_s, comes in ((0, False), (1, True)):
        path.write_text(f"mqtt.sys_interval_s = {interval_s}\n")
        hang_up(broker, "users and rights were read again")
        with broker.connected() as client:
            client.subscribe("$SYS/broker/uptime")
            if comes:
                first = client.take().payload
                wait_until(lambda: client.take().payload != first, "another uptime")
            else:
                time.sleep(2.5)  # More than two intervals.
                client.expect_silence()


@pytest.mark.once
def test_check_config_accepts_the_sample_and_says_so(tmp_path):
    sample = run_daemon("--print-config-sample")
    assert sample.returncode == 0
    path = tmp_path / "tandemq.conf"
    path.write_text(sample.stdout)
    done = run_daemon(f"--config={path}", *CHECK_CONFIG)
    assert (done.returncode, done.stdout) == (0, "The configuration is valid.\n"), done


@pytest.mark.once
def test_check_config_names_all_that_is_wrong(tmp_path):
    path = tmp_path / "tandemq.conf"
    path.write_text("limits.max_inflight = 0\nno.such.key = 1\nqueue_full = explode\n"
                    f"auth.acl_file = {tmp_path / 'missing'}\nlistener = http://127.0.0.1:1\n")
    done = run_daemon(f"--config={path}", *CHECK_CONFIG)
    assert done.returncode == 1 and done.stdout == ""
    for words in ("limits.max_inflight", "no.such.key", "queue_full", "missing", "http"):
        assert words in done.stderr, done.stderr


@pytest.mark.once
def test_a_wrong_configuration_does_not_start(tmp_path):
    done = run_daemon(f"--data.dir={tmp_path}", "--limits.max_inflight=0")
    assert done.returncode == 1 and "limits.max_inflight" in done.stderr


# --- listeners


@rule("a listener on an IPv6 address", ALL)
def test_ipv6(daemon, version):
    require(IPV6)
    port = free_port()
    broker = daemon(f"--listener=mqtt://[::1]:{port}")
    broker.await_text(f"listening on mqtt://[::1]:{port}")
    with Client(port, version, "::1") as client:
        client.connect()
        (row,) = ctl_of(broker).rows("clients", "list")
        assert row["address"].startswith("[::1]:")


@rule("clients on two listeners meet")
def test_two_listeners(daemon, version):
    port, topic = free_port(), unique("two")
    broker = daemon(f"--listener=mqtt://127.0.0.1:{port}")
    broker.await_text(f"listening on mqtt://127.0.0.1:{port}")
    with broker.connected(version) as receiver, Client(port, version) as sender:
        receiver.subscribe(topic)
        sender.connect()
        sender.publish(topic, b"x")
        receiver.take(b"x")


def test_port_0_is_told_in_the_log(daemon):
    broker = daemon("--listener=mqtt://127.0.0.1:0")

    def ports():
        lines = [line for line in broker.text().splitlines() if "listening on mqtt" in line]
        return {int(line.rsplit(":", 1)[1]) for line in lines}

    wait_until(lambda: len(ports()) == 2, "both ports in the log", broker.text)
    (other,) = ports() - {broker.port}
    with Client(other) as client:
        client.connect()


def test_status_shows_a_port_on_two_addresses_once(daemon):
    port = free_port()
    broker = daemon(f"--listener=mqtt://127.0.0.1:{port}", f"--listener=mqtt://127.0.0.2:{port}")
    assert broker.ask("status")["listeners"].split(", ").count(f"mqtt on port {port}") == 1


@pytest.mark.parametrize("host", ["127.0.0.1", "[::1]", "localhost"])
@pytest.mark.once
def test_a_port_in_use_is_one_clear_line(tmp_path, host):
    if host == "[::1]":
        require(IPV6)
    family = socket.AF_INET6 if host == "[::1]" else socket.AF_INET
    with socket.socket(family) as holder:
        holder.bind(("::1" if host == "[::1]" else "127.0.0.1", 0))
        holder.listen()
        port = holder.getsockname()[1]
        done = run_daemon(f"--data.dir={tmp_path}", f"--admin.socket={tmp_path / 'admin.sock'}",
                          "--admin.http=", f"--listener=mqtt://{host}:{port}")
    assert done.returncode == 1
    said = [line for line in done.stderr.splitlines()
            if "LimitNOFILE" not in line and " info " not in line]
    assert len(said) == 1 and f":{port} is in use by another process" in said[0], done.stderr


@pytest.mark.once
def test_an_address_of_another_machine_is_one_clear_line(tmp_path):
    done = run_daemon(f"--data.dir={tmp_path}", "--admin.http=", f"--admin.socket={tmp_path}/a",
                      "--listener=mqtt://192.0.2.1:1883")
    assert done.returncode == 1
    assert "no interface of this machine has the address 192.0.2.1" in done.stderr


# --- the end


def await_end(broker):
    assert broker.process.wait(RUN_TIMEOUT_S) == 0, broker.text()
    broker.start()  # The fixture stops it once more.


@rule("a node that stops sends DISCONNECT only if it has a Server Reference")
@pytest.mark.parametrize("reference", ["", "pair.example:1883"])
def test_goodbye(daemon, version, reference):
    broker = daemon(*([f"--mqtt.server_reference={reference}"] if reference else []))
    with broker.connected(version) as client:
        broker.process.terminate()
        if version == V5 and reference:
            packet = client.expect(wire.DISCONNECT, reason=0x9C)
            assert packet.props.get("server_reference", "") == reference
        client.expect_closed()
    await_end(broker)


@rule("a stop does not depend on clients that do not close")
@pytest.mark.also_without_net_threads
def test_stop_is_bounded(daemon, version):
    """tests/bench/stop.py measures how long it takes."""
    broker = daemon(NO_CONNECT_TIMEOUT)
    clients = [broker.connected(version) for _ in range(5)]
    with broker.client(version) as silent:
        wait_until(lambda: broker.ask("status")["connections"] == 6, "six connections")
        broker.process.terminate()
        await_end(broker)
        silent.expect_closed()
    for client in clients:
        with client:
            client.expect_closed()


@rule("a client that sends DISCONNECT and does not close is closed by the broker")
def test_disconnect_without_close(daemon, version):
    broker = daemon()
    with broker.connected(version) as client:
        client.disconnect()
        wait_until(lambda: broker.ask("status")["connections"] == 0, "the end of the connection")
        # A write now fails if the broker has really closed the socket.
        with pytest.raises(ConnectionError):
            wait_until(lambda: client.send(wire.pingreq()), "a write to fail")


@rule("a will is not published when the node stops in order")
def test_no_will_at_stop(daemon, version):
    broker, topic = daemon(), unique("will")
    with broker.connected(version) as watcher, \
            broker.connected(version, will=wire.Will(topic)) as dying:
        watcher.subscribe(topic)
        broker.process.terminate()
        watcher.expect_closed()
        dying.drop()
    await_end(broker)


# --- connections


@rule("who does not send a CONNECT in time is closed, and nobody else")
@pytest.mark.parametrize("size", [0, 1, 10])
def test_connect_timeout(daemon, version, size):
    broker, lenient = daemon("--limits.connect_timeout_ms=300"), daemon(NO_CONNECT_TIMEOUT)

    def connect_in_time():
        """On a busy machine this CONNECT may be late, too."""
        client = broker.client(version)
        client.send(wire.connect(unique("served"), version))
        return client if client.receive() else client.drop()

    with wait_until(connect_in_time, "a CONNACK") as served, lenient.client(version) as earlier:
        started = time.monotonic()
        with broker.client(version) as silent:
            silent.send(wire.connect(unique("silent"), version)[:size])
            silent.expect_closed()
        assert time.monotonic() - started > 0.2
        earlier.connect()  # This client has been silent for longer, so the setting has decided.
        served.ping()


# --- a payload that is not what it says


@rule("[MQTT-3.3.2-4] a payload that is not the UTF-8 it claims to be is refused", NEW)
@pytest.mark.parametrize("payload", [b"\xff", b"\xc3", b"\xed\xa0\x80", b"ok\xc0\x80"],
                         ids=lambda payload: payload.hex())
def test_payload_format(broker, version, payload):
    topic, claim = unique("format"), {"payload_format": 1}
    with broker.connected() as receiver, broker.connected() as sender:
        receiver.subscribe((topic, 2))
        assert sender.publish(topic, payload, 1, 1, props=claim).reason == 0x99
        assert sender.publish(topic, payload, 2, 2, props=claim).reason == 0x99
        sender.publish(topic, payload, 0, props=claim)
        assert sender.publish(topic, "gültig".encode(), 1, 3, props=claim).reason == 0
        receiver.take("gültig", props=claim)
        assert sender.publish(topic, payload, 1, 4, props={"payload_format": 0}).reason == 0
        receiver.take(payload)
        receiver.expect_silence()


@rule("the payload is not looked at if mqtt.check_payload_format is off", NEW)
def test_payload_format_off(daemon, version):
    broker = daemon("--mqtt.check_payload_format=false")
    with broker.connected() as client:
        client.subscribe("t")
        client.send(wire.publish("t", b"\xff", 0, props={"payload_format": 1}))
        client.take(b"\xff")
