"""A change that does harm says so first, with a count, and then needs --force or a confirmation."""

import os
import pty
import subprocess

import pytest

from support import wire
from support.ctl import TIMEOUT_S, ctl_of
from support.daemon import refusal
from support.logins import scram_line
from support.pair import as_shipped
from support.paths import CTL
from support.ports import free_port

SHIPPED = {"mode": "flushed", "policy": "heartbeat", "timing": as_shipped}
QUEUE_LIMIT = "limits.max_queued_messages"
HARMFUL_SETTINGS = (
    (QUEUE_LIMIT, "10", "20 queued messages of 1 session"),
    ("limits.max_queued_bytes", "1K", "no room for about"),
    ("limits.max_session_expiry_s", "none", "1 session will end"),
    ("limits.session_expiry_v3_s", "60", "1 session will expire sooner"),
    ("mqtt.message_expiry", "86400 topic t/1", "2 queued or retained messages"),
    ("limits.max_will_bytes", "none", "1 stored will"),
    ("limits.max_retained_messages", "29", "30 retained messages"),
    ("limits.max_retained_bytes", "1K", "30 retained messages"))
AMBIGUOUS = ("limits.max_session_expiry_s", "limits.max_will_bytes",
             "limits.max_retained_messages", "limits.max_retained_bytes")


def fill(broker, **login):
    """Stores 30 retained messages, which also wait for the MQTT 3 client `away`."""
    client = broker.connected(wire.V311, client_id="away", clean=False, **login)
    client.subscribe(("t/#", 1))
    client.disconnect()
    with broker.connected() as sender:
        for number in range(30):
            sender.publish(f"t/{number}", bytes(100), 1, retain=True)


def value_of(node, key):
    return next(row["value"] for row in node.ask_rows("config show") if row["key"] == key)


def configured(path, text=""):
    path.write_text(text)
    return f"--config={path}"


def force(ctl, harm, *words):
    """Runs a command, which must announce its harm and change nothing without --force."""
    version = ctl.record("config", "history", "--current")["version"]
    assert harm in ctl.text(*words, "--dry-run")
    assert harm in ctl.refused(*words)
    assert ctl.record("config", "history", "--current")["version"] == version
    ctl.text(*words, "--force")
    assert ctl.record("config", "history", "--current")["version"] == version + 1
    return str(version + 1)


def test_each_harmful_setting_needs_force_by_each_route(pair, tmp_path):
    nodes = pair(own=lambda name: [configured(tmp_path / name)], **SHIPPED)
    nodes.await_sync()
    fill(nodes)
    with nodes.connected(will=wire.Will("gone", b"x")):
        for number, (key, value, harm) in enumerate(HARMFUL_SETTINGS):
            node = nodes.nodes[number % 2]
            ctl = ctl_of(node)
            nodes.await_equal()
            configured(tmp_path / node.name, f"{key} = {value}\n")
            assert harm in ctl.text("config", "diff")
            assert harm in ctl.refused("config", "reload")
            assert harm in ctl.text("config", "reload", "--force")
            ctl.text("config", "unset", key)
            version = force(ctl, harm, "config", "set", key, value)
            ctl_of(nodes.primary).text("config", "export", str(tmp_path / "export"))
            for words in (("rollback", version), ("apply", str(tmp_path / "export"))):
                ctl.text("config", "unset", key)
                force(ctl, harm, "config", *words)
            ctl.text("config", "unset", key)
    ctl.text("config", "set", QUEUE_LIMIT, "30")


def test_a_start_holds_back_a_harmful_edit_and_so_does_a_new_policy(daemon, tmp_path):
    broker = daemon(configured(tmp_path / "conf"))
    ctl = ctl_of(broker)
    fill(broker)
    ctl.text("config", "set", "queue_full", "reject")
    configured(tmp_path / "conf", f"{QUEUE_LIMIT} = 10\n")
    broker.restart()
    broker.await_text("20 queued messages")
    assert value_of(broker, QUEUE_LIMIT) == "100000"
    ctl.text("config", "reload", "--force")
    force(ctl, "20 queued messages", "config", "unset", "queue_full")


def test_the_queue_of_a_bridge_counts_too(daemon):
    broker = daemon()
    ctl = ctl_of(broker)
    text = f"--text=[west]\naddress = mqtt://127.0.0.1:{free_port()}\ntopic = t/# out 1\n"
    ctl.text("bridge", "set", text)
    fill(broker)
    force(ctl, "10 queued messages", "config", "set", "limits.bridge_queued_messages", "20")
    force(ctl, "25 queued messages", "bridge", "set", text + "queue.messages = 5\n")


@pytest.mark.parametrize("command", ["queue purge away", "sessions delete away",
                                     "passwd delete bob", "retained delete #"])
