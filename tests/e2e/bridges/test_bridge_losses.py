"""Where a bridge could lose or double a message: it does not, or it says so."""

import time

from support.bridged import Edge, retained_of
from support.bridges import READER, act, await_connected, bridge_of, pause, show, write_bridge
from support.client import Client
from support.ctl import ctl_of
from support.ports import free_port
from support.wait import wait_until
from support.wire import V5


def apply(broker, directory, port, *rows, words=(), **more):
    file = write_bridge(directory / "b.conf", port, *rows, **more)
    return ctl_of(broker).text("config", "apply", "--bridges", str(file), *words)


def test_access_rules_do_not_apply_to_a_bridge_whose_link_is_down(daemon, tmp_path):
    """A bridge without a connection was once judged as an anonymous client."""
    hub, broker = daemon(), daemon()
    with hub.connected(**READER) as reader:
        reader.subscribe(("hall/#", 1))
    apply(broker, tmp_path, hub.port, "hall/# out 1")
    await_connected(broker)
    hub.stop()
    wait_until(lambda: bridge_of(broker)["state"] != "connected", "the loss", broker.text)
    with broker.connected() as sensor:
        for n in range(10):
            sensor.publish("hall/t", str(n), 1)
    assert bridge_of(broker)["queued"] == 10
    verdict = ctl_of(broker).record("acl", "test", "subscribe", "hall/#", "--client=$bridge/west")
    assert verdict["allowed"] and "do not apply to the bridges" in verdict["reason"]
    hub.start()
    with hub.connected(**READER) as reader:
        for n in range(10):
            reader.take(str(n))


def test_a_restored_copy_exchanges_messages_with_the_original(daemon, tmp_path):
    broker, copy, backup = daemon(), daemon(), str(tmp_path / "backup")
    apply(broker, tmp_path, copy.port, "t both 1")
    await_connected(broker)
    act(broker, "delete")
    ctl_of(broker).text("backup", "create", backup)
    copy.stop()
    ctl_of(copy).text("backup", "restore", backup, f"--data-dir={copy.directory / 'data'}", "--replace")
    copy.start()
    apply(copy, tmp_path, broker.port, "in in 1", "out out 1")
    await_connected(copy)
    with broker.connected(V5) as there, copy.connected(V5) as here:
        for topic, sender, reader in (("in", there, here), ("out", here, there)):
            reader.subscribe((topic, 1))
            sender.publish(topic, "arrives", 1)
            reader.take("arrives")


def test_a_message_above_the_size_limit_of_mosquitto_is_refused_at_once(daemon, tmp_path):
    edge, broker = Edge(tmp_path, None, "message_size_limit 1000"), daemon()
    try:
        apply(broker, tmp_path, edge.port, "ok/# out 2")
        await_connected(broker)
        with broker.connected(V5) as here, Client(edge.port, V5) as there:
            there.connect()
            there.subscribe(("ok/#", 1))
            for qos in (1, 2):
                here.publish("ok/large", "x" * 5000, qos)
            here.publish("ok/small", "next", 1)
            there.take("next")
        wait_until(lambda: show(broker)["refused_kept"] == 2, "the refusals", broker.text)
        assert "last_error" not in show(broker)
    finally:
        edge.stop()


def test_a_payload_above_the_limit_holds_up_no_bridge(daemon, tmp_path):
    for direction in ("in", "out"):
        source, limited = daemon(), daemon("--limits.max_payload_size=1000")
        edge, hub = (limited, source) if direction == "in" else (source, limited)
        apply(edge, tmp_path, hub.port, f"t {direction} 1")
        await_connected(edge)
        if direction == "in":
            wait_until(lambda edge=edge: bridge_of(edge).get("subscriptions"), "the subscription")
        with source.connected() as writer, limited.connected() as reader:
            reader.subscribe(("t", 1))
            writer.publish("t", "x" * 1001, 1)
            writer.publish("t", "next", 1)
            reader.take("next")


