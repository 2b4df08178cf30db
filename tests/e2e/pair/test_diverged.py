"""Records that one node accepted alone and that its forcibly promoted peer lacks are cut off the
log, kept in a file, and reported as a problem until they are replayed or dismissed."""

import contextlib
import re
import time

from support import wire
from support.alert_servers import Webhook
from support.ctl import ctl_of
from support.diverged import (KEEP, await_problem, expect_messages, force_b, publishing, set_aside,
                              tails)
from support.monitoring import metrics, value
from support.pair import rows

EXPIRY_S = 1
IDENTIFIED = {**KEEP, "user_property": [("tandemq-message", "1")]}


def refused(node, *words):
    done = node.ctl(*words)
    assert done.returncode == 1 and not done.stdout, (done.returncode, done.stdout)
    return done.stderr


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


def diverge(pair):
    """`b` has led since `a`, which is back and has cut off its tail. Its name."""
    a = pair.nodes[0]
    expired_at = force_b(pair, publish_alone)
    a.launch()
    pair.await_sync()
    pair.until(lambda: tails(a), "the tail to be cut off")
    pair.until(lambda: time.monotonic() > expired_at, "a message to expire")
    (tail,) = tails(a)
    pair.until(lambda: tails(pair.nodes[1]) == [tail], "b to list it too")
    return tail


def switch_to(pair, node):
    pair.switch_over(pair.primary)
    assert pair.primary is node
    node.await_port()
    pair.await_sync()


def test_a_former_primary_follows_a_forced_one_that_calls_it_first(pair, proxy):
    cluster = pair(peer_ports=proxy.between)
    a, b = cluster.nodes
    cluster.await_equal()
    alone = a.says("continues alone")
    b.kill()
    cluster.until(lambda: a.says("continues alone") > alone, "a to go on alone")
    a.kill()
    b.launch()
    cluster.promote(b, "--force")
    b.await_port()
    with b.connected() as sender:
        sender.publish("own", b"own", 1, retain=True)
    term = b.status()["term"]
    proxy.may_dial["a"].clear()
    a.launch()
    cluster.until(lambda: a.status()["failover"].get("waiting_for"),
                  "a to take the call of b, and to wait")
    proxy.may_dial["a"].set()
    cluster.await_equal()
    assert b.leads() and b.status()["term"] == term
    assert [row["topic"] for row in rows(b, "retained", "list")] == ["own"]


def test_what_one_node_took_alone_is_shown_and_published_again(pair):
    cluster = pair()
    a, b = cluster.nodes
    tail = diverge(cluster)
    name = tail["name"]
    assert (tail["messages"], "damage" in tail) == (7, False)
    assert tail["records"] == tail["last_lsn"] - tail["first_lsn"] + 1
    assert name == f"diverged-{tail['term']}-{tail['first_lsn']}"
    assert (tail["node"], tail["state"]) == ("a", "open")

    messages = rows(a, "diverged", "show", name, "--messages")
    assert [row.get("payload") for row in messages] == [
        "alone 1", "alone 2", "alone 3", None, "too late", "kept", "gone"]
    assert messages[3]["payload_base64"] == "/wA=" and messages[3]["qos"] == 2
    assert [row["topic"] for row in messages if row["retain"]] == ["t/kept", "gone"]
    everything = rows(a, "diverged", "show", name)
    assert {"message", "queued", "retained", "no longer retained"} <= {
        row["type"] for row in everything}
    assert [row["lsn"] for row in everything] == sorted(row["lsn"] for row in everything)

    assert "There is no 'diverged-9-9' here" in refused(b, "diverged", "replay", "diverged-9-9")
    assert rows(b, "diverged", "replay") == [
        {"published": 5, "no_subscriber": 0, "skipped": 1, "reasons": {"expired": 1}}]
    await_problem(cluster, "")
    assert rows(a, "diverged", "replay", name)[-1]["published"] == 0
    with b.connected(client_id="reader", clean=False, props=KEEP) as reader:
        for payload in ("meanwhile", "alone 1", "alone 2", "alone 3"):
            reader.take(payload, topic="t/x")
        reader.take(b"\xff\x00", topic="t/bytes", qos=2)
        reader.take("kept", topic="t/kept")
        reader.expect_silence()
    assert sorted(row["topic"] for row in rows(b, "retained", "list")) == ["own", "t/kept"]

    assert [row["state"] for row in tails(b)] == ["replayed"]
    assert ctl_of(b).record("diverged", "delete", name, "--force") == {"deleted": name}
    assert tails(a) == tails(b) == list(a.data("diverged").iterdir()) == []
    cluster.await_equal()


