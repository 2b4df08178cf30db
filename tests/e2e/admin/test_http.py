"""A node's HTTP endpoints: health, metrics and status, alone and in a pair."""

import errno
import http.client
import json
import os
import socket
import subprocess
import time

import pytest

from support import exposition, wire
from support.certificates import Authority
from support.client import TIMEOUT_S
from support.ctl import ctl_of
from support.daemon import run_daemon
from support.monitoring import ANY_PORT, ask, ask_health, http_port, metrics, value
from support.paths import TOOLS
from support.ports import free_port
from support.wait import wait_until


def health(broker, kind, may_hang=False):
    status, body = ask(broker, f"/health/{kind}") if may_hang else ask_health(broker, kind)
    assert body.endswith("\n") and body.count("\n") == 1
    told = json.loads(body)
    assert told["reason"].endswith(".")
    assert told[kind] == (status == 200) and status in (200, 503)
    return status, told


def codes(broker, may_hang=False):
    return [health(broker, kind, may_hang)[0] for kind in ("live", "ready", "primary")]


def shape(thing):
    """The keys and types of a JSON value, without its numbers and words."""
    if isinstance(thing, dict):
        return {key: shape(part) for key, part in thing.items()}
    return "number" if isinstance(thing, (int, float)) and not isinstance(thing, bool) \
        else type(thing).__name__


@pytest.fixture
def alone(daemon):
    broker = daemon(ANY_PORT)
    http_port(broker)
    return broker


def test_a_node_alone_is_alive_ready_and_primary(alone):
    assert codes(alone) == [200, 200, 200]
    assert health(alone, "primary")[1]["role"] == "primary"
    # Without a body, a stall of the core thread shows only in the status.
    wait_until(lambda: ask(alone, "/health/primary", "HEAD") == (200, ""), "200 without a body")
    assert ask(alone, "/health/primary", "OPTIONS")[0] == 405
    assert ask(alone, "/nothing")[0] == 404
    assert "/metrics" in ask(alone, "/")[1]


def test_the_status_is_that_of_tandemqctl(alone):
    status, body = ask(alone, "/status")
    assert status == 200
    told = json.loads(body)
    assert shape(told) == shape(ctl_of(alone).record("status"))
    assert told["role"] == "primary" and told["node"] == "a"


def traffic(broker, count):
    with broker.connected(client_id="reader") as reader, \
            broker.connected(client_id="writer") as writer:
        reader.subscribe(("t", 1))
        for number in range(count):
            writer.publish("t", str(number), qos=number % 3)
            reader.take(str(number))


def test_metrics_count_what_happens(alone):
    wait_until(lambda: value(metrics(alone), "tandemq_connections") == 0, "no connection")
    before = metrics(alone)
    assert {family.kind for family in before.values()} == {"counter", "gauge", "histogram"}
    assert all(family.name.startswith("tandemq_") and family.help.endswith(".")
               for family in before.values())
    assert value(before, "tandemq_core_up") == 1

    traffic(alone, 30)
    with alone.connected(client_id="stays", clean=False, props={"session_expiry": 100}):
        wait_until(lambda: value(metrics(alone), "tandemq_connections") == 1, "one connection")
        after = metrics(alone)
        assert value(after, "tandemq_sessions") >= 1
    for qos in "012":
        assert value(after, "tandemq_messages_received_total", qos=qos) == 10
    sent = after["tandemq_messages_sent_total"].samples
    assert sum(sent.values()) == 30
    acknowledged = after["tandemq_messages_acknowledged_total"].samples
    assert sum(acknowledged.values()) == 20
    assert value(after, "tandemq_connections_accepted_total") == 3
    for name, family in before.items():
        if family.kind == "counter":
            for key, count in family.samples.items():
                assert after[name].samples[key] >= count, f"{name} fell"


