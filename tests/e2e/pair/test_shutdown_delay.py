"""With shutdown.delay_ms, SIGTERM makes a primary hand over first, and exit that much later."""

import signal

from support.daemon import STOP_TIMEOUT_S

ENDLESS = "--shutdown.delay_ms=600000"


def await_exit(node):
    assert node.process.wait(STOP_TIMEOUT_S) == 0, node.text()
    node.is_away = True
    node.check_log()


def terminate_primary(pair):
    """Returns the old primary and the new one."""
    pair.await_sync()
    old = pair.primary
    old.process.send_signal(signal.SIGTERM)
    return old, pair.await_takeover()


def test_a_primary_hands_over_and_exits_after_the_delay(pair):
    """With the policy manual, only a switchover moves the role."""
    cluster = pair("--shutdown.delay_ms=300")
    old, new = terminate_primary(cluster)
    await_exit(old)
    assert old.says("this node stops in 300 ms") == 1, old.text()
    assert not old.says("the standby is lost") and not new.says("the standby is lost"), \
        cluster.text()


def test_meanwhile_it_follows_and_no_commit_waits_for_it_and_a_second_signal_ends_it(pair):
    cluster = pair(ENDLESS)
    old, new = terminate_primary(cluster)
    cluster.until(lambda: new.status()["failover"]["verdict"].get("reason") ==
                  "it is shutting down",
                  "the old primary to follow")
    with cluster.connected() as client:
        client.publish("hall/1", b"kept", 1, 1, retain=True)
    cluster.until(lambda: len(set(cluster.positions())) == 1, "the old primary to have the log")
    assert new.status()["replication"]["acknowledges"] == "alone"
    assert not old.ask("health")["ready"]
    assert new.ctl("switchover").returncode == 1
    assert old.ctl("promote", "--force").returncode == 1
    old.process.send_signal(signal.SIGTERM)
    await_exit(old)
    cluster.until(lambda: not new.status()["peer"]["connected"], "the end of the link")
    assert not new.says("the standby is lost"), new.text()


def test_both_nodes_end_together_and_the_pair_resumes(pair):
    cluster = pair(ENDLESS, policy="heartbeat", starts_itself=True)
    cluster.find_primary()
    cluster.await_sync()
    for node in cluster.nodes:
        node.process.send_signal(signal.SIGTERM)
    for node in cluster.nodes:
        await_exit(node)
    for node in cluster.nodes:
        node.launch()
    cluster.find_primary()
    cluster.await_sync()
    cluster.standby.stop()  # Neither a standby nor a primary without one waits for the delay.
    cluster.primary.stop()
    assert cluster.primary.says("stopping without a switchover") > 0, cluster.text()