def test_the_problem_outlasts_restarts_and_a_switchover_until_it_is_dismissed(pair):
    cluster = pair("--admin.http=127.0.0.1:0")
    a, b = cluster.nodes
    set_aside(cluster, publishing("t/1", "t/2"))
    finding = r"a: .*: 2 acknowledged messages, from \d{4}-.* to \d{4}-.*"
    await_problem(cluster, finding)
    assert [value(metrics(node), "tandemq_set_aside_messages") for node in cluster.nodes] == [2, 2]

    cluster.until(b.data("diverged/peer").exists, "b to note it")
    a.kill()
    b.restart()
    cluster.until(lambda: re.fullmatch(finding, b.problem("set_aside")), "the problem without a")
    assert "is not connected" in refused(b, "diverged", "dismiss")
    a.launch()
    cluster.find_primary()
    cluster.await_sync()
    switch_to(cluster, a)
    await_problem(cluster, finding)

    assert ctl_of(b).record("diverged", "dismiss") == {"dismissed": 1}
    await_problem(cluster, "")
    assert [value(metrics(node), "tandemq_set_aside_messages") for node in cluster.nodes] == [0, 0]
    expect_messages(cluster)
    assert rows(a, "diverged", "replay", tails(a)[0]["name"])[-1]["published"] == 2


def test_both_nodes_send_an_alert_and_the_pair_is_whole_only_after_the_replay(pair, proxy):
    def senders(event, kind=None):
        return {post["node"] for post in hook.posts for alert in post["alerts"]
                if (alert["event"], alert.get("kind")) == (event, kind)}

    with contextlib.closing(Webhook()) as hook:
        cluster = pair(f"--alert.webhook={hook.url}", "--alert.delay_s=2", peer_ports=proxy.between)
        a, b = cluster.nodes
        cluster.await_sync()
        proxy.refuse()
        cluster.until(lambda: not b.status()["peer"]["connected"], "the end of the link")
        cluster.promote(b, "--force")
        for node in cluster.nodes:
            with node.connected() as sender:
                sender.publish(node.name, b"alone", 1, retain=True)
        proxy.allow()
        cluster.await_sync()
        cluster.until(lambda: senders("problem", "set_aside") == {"a", "b"}, "both alerts")
        assert senders("failover") == {"b"} and not senders("whole")
        assert rows(b, "diverged", "replay")[-1]["published"] == 1
        cluster.until(lambda: senders("whole"), "the alert of the whole pair")


def test_a_replay_brings_only_what_was_pending_and_keeps_its_identity(pair):
    def serve(node):
        will = wire.Will("t/will", b"dead", 1, retain=True)
        with node.connected(client_id="reader", clean=False, props=IDENTIFIED) as reader, \
                node.connected() as sender:
            sender.publish("t/x", b"delivered", 1)
            reader.take("delivered")
            sender.publish("t/x", b"past PUBREC", 2)
            reader.send(wire.ack(wire.PUBREC, reader.expect(wire.PUBLISH).packet_id))
            reader.expect(wire.PUBREL)
            sender.publish("t/x", b"in flight", 1)
            in_flight = reader.expect(wire.PUBLISH)
            node.connected(will=will).drop()
            reader.expect(wire.PUBLISH, topic="t/will")
            sender.publish("spBv1.0/g/NDATA/n", b"data", 1)
            sender.publish("own", b"of a", 1, retain=True)
            sender.publish("old", b"", 1, retain=True)
        return in_flight.props["user_property"]

    cluster = pair()
    a, b = cluster.nodes
    with a.connected() as sender:
        sender.publish("old", b"old", 1, retain=True)
    identity = set_aside(cluster, serve)
    await_problem(cluster, ".*: 5 acknowledged messages and other changes, .*")
    with b.connected() as newcomer:
        newcomer.subscribe(("t/#", 1), ("spBv1.0/#", 1))
        assert rows(a, "diverged", "replay") == [
            {"published": 1, "no_subscriber": 0, "skipped": 1, "rebirths": 1,
             "reasons": {"the primary keeps its retained value": 2},
             "differences": ["retained value of own: changed", "retained value of old: deleted"]}]
        request = newcomer.expect(wire.PUBLISH, topic="spBv1.0/g/NCMD/n")
        assert b"Node Control/Rebirth" in request.payload
        newcomer.expect_silence()
    with b.connected(client_id="reader", clean=False, props=IDENTIFIED) as reader:
        reader.take("meanwhile")
        assert reader.take("in flight").props["user_property"] == identity
        reader.expect_silence()
    assert sorted(row["topic"] for row in rows(b, "retained", "list")) == ["old", "own"]
    assert b.ask("retained get", topic="own")["payload"] == "own"
    cluster.await_equal()


