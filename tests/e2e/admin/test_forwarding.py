"""Every command works on either node: a standby forwards those that need the primary."""

import http.client
import json
import os
import socket
import subprocess

from support.bridges import write_bridge
from support.console import linked_browser
from support.ctl import TIMEOUT_S, ctl_of, end
from support.followed import Sites
from support.monitoring import http_port
from support.paths import CTL
from support.ports import free_port
from support.wire import V5

# These answer for the node on which they run.
ABOUT_ONE_NODE = ("status", "problems", "events", "history", "health", "watch",
                  "promote", "demote", "switchover", "fence", "witness", "diverged", "store",
                  "backup", "config", "tls", "log")
# A second call of these finds what the first one has done.
ONLY_ONCE = ("import", "token add", "passwd set", "passwd generate")
VALUES = {"client": "device", "topic": "state", "filter": "state", "text": "dev"}
# These differ between two calls on one node, too.
CHANGING = ("at", "since", "first_lsn", "last_lsn", "local_digest", "peer_digest", "note")


def post(connection, command, arguments):
    """Returns the HTTP status and the lines of the response."""
    connection.request("POST", "/v1/" + command.replace(" ", "/"), json.dumps(arguments))
    response = connection.getresponse()
    return response.status, [json.loads(line) for line in response.read().splitlines()]


def on_socket(node, command, **arguments):
    connection = http.client.HTTPConnection("localhost")
    with socket.socket(socket.AF_UNIX) as connection.sock:
        connection.sock.settimeout(TIMEOUT_S)
        connection.sock.connect(str(node.directory / "admin.sock"))
        return post(connection, command, arguments)


def browser(node):
    return http.client.HTTPConnection("127.0.0.1", http_port(node), timeout=TIMEOUT_S)


def audited(path, command):
    text = path.read_text()
    lines = [json.loads(line) for line in text[:text.rfind("\n") + 1].splitlines()]
    return [line for line in lines if line.get("command") == command]


def required_arguments(command):
    """A change names things that do not exist, so that the second call finds what the first did."""
    def value(argument):
        choice = argument.get("allowed", [None])[0]
        choice = choice or ("ghost" if command["changes"]
                            else VALUES.get(argument["name"], "ghost"))
        return [choice] if argument["kind"] == "words" else choice

    if command["name"] == "explain":  # Needs one of two optional arguments.
        return {"client": VALUES["client"]}
    return {argument["name"]: value(argument)
            for argument in command["arguments"] if argument["required"]}


def comparable(value):
    if isinstance(value, dict):
        return {key: None if key in CHANGING or key.endswith(("_at", "_ms")) else comparable(member)
                for key, member in value.items()}
    return [comparable(item) for item in value] if isinstance(value, (list, tuple)) else value


def start(node, *words):
    return subprocess.Popen([CTL, f"--socket={node.directory / 'admin.sock'}", "--json", *words],
                            stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)


def test_each_command_of_the_table_gives_the_same_result_on_both_nodes(pair):
    cluster = pair("--admin.http=127.0.0.1:0")
    cluster.await_sync()
    connection = browser(cluster.primary)
    connection.request("GET", "/v1/commands")
    table = [command for command in json.loads(connection.getresponse().read())
             if not command["name"].startswith((*ABOUT_ONE_NODE, *ONLY_ONCE))
             and command["response"] != "live"]
    results = {}
    with cluster.connected(V5, "device") as client:
        client.publish("state", b"on", qos=1, retain=True)
        client.subscribe(("orders", 1))
        for command in table:
            name, arguments = command["name"], required_arguments(command)
            direct, forwarded = (on_socket(node, name, **arguments) for node in cluster.nodes)
            assert comparable(forwarded) == comparable(direct), name
            results[name] = direct
    for name in ("clients list", "clients show", "retained get", "publish", "export", "explain",
                 "acl test", "verify", "bridge list", "topics list"):
        assert results[name][0] == 200, (name, results[name])
    assert cluster.standby.status()["role"] == "standby"
    assert cluster.standby.ask("log level", level="debug") != cluster.primary.ask("log level")