def test_lines_that_overlap_bring_a_message_once(daemon, edge, tmp_path):
    broker = daemon()
    with broker.connected(V5) as here, Client(edge.port, V5) as there:
        here.subscribe(("west/#", 2))
        apply(broker, tmp_path, edge.port, 'i/x in 2 west/ ""', 'i/# in 0 west/ ""',
              '# in 1 west/ "" demand')
        wait_until(lambda: bridge_of(broker).get("subscriptions") == 3, "the subscriptions",
                   broker.text)
        there.connect()
        sent = [(topic, qos) for qos in (2, 1, 0) for topic in ("i/x", "i/x", "i/y", "other", "other")]
        for topic, qos in (*sent, ("end", 2)):
            there.publish(topic, "same", qos)
            here.take("same", topic=f"west/{topic}")
        here.expect_silence()


def test_what_a_changed_file_loses_is_announced_and_counted(daemon, edge, tmp_path):
    broker = daemon()
    ctl = ctl_of(broker)
    apply(broker, tmp_path, edge.port, "a out 1", "b out 1", "c in 1")
    await_connected(broker)
    pause(broker)
    with broker.connected(V5) as here, Client(edge.port, V5) as there:
        there.connect()
        there.publish("c", "waits there", 1)
        for topic in "aab":
            here.publish(topic, "waits here", 1)
    said = apply(broker, tmp_path, edge.port, "b out 1", more=("client_id = new",),
                 words=("--dry-run",))
    assert "No line carries 2 of" in said and "to 'c' that wait" in said and "for 'tandemq.west'" in said
    assert "No line carries 2 of" in apply(broker, tmp_path, edge.port, "b out 1",
                                           words=("--force",))
    act(broker, "resume")
    wait_until(lambda: bridge_of(broker)["queued"] == 0, "the drop")
    wait_until(lambda: "not_bridged" in str(broker.ask_rows("drops")), "its reason")
    shown = show(broker)
    assert (shown["refused"], shown["refused_kept"], shown["dropped"]) == (0, 2, 1)
    assert "no line gives it a name" in ctl.text("problems")


def test_a_site_that_has_lost_everything_gets_the_retained_messages_again(daemon, edge, tmp_path):
    broker = daemon()
    apply(broker, tmp_path, edge.port, "state/out/# out 1", "state/both/# both 1")
    await_connected(broker)
    with broker.connected(V5) as here:
        for topic in ("out/a", "out/changed", "both/a", "both/deleted"):
            here.publish(f"state/{topic}", "old", 1, retain=True)
        wait_until(lambda: len(retained_of(edge.port)) == 4, "the retained messages")
        pause(broker)
        edge.kill()
        here.publish("state/out/changed", "new", 1, retain=True)
        here.publish("state/both/deleted", "", 1, retain=True)
    edge.start()
    act(broker, "resume")
    wanted = {"state/out/a": b"old", "state/out/changed": b"new", "state/both/a": b"old"}
    wait_until(lambda: retained_of(edge.port) == wanted, "the retained messages", broker.text)
    assert retained_of(broker.port) == wanted


def test_the_later_retained_message_stays_at_both_sites(daemon, tmp_path):
    broker, other = daemon(), daemon()
    apply(broker, tmp_path, other.port, "state/# both 1")
    await_connected(broker)
    pause(broker)
    for site, topic, value in ((broker, "a", "1"), (other, "b", "1"), (other, "a", "2"),
                               (broker, "b", "2")):
        with site.connected(V5) as device:
            device.publish(f"state/{topic}", value, 1, retain=True)
        # "Later" is decided in milliseconds, and a fast disk takes several messages in one.
        wait_until(lambda done=time.time(): time.time() > done + 0.01, "the clock")
    for site, topic in ((broker, "here"), (other, "there")):
        with site.connected(V5) as device:
            device.publish(f"state/{topic}", "end", 1, retain=True)
    act(broker, "resume")
    wanted = {"state/a": b"2", "state/b": b"2", "state/here": b"end", "state/there": b"end"}
    for site in (broker, other):
        wait_until(lambda s=site: retained_of(s.port) == wanted, "equal retained messages")


def test_an_address_whose_file_is_missing_does_not_block_the_next_one(daemon, edge, tmp_path):
    broker = daemon()
    apply(broker, tmp_path, free_port(), "a out 1", scheme="mqtts",
          query=f"?ca={tmp_path}/missing.pem",
          more=(f"address = mqtt://127.0.0.1:{edge.port}",))
    await_connected(broker)
