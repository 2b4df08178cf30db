"""mqtt.message_expiry keeps old messages from MQTT 3 clients, also across a failover."""

import pytest

from support.bridged import retained_of
from support.bridges import act, await_connected, pause, write_bridge
from support.ctl import ctl_of
from support.pair import as_shipped
from support.wire import V311


@pytest.mark.parametrize("is_rule_late", [False, True])
def test_queued_retained_and_bridged_messages_expire(pair, edge, tmp_path, is_rule_late):
    bridge = write_bridge(tmp_path / "b.conf", edge.port, "valve/# out 1")
    nodes = pair(f"--bridge.file={bridge}", mode="flushed", policy="heartbeat", timing=as_shipped)
    nodes.await_sync()
    await_connected(nodes.primary)
    pause(nodes.primary)
    ctl = ctl_of(nodes.primary)
    rules = ("config", "set", "mqtt.message_expiry", "never topic valve/kept", "2 topic valve/#")
    if not is_rule_late:
        ctl.text(*rules)
    with nodes.connected(V311, "valve", clean=False) as valve:
        valve.subscribe(("valve/#", 1))
        valve.disconnect()
    with nodes.connected(V311) as sender:
        sender.publish("valve/command", "open", 1)
        sender.publish("valve/target", "open", 1, retain=True)
        sender.publish("valve/kept", "value", 1, retain=True)
    if is_rule_late:
        assert "will expire sooner" in ctl.refused(*rules)
        ctl.text(*rules, "--force")
    nodes.await_equal()
    nodes.kill()
    nodes.await_takeover()
    # The command is older than the retained target, so the command has then expired as well.
    nodes.until(lambda: list(retained_of(nodes.port, "valve/#")) == ["valve/kept"], "the expiry")
    with nodes.connected(V311, "valve", clean=False) as valve:
        valve.take("value")
        valve.expect_silence()
    with edge.connected(V311) as remote:
        remote.subscribe(("valve/#", 1))
        act(nodes.primary, "resume")
        remote.take("value")
