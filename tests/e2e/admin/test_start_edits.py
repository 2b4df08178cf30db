"""The edits and the rollback that a node finds at its start stay safe if that start goes wrong."""

import shutil
import socket

import pytest

from support import wire
from support.certificates import Authority
from support.ctl import TIMEOUT_S, ctl_of
from support.logins import lets_in, scram_line
from support.ports import free_port

LIMIT = "limits.max_retained_messages"
PADDING = "# Makes the file large enough to be stopped on its way to the primary.\n" * 3_000


def limit_of(node):
    return node.ask("config items", name=LIMIT)["payload"]


def retain(node, count):
    for number in range(count):
        assert node.ask("publish", topic=f"t/{number}", payload="x", retain=True) is not None


def request_rollback(node):
    node.stop()
    ctl_of(node).text("config", "rollback", "1", f"--data-dir={node.directory}/data")


def add_carl(nodes):
    nodes.await_sync()
    assert nodes.primary.ask("passwd set", user="carl", password="secret", kind="scram")
    nodes.await_equal()
    ctl_of(nodes.standby).text("config", "pull")
    assert lets_in(nodes.primary, "carl", "secret")


def start_standby_until_it_sends(nodes, proxy):
    """Starts the standby with an edit that removes carl, and holds that edit up on the link."""
    (nodes.standby.directory / "passwd").write_text(scram_line(*wire.LOGIN) + PADDING)
    proxy.to["a"].stall(after_bytes=30_000)
    nodes.standby.launch()
    nodes.until(proxy.to["a"].is_stalled, "the edit to be on its way")


def fail_over(nodes, proxy):
    nodes.kill()
    proxy.refuse()
    nodes.promote(nodes.standby)


def fail_to_start(node):
    node.launch()
    assert node.process.wait(TIMEOUT_S) != 0


@pytest.mark.parametrize("loses", ["the link", "the primary"])
def test_a_standby_keeps_the_restrictions_that_it_could_not_send(pair, proxy, loses):
    nodes = pair(peer_ports=proxy.between)
    add_carl(nodes)
    nodes.standby.stop()
    nodes.standby.options = [*nodes.standby.options, f"--{LIMIT}=0"]  # A faulty edit.
    start_standby_until_it_sends(nodes, proxy)
    if loses == "the primary":
        fail_over(nodes, proxy)
    else:
        proxy.cut()
        nodes.standby.await_text("no restriction was applied")
        proxy.to["a"].resume()
    nodes.primary.await_text('config_changed author="start of b" version=3')
    assert not lets_in(nodes.primary, "carl", "secret") and lets_in(nodes.primary, *wire.LOGIN)


@pytest.mark.parametrize("takes_over", [False, True])
def test_a_rollback_counts_the_messages_that_came_after_its_request(pair, proxy, takes_over):
    nodes = pair(f"--{LIMIT}=1", peer_ports=proxy.between)
    standby = nodes.standby
    ctl_of(nodes.primary).text("config", "set", LIMIT, "9")
    add_carl(nodes)
    request_rollback(standby)
    retain(nodes.primary, 3)
    if takes_over:
        start_standby_until_it_sends(nodes, proxy)
        fail_over(nodes, proxy)
    else:
        standby.launch()
    nodes.until(lambda: "3 retained messages" in standby.problem("config_refused"), "the refusal")
    assert limit_of(nodes.primary) == "9"


@pytest.mark.parametrize("takes_over", [False, True])
def test_a_rollback_undoes_no_stricter_edit_of_the_same_start(pair, takes_over):
    nodes = pair()
    standby = nodes.standby
    add_carl(nodes)
    request_rollback(standby)
    (standby.directory / "passwd").write_text(scram_line("dora", "secret"))
    if takes_over:
        nodes.kill()
    standby.launch()
    if takes_over:
        nodes.promote(standby, "--force")
    standby.await_text("rollback to version 1")
    assert not lets_in(nodes.primary, *wire.LOGIN) and lets_in(nodes.primary, "dora", "secret")


def test_harm_is_judged_against_the_log_if_the_node_builds_only_with_its_edits(daemon, tmp_path):
    authority = Authority(tmp_path / "ca")
    old, new = (authority.issue(name, key="ec") for name in ("old", "new"))
    broker = daemon(f"--listener=mqtts://0.0.0.0:{free_port()}?cert={old.cert}&key={old.key}")
    retain(broker, 3)
    broker.stop()
    shutil.copy(new.cert, old.cert)
    shutil.copy(new.key, old.key)
    # The key of this listener does not fit the certificate in the log.
    options = [*broker.options,
               f"--listener=mqtts://127.0.0.1:{free_port()}?cert={old.cert}&key={new.key}"]
    broker.options = [*options, f"--{LIMIT}=1"]
    fail_to_start(broker)
    assert "3 retained messages" in broker.text()
    broker.options = [*options, f"--{LIMIT}=3"]
    broker.start()
    assert limit_of(broker) == "3"


def test_a_node_that_cannot_lead_audits_no_version(daemon):
    broker = daemon()
    ctl_of(broker).text("config", "set", "limits.max_inflight", "7")
    request_rollback(broker)
    broker.log.write_text("")
    broker.options = [*broker.options, f"--{LIMIT}=5"]
    with socket.create_server(("127.0.0.1", broker.port)):
        fail_to_start(broker)
    assert "config_changed" not in broker.text()
    broker.start()
    for version in (3, 4):
        broker.await_text(f" version={version} change=")
