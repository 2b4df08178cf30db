"""A pair with replication.nodes: both nodes have the same settings, and nobody promotes one."""

import shutil

import pytest

from support.daemon import refusal, stop_and_remove
from support.pair import Node, long_timeouts, rows, write_secret
from support.ports import free_port
from support.wait import wait_until


def test_the_first_node_waits_for_the_second_one_and_then_leads(tmp_path):
    second_address = f"127.0.0.1:{free_port()}"
    shared = (f"--replication.nodes=localhost:{free_port()} {second_address}",
              f"--replication.secret_file={write_secret(tmp_path / 'secret')}", *long_timeouts(()))
    nodes = [Node("localhost", shared)]  # Its node.id is the HOST of the first entry.
    try:
        first = nodes[0]
        waits = wait_until(lambda: first.status()["failover"].get("waiting_for"), "a reason")
        assert "the other one does not respond" in waits and not first.leads()
        health = first.ask("health")
        assert not health["ready"] and health["reason"] == waits

        nodes.append(Node("b", (*shared, f"--replication.listen={second_address}")))
        wait_until(lambda: nodes[1].status()["peer"]["in_sync"], "b to be in sync", first.text)
        assert first.leads() and first.status()["peer"]["address"] == second_address
        assert "different_settings" not in first.status()["peer"]
        assert "needs a restart" not in first.ctl("config", "reload").stdout
    finally:
        stop_and_remove(nodes)


def test_the_standby_leads_when_the_primary_comes_back_without_data(pair):
    cluster = pair(policy="heartbeat", starts_itself=True)
    a, b = cluster.nodes
    assert cluster.find_primary() is a
    with cluster.connected() as client:
        client.publish("hall/1", b"kept", 1, 1, retain=True)
    cluster.await_equal()
    b.pause()  # So that it does not take over.
    a.kill()
    b.kill()
    shutil.rmtree(a.directory / "data")
    a.launch()
    b.launch()
    assert cluster.find_primary() is b
    cluster.await_equal()
    assert len(rows(b, "retained", "list")) == 1


@pytest.mark.once
def test_a_node_that_is_not_in_the_list_says_so_in_one_line(tmp_path):
    secret = write_secret(tmp_path / "secret")
    text = refusal(tmp_path, "--replication.nodes=203.0.113.1:7400 203.0.113.2:7400",
                   f"--replication.secret_file={secret}")
    assert text.count("error:") == 1 and "neither entry matches" in text, text
