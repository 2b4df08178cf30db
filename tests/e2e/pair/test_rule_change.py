"""A pair between the two steps of a change, while its nodes have different settings.
packages/test_guides.py runs the commands that make such changes."""

from support.ports import free_port
from support.verdicts import verdict


def restart_with(node, *options):
    """Replaces the options that have the same keys."""
    keys = {option.partition("=")[0] for option in options}
    node.options = (*(option for option in node.options if option.partition("=")[0] not in keys),
                    *options)
    node.restart()


def test_no_node_takes_over_while_the_rules_differ(pair):
    both = pair(policy="heartbeat")
    a, b = both.nodes
    restart_with(b, "--heartbeat.timeout_ms=20000")
    both.until(lambda: all("different failover rules" in verdict(node).get("reason", "")
                           for node in both.nodes), "the verdict of both nodes")
    assert b.ctl("health").returncode == 1 and "could not take over" in a.ctl("health").stdout
    a.kill()
    both.until(lambda: b.says("Connection refused"), "b to find that a is dead")
    assert not b.leads()
    both.promote(b)

    a.launch()
    restart_with(a, "--heartbeat.timeout_ms=20000")
    both.await_sync()
    both.until(lambda: verdict(b)["state"] == "ready", "a to be ready")
    b.kill()
    assert both.await_takeover() is a


def test_replication_uses_a_fallback_address_while_only_one_node_has_moved(pair):
    both = pair(policy="heartbeat")
    a, b = both.nodes
    old = [f"127.0.0.1:{port}" for port in both.listen_ports]
    new = [f"127.0.0.1:{free_port()}" for _ in both.nodes]
    for node, own, other in ((b, 1, 0), (a, 0, 1)):
        restart_with(node, f"--replication.listen={new[own]}", f"--replication.peer={new[other]}",
                     f"--replication.fallback_listen={old[own]}",
                     "--replication.fallback_listen=192.0.2.99:7400",  # Not on this machine.
                     f"--replication.fallback_peer={old[other]}")
        both.await_sync()
        assert not node.leads(), "a refused connection to one address is no sign of death"
        both.switch_over(node)
        both.await_sync()
    a.kill()
    assert both.await_takeover() is b