@pytest.mark.on_disk
def test_commits_and_fsyncs_are_timed(daemon):
    began = time.monotonic()
    alone = daemon(ANY_PORT)
    with alone.connected(client_id="away", clean=False, props={"session_expiry": 100}) as client:
        client.subscribe(("kept", 1))
        client.disconnect()
    with alone.connected() as writer:
        for number in range(20):
            writer.publish("kept", str(number), 1)
    seen = metrics(alone)
    assert value(seen, "tandemq_commit_duration_seconds", "_count") >= 20
    assert value(seen, "tandemq_fsync_duration_seconds", "_count") >= 20
    assert value(seen, "tandemq_fsync_records", "_sum") >= 20
    assert 0 < value(seen, "tandemq_commit_duration_seconds", "_sum") < time.monotonic() - began
    assert value(seen, "tandemq_disk_free_bytes") > 0
    assert value(seen, "tandemq_resident_memory_bytes") > 1_000_000


def test_dropped_messages_are_counted_by_their_reason(alone):
    ctl = ctl_of(alone)
    with alone.connected(client_id="away", clean=False, props={"session_expiry": 100}) as client:
        client.subscribe(("kept", 1))
        client.disconnect()
    with alone.connected() as writer:
        writer.publish("kept", "x", 1)
    assert value(metrics(alone), "tandemq_queued_messages") == 1
    ctl.text("queue", "purge", "away", "--force")
    assert value(metrics(alone), "tandemq_messages_dropped_total", reason="purged") == 1


def test_slow_and_rude_clients_keep_neither_machines_nor_clients_waiting(alone):
    """If each rude client held a thread until its timeout, codes() would time out."""
    port = http_port(alone)
    rude = [socket.create_connection(("127.0.0.1", port)) for _ in range(100)]
    try:
        for connection in rude:
            connection.sendall(b"GET /metrics HTTP/1.1\r\nX-Slow: ")
        with alone.connected() as client:
            client.publish("t", "x", 1)
        assert codes(alone) == [200, 200, 200]
    finally:
        for connection in rude:
            connection.close()


def let_go(pipe):
    """Makes a reader of the pipe see an empty file."""
    try:
        os.close(os.open(pipe, os.O_WRONLY | os.O_NONBLOCK))
    except OSError as error:
        assert error.errno == errno.ENXIO  # Nobody reads it now.


def test_a_process_that_hangs_is_not_alive(pair, tmp_path):
    """The core thread writes the role file when the role changes, and a pipe waits for a reader."""
    nodes = pair(ANY_PORT, own=lambda name: (f"--vip.role_file={tmp_path / name}",))
    nodes.await_sync()
    node = nodes.primary
    assert codes(node) == [200, 200, 200]
    pipe = tmp_path / f"{node.name}.new"
    os.mkfifo(pipe)
    nodes.standby.kill()
    try:
        wait_until(lambda: codes(node, may_hang=True) == [503, 503, 503], "the checks to fail")
        assert health(node, "live", may_hang=True)[1]["role"] == "unknown"
        status, text = ask(node, "/metrics")
        seen = exposition.parse(text)
        assert status == 200 and value(seen, "tandemq_core_up") == 0
        assert "tandemq_term" not in seen and "tandemq_resident_memory_bytes" in seen
    finally:
        with open(os.open(pipe, os.O_RDONLY | os.O_NONBLOCK), "rb"):
            wait_until(lambda: health(node, "live", may_hang=True)[0] == 200, "the recovery")


def test_a_certificate_that_is_slow_to_read_does_not_hold_up_the_core(daemon, tmp_path):
    """A pipe in its place is read until the test closes it."""
    server, pipe = Authority(tmp_path / "authority").issue("server"), tmp_path / "pipe"
    broker = daemon(ANY_PORT, f"--listener=mqtts://127.0.0.1:0?cert={server.cert}&key={server.key}")
    os.mkfifo(pipe)
    server.cert.unlink()
    os.link(pipe, server.cert)
    reload = ctl_of(broker).stream("config", "reload")
    try:
        with open(server.cert, "wb"):  # Returns when the daemon opens the pipe.
            assert codes(broker) == [200, 200, 200]
    finally:
        wait_until(lambda: let_go(server.cert) or reload.poll() is not None, "the end of the reload")
        reload.communicate(timeout=TIMEOUT_S)
    assert reload.returncode == 1
    # After a reload the daemon reads its files once more, and could not stop while it waits for the
    # pipe. The same thread then runs this command.
    server.cert.unlink()
    history = ctl_of(broker).stream("config", "history")
    wait_until(lambda: let_go(pipe) or history.poll() is not None, "the last read")
    history.communicate(timeout=TIMEOUT_S)