def test_a_deletion_is_counted_and_a_terminal_asks(daemon, tmp_path, command):
    def stored():
        return len(broker.ask_rows("retained list")) + sum(
            row["queued"] for row in broker.ask_rows("sessions list"))

    def answer(reply):
        keyboard, terminal = pty.openpty()
        os.write(keyboard, reply)
        subprocess.run([CTL, f"--socket={ctl.socket}", *command.split()], stdin=terminal,
                       stderr=terminal, timeout=TIMEOUT_S)
        os.close(terminal)
        os.close(keyboard)

    (tmp_path / "users").write_text(scram_line("bob", "secret"))
    broker = daemon(f"--auth.password_file={tmp_path}/users")
    ctl = ctl_of(broker)
    fill(broker, user="bob", password="secret")
    assert "30" in ctl.text("--json", *command.split(), "--dry-run")
    assert "This deletes 30" in ctl.refused(*command.split())
    answer(b"n\n")
    assert stored() == 60
    answer(b"y\n")
    assert stored() == 30


def test_a_new_zero_is_refused_and_a_stored_one_keeps_its_meaning(daemon, tmp_path):
    file = tmp_path / "settings.conf"
    broker = daemon(configured(file))
    ctl = ctl_of(broker)
    for key in AMBIGUOUS:
        configured(file, f"{key} = 0\n")
        for words in (("set", key, "0"), ("reload", "--force"), ("apply", str(tmp_path))):
            assert "Write 'unlimited'" in ctl.refused("config", *words)
        ctl.text("config", "set", key, "unlimited")
        ctl.text("config", "set", key, "none")
        assert ctl.record("config", "items", f"--name={key}")["payload"] == "0"  # For older peers.
    configured(file, "".join(f"{key} = 0\n" for key in AMBIGUOUS))
    broker.restart()
    ctl.text("config", "reload")
    assert {value_of(broker, key) for key in AMBIGUOUS} == {"none"}
    assert "Write 'unlimited'" in refusal(tmp_path, f"--{AMBIGUOUS[0]}=0")


def test_a_bridge_abandons_no_remote_messages_without_force(daemon, tmp_path):
    head, file = f"[west]\naddress = mqtt://127.0.0.1:{free_port()}\n", tmp_path / "bridges"
    line, harm = "topic = t/# in 1\n", "any messages to 't/#' that wait at the other site"
    file.write_text(head + line)
    broker = daemon(f"--bridge.file={file}")
    ctl = ctl_of(broker)
    for text in ("topic = t/# out 1\n", "topic = t/1 in 1\n", 'topic = t/# in 1 "" far/\n',
                 line + "client_id = new\n", line + "clean_session = true\n"):
        file.write_text(head + text)
        for words in (("config", "reload"), ("config", "apply", "--bridges", str(file)),
                      ("bridge", "set", f"--text={head}{text}")):
            assert harm in ctl.refused(*words)
    broker.restart()
    assert "clean_session" not in ctl.text("bridge", "show", "--settings")
    for text in (line + "client_id = tandemq.west\n", 'topic = # in 2 near/ t/\n',
                 "topic = # both 1\n"):
        ctl.text("bridge", "set", f"--text={head}{text}")
    broker.stop()
    assert "to '#'" in ctl.refused("config", "rollback", "1", f"--data-dir={broker.directory}/data")
    broker.start()
    force(ctl, "to '#'", "config", "rollback", "1")


def test_force_confirms_only_what_the_refusal_has_shown(daemon, tmp_path):
    conf, rules, bridges = tmp_path / "conf", tmp_path / "acl", tmp_path / "bridges"
    rules.write_text("pattern readwrite #\n")
    bridges.write_text(f"[west]\naddress = mqtt://127.0.0.1:{free_port()}\ntopic = far in 1\n")
    broker = daemon(configured(conf), f"--auth.acl_file={rules}", f"--bridge.file={bridges}",
                    "--config.managed=bridges")
    ctl = ctl_of(broker)
    fill(broker)
    assert broker.ask("acl set", rules="pattern readwrite t/#\n")
    rules.write_text("pattern readwrite +/#\n")
    configured(conf, f"{QUEUE_LIMIT} = 20\n")
    refused = ctl.refused("config", "reload")
    assert "has changed too" in refused and "10 queued messages" in refused
    ctl.text("config", "reload", "--force")

    ctl.text("config", "unset", "auth.acl_file")
    (tmp_path / "next").write_text(bridges.read_text() + "client_id = new\n")
    (tmp_path / "next").replace(bridges)
    configured(conf, f"{QUEUE_LIMIT} = 10\n")
    assert "abandons" not in ctl.refused("config", "reload")
    assert "abandons" in ctl.refused("config", "reload", "--force")
    assert value_of(broker, QUEUE_LIMIT) == "10"
    assert not broker.ask("config items", name="acl")["set"]
    assert "client_id" not in ctl.text("bridge", "show", "--settings")
    assert "+ client_id = new" in ctl.text("config", "reload", "--force")
