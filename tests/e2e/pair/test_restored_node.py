"""A backup is restored on one node of a pair. The other node has more, so the restored one waits,
and the operator says whose data stay."""

import pytest


def retained(node):
    done = node.ctl("retained", "list")
    assert done.returncode == 0, done.stderr
    return sorted(line.split('"topic":"')[1].split('"')[0] for line in done.stdout.splitlines())


def restore(node, backup):
    done = node.ctl("backup", "restore", str(backup), f"--data-dir={node.directory / 'data'}",
                    "--replace")
    assert done.returncode == 0, done.stderr


def waits(node):
    return node.status()["failover"].get("waiting_for", "")


@pytest.fixture
def restored(pair, tmp_path):
    """`a` has the data of Monday again; `b` leads, and has what came since."""
    cluster = pair()
    a, b = cluster.nodes
    with cluster.connected() as client:
        client.publish("monday", b"1", 1, 1, retain=True)
    assert a.ctl("backup", "create", str(tmp_path / "monday")).returncode == 0
    with cluster.connected() as client:
        client.publish("tuesday", b"2", 1, 2, retain=True)
    cluster.await_equal()
    a.stop()
    cluster.promote(b)
    restore(a, tmp_path / "monday")
    a.launch()
    cluster.until(lambda: waits(a), "it to wait")
    return cluster


def test_it_waits_and_says_which_commands_decide(restored):
    a, b = restored.nodes
    for _ in range(2):
        assert "has a restored backup" in restored.until(lambda: waits(a), "it to wait")
        assert "'tandemqctl promote --force'" in waits(a) and "'tandemqctl demote'" in waits(a)
        a.await_text("has a restored backup")
        assert waits(a) in a.ctl("doctor").stdout
        done = a.ctl("promote")
        assert done.returncode == 1 and "has a restored backup" in done.stderr
        a.kill()
        a.launch()
    assert b.leads() and retained(b) == ["monday", "tuesday"]
    a.ask("demote")
    restored.await_sync()


def test_by_force_both_nodes_go_back_to_the_backup(restored):
    a, b = restored.nodes
    restored.promote(a, "--force")
    restored.await_equal()
    assert retained(a) == ["monday"]
    assert b.ctl("diverged", "list").stdout, "what the other node had since is gone"
    restored.switch_over(a)
    assert retained(b) == ["monday"]


def test_the_operator_may_give_the_backup_up(restored):
    a, b = restored.nodes
    assert a.ask("demote") == {"role": "standby"}
    restored.await_equal()
    restored.switch_over(b)
    assert retained(a) == ["monday", "tuesday"]


def test_it_wins_although_the_other_node_was_off_and_has_begun_terms_since(restored):
    a, b = restored.nodes
    for _ in range(3):  # Alone, it begins a term each time.
        b.kill()
        b.launch()
        restored.until(b.leads, "it to lead again")
    b.kill()
    assert a.ctl("promote", "--force").returncode == 0
    restored.call_primary(a)
    b.launch()
    restored.await_equal()
    assert a.leads() and retained(a) == ["monday"]