@pytest.mark.once
def test_a_port_that_is_taken_is_one_line_that_names_the_key(tmp_path):
    with socket.socket() as holder:
        holder.bind(("127.0.0.1", 0))
        holder.listen()
        done = run_daemon(f"--data.dir={tmp_path}", f"--admin.socket={tmp_path / 'admin.sock'}",
                          f"--listener=mqtt://127.0.0.1:{free_port()}",
                          f"--admin.http=127.0.0.1:{holder.getsockname()[1]}")
    assert done.returncode == 1
    said = [line for line in done.stderr.splitlines()
            if "LimitNOFILE" not in line and " info " not in line]
    assert len(said) == 1, done.stderr
    assert "in use by another process" in said[0] and "'admin.http'" in said[0]


def test_a_restart_keeps_the_port(daemon):
    port = free_port()
    broker = daemon(f"--admin.http=127.0.0.1:{port}")
    assert http_port(broker) == port
    for _ in range(3):
        codes(broker)
        broker.restart()
    assert codes(broker) == [200, 200, 200]


def test_in_a_pair_only_the_primary_is_primary_and_that_swaps(pair):
    cluster = pair(ANY_PORT)
    cluster.await_equal()
    for _ in range(2):
        assert codes(cluster.primary) == [200, 200, 200]
        assert codes(cluster.standby) == [200, 200, 503]
        assert health(cluster.primary, "ready")[1]["role"] == "primary"
        assert health(cluster.standby, "ready")[1]["role"] == "standby"
        old, new = cluster.primary, cluster.standby
        cluster.switch_over(old)
        assert cluster.primary is new
        cluster.await_sync()
        cluster.until(lambda: is_served(old), "the new life of the old primary")


def is_served(node):
    try:
        return health(node, "live")[0] == 200
    except OSError:
        return False


def test_a_standby_without_its_primary_is_alive_and_not_ready(pair):
    cluster = pair(ANY_PORT)
    cluster.await_equal()
    cluster.primary.kill()
    cluster.until(lambda: codes(cluster.standby) == [200, 503, 503], "the standby to be not ready")
    assert "no connection" in health(cluster.standby, "ready")[1]["reason"]
    cluster.promote(cluster.standby)
    assert codes(cluster.primary) == [200, 200, 200]
    assert "it is not connected" in health(cluster.primary, "ready")[1]["reason"]


def test_both_nodes_of_a_pair_tell_of_the_replication(pair):
    began = time.monotonic()
    cluster = pair(ANY_PORT)
    cluster.await_equal()
    with cluster.connected() as client:
        client.publish("t", "x", 1, retain=True)
        client.disconnect()
    cluster.await_equal()
    primary, standby = metrics(cluster.primary), metrics(cluster.standby)
    for seen, role in ((primary, "primary"), (standby, "standby")):
        assert value(seen, "tandemq_role", role=role) == 1
        assert sum(seen["tandemq_role"].samples.values()) == 1
        assert value(seen, "tandemq_peer_connected") == 1
        assert value(seen, "tandemq_peer_in_sync") == 1
        assert value(seen, "tandemq_replication_lag_records") == 0
        for name in ("tandemq_resident_memory_bytes", "tandemq_disk_free_bytes"):
            assert value(seen, name) > 0
    assert value(primary, "tandemq_term") == value(standby, "tandemq_term") >= 1
    assert value(primary, "tandemq_log_position") == value(standby, "tandemq_log_position") > 0
    assert value(primary, "tandemq_replication_lag_bytes") == 0
    assert 0 <= value(primary, "tandemq_replication_lag_seconds") < time.monotonic() - began
    assert "tandemq_replication_lag_seconds" not in standby
    assert "tandemq_retained_messages" in primary and "tandemq_retained_messages" not in standby
    for node in cluster.nodes:
        # The status may gain a key such as "last_takeover" between the two calls.
        cluster.until(lambda n=node: shape(json.loads(ask(n, "/status")[1])) == shape(n.status()),
                      "/status to have the shape of 'tandemqctl status'")
        subprocess.run([TOOLS / "promtool", "check", "metrics"], input=ask(node, "/metrics")[1],
                       text=True, check=True)