def test_changes_and_streams_work_on_a_standby_and_the_primary_audits_the_caller(pair, tmp_path):
    cluster = pair(own=lambda name: (f"--audit.destination={tmp_path / name}.audit",))
    cluster.await_sync()
    ctl = ctl_of(cluster.standby)
    ctl.text("publish", "--retain", "state", "on")
    assert cluster.primary.ask("retained get", topic="state")["payload"] == "on"
    line, = cluster.until(lambda: audited(tmp_path / "a.audit", "publish"), "the audit line")
    assert (line["forwarded_by"], line["uid"], line["result"]) == ("b", os.getuid(), "ok")
    assert "payload" not in line["arguments"]

    def is_subscribed():
        return any("filter" in row for row in cluster.primary.ask_rows("subscriptions list"))

    stream = ctl.stream("subscribe", "state")
    try:
        assert json.loads(stream.stdout.readline())["payload"] == "on"
        ctl_of(cluster.primary).text("publish", "state", "off")
        assert json.loads(stream.stdout.readline())["payload"] == "off"
        assert is_subscribed()
    finally:
        end(stream)
    cluster.until(lambda: not is_subscribed(), "the subscription to end with its reader")

    (tmp_path / "export").write_text(ctl.text("export", "--retained-only"))
    ctl.text("retained", "delete", "state")
    assert cluster.primary.ask("retained get", topic="state") is None
    ctl.text("import", str(tmp_path / "export"))
    assert cluster.primary.ask("retained get", topic="state")["payload"] == "on"

    file = write_bridge(tmp_path / "bridges.conf", free_port(), "a out 1")
    assert "bridges: added west" in ctl.text("config", "apply", "--bridges", str(file))
    assert [row["name"] for row in ctl.rows("bridge", "list")] == ["west"]


def test_a_console_on_the_standby_has_no_more_rights_than_on_the_primary(pair, tmp_path):
    cluster = pair("--admin.http=127.0.0.1:0",
                   own=lambda name: (f"--audit.destination={tmp_path / name}.audit",))
    cluster.await_sync()
    viewer = linked_browser(cluster.standby, "--read-only").call
    admin = linked_browser(cluster.standby).call
    assert viewer("clients list")[0] == 200
    assert viewer("publish", topic="t", payload="x")[0] == 403
    assert viewer("retained get", topic="t")[0] == 403
    assert admin("bridge apply", file="f", text="")[0] == 403
    assert admin("publish", topic="t", payload="x")[0] == 200
    line, = cluster.until(lambda: audited(tmp_path / "a.audit", "publish"), "the audit line")
    assert (line["forwarded_by"], line["via"]) == ("b", "console") and line["user"]
    assert line["role"] == "admin"


def test_a_failover_during_a_command_leaves_its_outcome_unknown(pair, proxy):
    cluster = pair(peer_ports=proxy.between)
    cluster.await_sync()
    standby = cluster.standby
    ctl_of(standby).text("publish", "--retain", "state", "on")
    stream = start(standby, "subscribe", "state")
    assert "on" in stream.stdout.readline()
    proxy.to["b"].stall()  # The request arrives, and its answer does not.
    change = start(standby, "publish", "--retain", "lost", "x")
    cluster.until(lambda: cluster.primary.ask("retained get", topic="lost"),
                  "the request to arrive")
    cluster.kill()
    proxy.cut()
    for process in (change, stream):
        assert "its outcome is unknown" in process.communicate(timeout=TIMEOUT_S)[1]
        assert process.returncode == 1
    assert "was not run: it needs the primary" in ctl_of(standby).refused("clients", "list")
    proxy.to["b"].resume()
    cluster.promote(standby, "--force")
    assert ctl_of(standby).record("retained", "get", "state")["payload"] == "on"


def test_acknowledgements_pass_a_large_request_on_a_slow_link(pair, proxy, tmp_path):
    cluster = pair(peer_ports=proxy.between)
    cluster.await_sync()
    (tmp_path / "large").write_bytes(b"x" * (8 << 20))
    to_primary = proxy.to["a"]
    to_primary.bytes_per_s = 200_000
    before = to_primary.passed
    large = start(cluster.standby, "publish", "large", f"--file={tmp_path / 'large'}")
    cluster.until(lambda: to_primary.passed > before + 100_000, "the request to be under way")
    with cluster.connected() as client:
        client.publish("state", b"on", qos=1, retain=True)  # Waits for the standby.
    assert cluster.standby.ask("retained get", topic="state")["payload"] == "on"
    assert to_primary.passed - before < 4 << 20 and large.poll() is None
    to_primary.bytes_per_s = 0
    errors = large.communicate(timeout=TIMEOUT_S)[1]
    assert large.returncode == 0, errors
    assert cluster.in_sync()


def test_a_follower_forwards_nothing(tmp_path):
    with Sites(tmp_path) as sites:
        sites.await_equal()
        refusal = ctl_of(sites.far).refused("publish", "--retain", "state", "on")
        assert "Run the command on the primary" in refusal
        assert sites.pair.primary.ask("retained get", topic="state") is None
