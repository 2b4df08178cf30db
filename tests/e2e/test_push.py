"""`tandemqctl pair push` and `passwd`: what one node has is in force on both."""

import subprocess

import pytest

from support.ctl import TIMEOUT_S
from support.doctor import OK, WARNING, await_finding
from support.logins import lets_in, scram_line
from support.paths import CTL


@pytest.fixture
def two(pair, tmp_path):
    """A function that starts a pair whose nodes have configuration files and users of their own,
    with `more` lines in that of b."""

    def start(more=""):
        for name, lines in (("a", ""), ("b", more)):
            users = tmp_path / f"{name}.users"
            users.write_text(scram_line("old", "old-password"))
            (tmp_path / f"{name}.conf").write_text(
                f"auth.password_file = {users}\nauth.anonymous = false\n"
                f"auth.failures_max = 0\n{lines}")
        one = pair(own=lambda name: (f"--config={tmp_path / name}.conf",))
        one.await_sync()
        return one

    return start


def passwd(node, *words, password=""):
    """Runs it on the node, without --password-file. Returns where the change is in force."""
    done = subprocess.run([CTL, f"--socket={node.folder / 'admin.sock'}", "passwd", *words],
                          input=password, capture_output=True, text=True, timeout=TIMEOUT_S)
    assert done.returncode == 0, done.stderr
    return done.stderr.splitlines()[-1]


def push(node, status=0):
    done = node.ctl("pair", "push")
    assert done.returncode == status, f"{done.stdout}{done.stderr}\n{node.text()}"
    return done.stdout if status == 0 else done.stderr


def value(node, key):
    return next(row["value"] for row in node.ask_rows("config show") if row["key"] == key)


def add_line(tmp_path, node, line):
    with open(tmp_path / f"{node.name}.conf", "a", encoding="ascii") as conf:
        conf.write(line + "\n")


def await_alike(one):
    for node in one.nodes:
        await_finding(node, "alike", OK, "the same users")


def test_a_password_changed_on_one_node_is_in_force_on_both(two):
    one = two()
    a, b = one.nodes
    assert passwd(a, "set", "anna", password="first") == "In force on a and b."
    assert lets_in(a, "anna", "first")
    one.kill()
    one.until(lambda: not b.status()["peer"]["connected"], "b to notice")
    assert passwd(b, "set", "bert", password="bert") == (
        "In force on b only: a is away. Run 'tandemqctl pair push' when it is back.")
    assert "a is away" in push(b, status=1)
    one.launch()  # b leads, a follows.
    one.await_sync()
    assert lets_in(b, "anna", "first") and lets_in(b, "bert", "bert")
    push(b)
    await_alike(one)

    assert passwd(a, "set", "anna", password="second") == "In force on a and b."
    assert passwd(a, "delete", "old") == "In force on a and b."
    for _ in range(2):
        leader = one.primary
        assert lets_in(leader, "anna", "second") and lets_in(leader, "bert", "bert")
        assert not lets_in(leader, "anna", "first") and not lets_in(leader, "old", "old-password")
        one.switch_over(leader)
        one.await_sync()


def test_an_edit_after_a_push_wins_and_both_outlive_a_restart(two, tmp_path):
    one = two()
    a, b = one.nodes
    add_line(tmp_path, a, "limits.max_inflight = 7")
    assert "'100' to '7', in force" in push(a)
    await_alike(one)
    b.restart()
    one.await_sync()
    assert value(b, "limits.max_inflight") == "7"

    add_line(tmp_path, b, "limits.max_inflight = 8")
    assert "limits.max_inflight: 'tandemqctl pair push'" in b.ctl("config", "reload").stdout
    assert value(b, "limits.max_inflight") == "8"
    await_finding(a, "alike", WARNING, "limits.max_inflight")
    b.restart()
    one.await_sync()
    assert value(b, "limits.max_inflight") == "8"
    push(b)
    assert value(a, "limits.max_inflight") == "8"
    await_alike(one)


def test_rules_that_are_edited_after_a_push_replace_newer_ones_and_reload_says_so(two, tmp_path):
    one = two()
    a, b = one.nodes
    for node, rules in ((a, "topic new"), (b, "topic old")):
        (tmp_path / f"{node.name}.acl").write_text(f"{rules}\n")
        add_line(tmp_path, node, f"auth.acl_file = {tmp_path / node.name}.acl")
    push(a)
    copied = value(b, "auth.acl_file")
    assert "shared/now" in copied
    (tmp_path / "b.acl").write_text("topic old\ntopic edited\n")
    assert f"run: diff {copied} {tmp_path}/b.acl" in b.ctl("config", "reload").stdout
    assert value(b, "auth.acl_file") == f"{tmp_path}/b.acl"


def test_settings_that_do_not_fit_the_other_node_change_nothing_there(two, tmp_path):
    one = two("vip.address = 127.0.0.9/8\nvip.command = /bin/true\n")
    a, b = one.nodes
    add_line(tmp_path, a, "limits.max_inflight = 7")
    assert "vip.command is set and vip.address is not" in push(a, status=1)
    assert value(b, "limits.max_inflight") == "100"
    assert value(b, "vip.address") == "127.0.0.9/8"
    assert list(b.data("shared").iterdir()) == []