@pytest.mark.on_disk
def test_a_standby_times_its_disk_too(pair):
    cluster = pair(ANY_PORT, mode="flushed")
    cluster.await_equal()
    before = value(metrics(cluster.standby), "tandemq_fsync_duration_seconds", "_count")
    with cluster.connected() as client:
        for number in range(20):
            client.publish("t", str(number), 1, retain=True)
    seen = metrics(cluster.standby)
    assert value(seen, "tandemq_fsync_duration_seconds", "_count") > before
    assert value(seen, "tandemq_fsync_records", "_sum") >= 20
    assert value(seen, "tandemq_commit_duration_seconds", "_count") == 0  # Nobody waits there.


def test_changes_of_the_role_are_counted_over_all_runs_of_a_process(pair):
    cluster = pair(ANY_PORT)
    cluster.await_equal()

    def counted(node):
        seen = metrics(node)
        return value(seen, "tandemq_failovers_total"), value(seen, "tandemq_role_changes_total")

    old, new = cluster.primary, cluster.standby
    assert counted(old)[0] == 1 and counted(new)[0] == 0
    changes = counted(old)[1]
    cluster.switch_over(old)
    cluster.await_sync()
    cluster.until(lambda: is_served(old), "the new life of the old primary")
    assert counted(new)[0] == 1
    assert counted(old)[0] == 1 and counted(old)[1] > changes
    cluster.switch_over(new)
    cluster.await_sync()
    assert counted(old)[0] == 2


def test_what_is_in_flight_is_counted(alone):
    with alone.connected() as reader, alone.connected() as writer:
        reader.subscribe(("t", 1))
        writer.publish("t", "x", 1)
        message = reader.expect(wire.PUBLISH)
        assert value(metrics(alone), "tandemq_inflight_messages") == 1
        reader.send(wire.ack(wire.PUBACK, message.packet_id))
        reader.ping()
        assert value(metrics(alone), "tandemq_inflight_messages") == 0


def test_beyond_loopback_a_token_is_needed(daemon, tmp_path):
    closed = daemon("--admin.http=0.0.0.0:0")
    assert codes(closed) == [200, 200, 200]
    for route in ("/", "/metrics", "/status"):
        refusal = ask(closed, route)
        assert refusal[0] == 403 and "admin.http_token_file is not set" in str(refusal)
    path = tmp_path / "token"
    path.write_text("short\n")
    with pytest.raises(AssertionError, match="its first line has 5 bytes, expected 16 or more"):
        daemon("--admin.http=0.0.0.0:0", f"--admin.http_token_file={path}")
    path.write_text("0123456789abcdef\n")
    broker = daemon("--admin.http=0.0.0.0:0", f"--admin.http_token_file={path}")
    assert ask(broker, "/metrics")[0] == ask(broker, "/status")[0] == 401
    assert codes(broker) == [200, 200, 200]
    connection = http.client.HTTPConnection("127.0.0.1", http_port(broker), timeout=TIMEOUT_S)
    connection.request("GET", "/metrics", headers={"Authorization": "Bearer 0123456789abcdef"})
    assert connection.getresponse().status == 200
    connection.close()
    assert "0123456789abcdef" not in broker.text()