def test_a_replay_that_ends_halfway_continues_there_after_a_crash(pair):
    cluster = pair()
    a, b = cluster.nodes
    set_aside(cluster, publishing(*["t/x"] * 1_200))
    file, = a.data("diverged").glob("*.replay")
    whole = file.read_bytes()
    file.write_bytes(whole[:-1])
    assert "is damaged" in refused(b, "diverged", "replay")
    a.kill()
    file.write_bytes(whole)
    a.launch()
    cluster.await_sync()
    await_problem(cluster, "a: .*")
    assert rows(a, "diverged", "replay")[-1]["published"] == 200
    expect_messages(cluster, *map(str, range(1_200)))


def test_messages_that_the_log_no_longer_holds_are_replayed_too(pair):
    def fill(node):
        ctl_of(node).text("publish", "--qos=1", "t/x", "of the operator")
        publishing(*["t/x"] * 100, payload=padding)(node)
        cluster.until(lambda: node.ask("store info")["first_lsn"] > 10, "the log to be trimmed")

    padding = b"." * 100_000
    cluster = pair("--store.log_keep_bytes=1M", "--replication.log_keep_bytes=1M")
    with cluster.connected() as sender:
        sender.publish("old", b"from before the split", 1, retain=True)
    set_aside(cluster, fill)
    await_problem(cluster, ".*: 101 acknowledged messages.*")
    assert rows(cluster.primary, "diverged", "replay") == [
        {"published": 101, "no_subscriber": 0, "skipped": 0}]
    expect_messages(cluster, "of the operator", *(b"%d" % index + padding for index in range(100)))


def test_only_the_listed_topics_are_replayed_automatically(pair):
    cluster = pair("--diverged.auto_replay=t/reading/#")
    a, b = cluster.nodes
    set_aside(cluster, publishing("t/valve", "t/reading/1"))
    a.await_text('diverged.auto_replay: {"published":1,')
    assert [row["state"] for row in tails(a)] == ["open"]
    assert rows(b, "diverged", "replay")[-1]["published"] == 1
    expect_messages(cluster, "1", "0")


def test_an_automatic_replay_of_everything_ends_the_problem(pair):
    cluster = pair("--diverged.auto_replay=t/#")
    a = cluster.nodes[0]
    force_b(cluster, publishing("t/1"))
    a.launch()
    a.await_text('diverged.auto_replay: {"published":1,')
    await_problem(cluster, "")
    expect_messages(cluster, "0")


def test_an_unfinished_qos_2_delivery_is_reported_even_after_an_automatic_replay(pair):
    def deliver(node):
        with node.connected(client_id="reader", clean=False, props=KEEP) as reader, \
                node.connected() as sender:
            sender.publish("t/x", b"in flight", 2)
            reader.expect(wire.PUBLISH, qos=2)

    cluster = pair("--diverged.auto_replay=t/#")
    a, b = cluster.nodes
    force_b(cluster, deliver)
    a.launch()
    a.await_text('diverged.auto_replay: {"published":1,')
    assert [row["state"] for row in tails(a)] == ["open"]
    await_problem(cluster, "a: .*: 1 acknowledged message and other changes, .*")
    problem, = (row for row in b.ask_rows("problems") if row.get("kind") == "set_aside")
    assert "QoS 2" in problem["remedy"]


def expect_harmless_tail(pair, entries=1):
    a = pair.nodes[0]
    a.launch()
    pair.await_equal()
    states = [row["state"] for row in a.ask_rows("diverged list", all=True)]
    assert states == ["unacknowledged"] * entries
    assert not tails(a) and not any(node.problem("set_aside") for node in pair.nodes)


