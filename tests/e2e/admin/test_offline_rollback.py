"""A stopped node can be told to roll back, and the logs of a pair do not diverge because of that."""

from support.console import Browser
from support.ctl import ctl_of
from support.monitoring import ANY_PORT, http_port
from support.pair import as_shipped
from support.ports import free_port
from support.wait import wait_until

SHIPPED = {"mode": "flushed", "policy": "heartbeat", "timing": as_shipped}


def data_dir(node):
    return f"--data-dir={node.directory}/data"


def versions(node, *words):
    return [row["version"] for row in ctl_of(node).rows("config", "history", *words)]


def bridge(port, *lines):
    return f"[west]\naddress = mqtt://127.0.0.1:{port}\n" + "".join(f"topic = {line}\n" for line in lines)


def test_a_stopped_pair_forgets_a_bridge(pair):
    nodes = pair(**SHIPPED)
    ctl_of(nodes.primary).text("bridge", "set", "--text=" + bridge(free_port(), "t out 1"))
    nodes.await_equal()
    for node in (nodes.standby, nodes.primary):
        node.stop()
        assert versions(node, data_dir(node)) == [1, 2]
        ctl_of(node).text("config", "rollback", "1", data_dir(node))
    for node in nodes.nodes:
        node.launch()
    for node in nodes.nodes:
        node.await_text("the rollback to version 1 is done")
        assert versions(node) == [1, 2, 3]
        assert "no bridges" in ctl_of(node).text("bridge", "show", "--settings")
        assert not node.ask_rows("diverged list")


def test_a_standby_sends_its_rollback_unless_it_would_undo_a_later_change(pair):
    nodes = pair(**SHIPPED)
    standby = nodes.standby
    ctl_of(nodes.primary).text("config", "set", "limits.max_inflight", "7")
    for is_stale in (True, False):
        nodes.await_equal()
        standby.stop()
        ctl_of(standby).text("config", "rollback", "1", data_dir(standby))
        if is_stale:
            ctl_of(nodes.primary).text("config", "set", "limits.max_inflight", "8")
        standby.launch()
        standby.await_text("version 1 was cancelled" if is_stale else "version 1 is done")
        assert versions(nodes.primary)[-1] == (3 if is_stale else 4)


def test_the_rollback_outlasts_the_file_and_counts_its_harm(daemon, tmp_path):
    file = tmp_path / "bridges"
    file.write_text("")
    broker = daemon(f"--bridge.file={file}", "--limits.max_retained_messages=none")
    ctl, rollback = ctl_of(broker), ("config", "rollback", "1", data_dir(broker))
    file.write_text(bridge(free_port(), "t out 1"))
    ctl.text("config", "reload")
    ctl.text("config", "unset", "limits.max_retained_messages")
    ctl.text("publish", "kept", "x", "--retain")
    assert "omit --data-dir" in ctl.refused(*rollback)
    broker.stop()
    assert "1 retained message" in ctl.refused(*rollback)
    ctl.text(*rollback, "--force")
    broker.start()
    wait_until(lambda: not (broker.directory / "data/config.rollback").exists(), "the request to go")
    broker.restart()
    assert versions(broker) == [1, 2, 3, 4]
    assert "no bridges" in ctl.text("bridge", "show", "--settings")


def test_a_change_of_accounts_does_not_cancel_a_rollback(pair):
    nodes = pair(ANY_PORT, **SHIPPED)
    ctl, standby = ctl_of(nodes.primary), nodes.standby
    ctl.text("config", "set", "limits.max_inflight", "7")
    nodes.await_equal()
    standby.stop()
    ctl_of(standby).text("config", "rollback", "1", data_dir(standby))
    ctl.text("admin", "add", "vera", "--role=viewer", input=b"the first password\n")
    vera = Browser(http_port(nodes.primary))
    assert vera.call("login", user="vera", password="the first password")[0] == 200
    assert vera.call("password", old="the first password", new="the second password")[0] == 200
    standby.launch()
    standby.await_text("version 1 is done")
