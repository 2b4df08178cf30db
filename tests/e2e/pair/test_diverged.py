"""What one node took alone, and the other, which was forced to lead, has not: it is cut off the
log and kept in a file, which can be listed, looked into and published again."""

import json
import time

from support.ctl import ctl_of
from support.pair import rows

KEEP = {"session_expiry": 1000}
EXPIRY_S = 1


def refused(node, *words):
    done = node.ctl(*words)
    assert done.returncode == 1 and not done.stdout, (done.returncode, done.stdout)
    return done.stderr


def tails(node):
    return node.ask_rows("diverged list")


def publish_alone(node):
    """What only this node has; when the last of it has expired that will."""
    with node.connected(client_id="alone") as sender:
        for n in range(1, 4):
            sender.publish("t/x", f"alone {n}", 1, n)
        sender.publish("t/bytes", b"\xff\x00", 2, 4)
        sender.publish("t/short", b"too late", 1, 5, props={"message_expiry": EXPIRY_S})
        sender.publish("t/kept", b"kept", 1, 6, retain=True)
        sender.publish("gone", b"gone", 1, 7, retain=True)
    assert ctl_of(node).record("retained", "delete", "gone")["deleted"] == 1
    return time.monotonic() + EXPIRY_S


def force_b(one):
    """Leaves `a` stopped, with records that `b` lacks. Returns when the last of them expires."""
    a, b = one.nodes
    with a.connected(client_id="reader", clean=False, props=KEEP) as reader:
        reader.subscribe(("t/#", 2))
    one.await_sync()
    b.kill()
    expired_at = publish_alone(a)
    a.kill()
    b.launch()
    one.promote(b, "--force")
    b.await_port()
    with b.connected() as sender:
        sender.publish("t/x", b"meanwhile", 1)
        sender.publish("own", b"own", 1, 2, retain=True)
    return expired_at


def diverge(one):
    """`b` has led since `a`, which is back and has cut off its tail. Its name."""
    a = one.nodes[0]
    expired_at = force_b(one)
    a.launch()
    one.await_sync()
    one.until(lambda: tails(a), "the tail to be cut off")
    one.until(lambda: time.monotonic() > expired_at, "a message to expire")
    (tail,) = tails(a)
    return tail


def switch_to(one, node):
    one.switch_over(one.primary)
    assert one.primary is node
    node.await_port()
    one.await_sync()


def test_a_former_primary_follows_a_forced_one_that_calls_it_first(pair, proxy):
    one = pair(peer_ports=proxy.between)
    a, b = one.nodes
    one.await_equal()
    alone = a.says("continues alone")
    b.kill()
    one.until(lambda: a.says("continues alone") > alone, "a to go on alone")
    a.kill()
    b.launch()
    one.promote(b, "--force")
    b.await_port()
    with b.connected() as sender:
        sender.publish("own", b"own", 1, retain=True)
    term = b.status()["term"]
    proxy.may_dial["a"].clear()
    a.launch()
    one.until(lambda: a.status()["failover"].get("waiting_for"),
              "a to take the call of b, and to wait")
    proxy.may_dial["a"].set()
    one.await_equal()
    assert b.leads() and b.status()["term"] == term
    assert [row["topic"] for row in rows(b, "retained", "list")] == ["own"]


def test_what_one_node_took_alone_is_shown_and_published_again(pair):
    one = pair()
    a, b = one.nodes
    tail = diverge(one)
    name = tail["name"]
    assert (tail["messages"], "damage" in tail) == (7, False)
    assert tail["records"] == tail["last_lsn"] - tail["first_lsn"] + 1
    assert name == f"diverged-{tail['term']}-{tail['first_lsn']}"
    assert tails(b) == []

    messages = rows(a, "diverged", "show", name, "--messages")
    assert [row.get("payload") for row in messages] == [
        "alone 1", "alone 2", "alone 3", None, "too late", "kept", "gone"]
    assert messages[3]["payload_base64"] == "/wA=" and messages[3]["qos"] == 2
    assert [row["topic"] for row in messages if row["retain"]] == ["t/kept", "gone"]
    everything = rows(a, "diverged", "show", name)
    assert {"message", "queued", "retained", "no longer retained"} <= {
        row["type"] for row in everything}
    assert [row["lsn"] for row in everything] == sorted(row["lsn"] for row in everything)

    assert "is not the primary" in refused(a, "diverged", "replay", name)
    assert "There is no 'diverged-9-9' here" in refused(b, "diverged", "replay", "diverged-9-9")
    switch_to(one, a)
    total = rows(a, "diverged", "replay", name)[-1]
    assert total == {"published": 6, "no_subscriber": 1, "skipped": 1, "reasons": {"expired": 1}}
    with a.connected(client_id="reader", clean=False, props=KEEP) as reader:
        for payload in ("meanwhile", "alone 1", "alone 2", "alone 3"):
            reader.take(payload, topic="t/x")
        reader.take(b"\xff\x00", topic="t/bytes", qos=2)
        reader.take("kept", topic="t/kept")
        reader.expect_silence()
    assert sorted(row["topic"] for row in rows(a, "retained", "list")) == ["own", "t/kept"]

    assert ctl_of(a).record("diverged", "delete", name) == {"deleted": name}
    assert tails(a) == []
    one.await_equal()


def test_a_tail_is_named_without_its_directory_and_a_damaged_one_is_said_to_be(pair):
    one = pair()
    a, b = one.nodes
    tail = diverge(one)
    for command in ("show", "replay", "delete"):
        node = one.primary if command == "replay" else a
        assert "is not a name" in refused(node, "diverged", command, f"../diverged/{tail['name']}")
    # A tail is replayed on the other node when its file is copied there.
    whole = (a.data("diverged") / tail["name"]).read_bytes()
    b.data("diverged").mkdir()
    (b.data("diverged") / tail["name"]).write_bytes(whole[:-1])
    listed = tails(b)[0]
    assert "is damaged: it is cut short" in listed["damage"]
    assert listed["records"] == tail["records"] - 1
    done = b.ctl("diverged", "replay", tail["name"])
    assert done.returncode == 1 and "is damaged" in done.stderr
    assert json.loads(done.stdout.splitlines()[0])["published"] > 0


def block_export(one):
    """Returns when `a` reports that it cannot export its tail."""
    a = one.nodes[0]
    force_b(one)
    a.data("diverged").touch()
    a.launch()
    reason = "the records that b lacks cannot be exported"
    one.until(lambda: reason in a.ctl("problems").stdout, "the problem")
    one.until(lambda: reason in a.ctl("doctor").stdout, "the finding")
    assert a.says("This node keeps its data") == 1


def test_a_tail_that_cannot_be_exported_is_reported_and_exported_later(pair):
    one = pair()
    a = one.nodes[0]
    block_export(one)
    a.data("diverged").unlink()
    one.await_equal()
    assert [tail["messages"] for tail in tails(a)] == [7]


def test_a_node_that_cannot_export_its_tail_can_be_promoted_with_it(pair):
    one = pair()
    a, b = one.nodes
    block_export(one)
    b.kill()
    one.promote(a, "--force")
    assert [row["topic"] for row in rows(a, "retained", "list")] == ["t/kept"]