def test_a_tail_with_only_a_will_is_no_problem(pair):
    cluster = pair()
    device = cluster.connected(will=wire.Will("t/will", b"dead", 1))

    def lose_device(node):
        with node.connected() as watcher:
            watcher.subscribe(("t/will", 1))
            device.drop()
            watcher.take("dead")

    force_b(cluster, lose_device)
    expect_harmless_tail(cluster)


def fail_over_with_a_tail(pair, proxy):
    a, b = pair.nodes
    with a.connected() as sender:
        pair.await_equal()
        before = a.status()["lsn"]
        proxy.to["b"].stall()
        sender.send(wire.publish("t/x", b"unconfirmed", 1, 1, retain=True))
        pair.until(lambda: a.ask("store info")["last_lsn"] > before, "a to write it")
        a.kill()
    proxy.cut()
    proxy.to["b"].resume()
    pair.promote(b)


def test_a_tail_that_was_never_acknowledged_is_no_problem(pair, proxy):
    cluster = pair(peer_ports=proxy.between)
    fail_over_with_a_tail(cluster, proxy)
    expect_harmless_tail(cluster)


def test_such_a_tail_is_no_problem_after_a_crash_during_the_full_sync(pair, proxy):
    cluster = pair("--store.log_keep_bytes=1M", "--replication.log_keep_bytes=1M",
                   peer_ports=proxy.between)
    a, b = cluster.nodes
    with a.connected(client_id="reader", clean=False, props=KEEP) as reader:
        reader.subscribe(("t/#", 1))
    fail_over_with_a_tail(cluster, proxy)
    b.await_port()
    publishing(*["t/x"] * 100, payload=b"." * 100_000)(b)
    cluster.until(lambda: b.ask("store info")["first_lsn"] > 10, "the log to be trimmed")
    proxy.to["a"].stall(after_bytes=1_000_000)
    a.launch()
    a.await_text("a full sync from b begins")
    a.kill()
    proxy.cut()
    proxy.to["a"].resume()
    expect_harmless_tail(cluster, entries=2)


def test_a_tail_is_named_without_its_directory_and_a_damaged_one_is_said_to_be(pair):
    cluster = pair()
    a, b = cluster.nodes
    tail = diverge(cluster)
    for command in ("show", "replay", "delete"):
        node = cluster.primary if command == "replay" else a
        assert "is not a name" in refused(node, "diverged", command, f"../diverged/{tail['name']}")
    # A file on its own, as the preview wrote it, is replayed to the current subscribers.
    whole = (a.data("diverged") / tail["name"]).read_bytes()
    ctl_of(b).record("diverged", "delete", tail["name"], "--force")
    b.data("diverged").mkdir(exist_ok=True)
    (b.data("diverged") / tail["name"]).write_bytes(whole[:-1])
    listed = tails(b)[0]
    assert "is damaged: it is cut short" in listed["damage"]
    assert listed["records"] == tail["records"] - 1
    done = b.ctl("diverged", "replay", tail["name"])
    assert done.returncode == 1 and "is damaged" in done.stderr
    expect_messages(cluster, "alone 1", "alone 2", "alone 3", b"\xff\x00", "kept")


def block_export(pair):
    """Returns when `a` reports that it cannot export its tail."""
    a = pair.nodes[0]
    force_b(pair, publish_alone)
    a.data("diverged").touch()
    a.launch()
    reason = "the records that b lacks cannot be exported"
    pair.until(lambda: reason in a.ctl("problems").stdout, "the problem")
    pair.until(lambda: reason in a.ctl("doctor").stdout, "the finding")
    assert a.says("This node keeps its data") == 1


def test_a_tail_that_cannot_be_exported_is_reported_and_exported_later(pair):
    cluster = pair()
    a = cluster.nodes[0]
    block_export(cluster)
    a.data("diverged").unlink()
    cluster.await_equal()
    assert [tail["messages"] for tail in tails(a)] == [7]


def test_a_node_that_cannot_export_its_tail_can_be_promoted_with_it(pair):
    cluster = pair()
    a, b = cluster.nodes
    block_export(cluster)
    b.kill()
    cluster.promote(a, "--force")
    assert [row["topic"] for row in rows(a, "retained", "list")] == ["t/kept"]
