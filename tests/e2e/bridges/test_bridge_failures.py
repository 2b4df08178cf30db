"""Operations on a bridge, and the rows of the table in docs/reference/bridges.md that need real
brokers."""

import os
import subprocess

from support.bridges import (READER, act, await_connected, bridge_of, listed, login_lines, pause,
                             show, write_bridge)
from support.certificates import Authority
from support.client import Client
from support.ctl import Ctl, ctl_of
from support.full_sync import start_with_long_log
from support.pair import SHORT_TIMEOUTS, Pair
from support.ports import free_port
from support.wait import wait_until
from support.wire import V5

WEST = "$bridge/west"


def test_a_paused_bridge_stays_paused_over_a_failover(pair, edge, tmp_path):
    cluster = pair(f"--bridge.file={write_bridge(tmp_path / 'b.conf', edge.port, 'a out 1')}")
    cluster.await_sync()
    await_connected(cluster.primary)
    assert "paused" in act(cluster.primary, "pause")["result"]
    wait_until(lambda: bridge_of(cluster.primary)["state"] == "paused", "the pause")
    with cluster.connected(V5) as client:
        client.publish("a", "1", 1)
    cluster.kill()
    cluster.launch()
    wait_until(lambda: bridge_of(cluster.primary)["state"] == "paused", "the pause", cluster.text)
    shown = show(cluster.primary)
    assert shown["queued"] == 1 and "bridge resume west" in shown["text"]
    assert shown["oldest_at"] <= shown["since"] + 60_000
    with Client(edge.port, V5) as there:
        there.connect()
        there.subscribe(("a", 1))
        there.expect_silence()
        act(cluster.primary, "resume")
        there.take("1")
    wait_until(lambda: show(cluster.primary)["queued"] == 0, "the end of the queue")
    assert show(cluster.primary)["text"] == "connected"


def test_bridges_that_do_not_answer_are_an_error_and_not_an_empty_list(daemon, tmp_path):
    """The thread of the bridges reads the password for each attempt, and a pipe has no end."""
    broker = daemon(f"--bridge.file={write_bridge(tmp_path / 'b.conf', free_port(), 'a out 1')}")
    bridge_of(broker)
    password, pipe = tmp_path / "plant.password", tmp_path / "pipe"
    os.link(password, tmp_path / "kept")
    os.mkfifo(pipe)
    with open(pipe, "r+b", buffering=0):
        pipe.rename(password)
        wait_until(lambda: broker.ask_rows("bridge list") is None, "the bridge to hang",
                   broker.text)
        for words in (["list"], ["show", "west"]):
            assert "too busy to respond" in ctl_of(broker).refused("bridge", *words)
        (tmp_path / "kept").rename(password)
    assert bridge_of(broker)["state"] != "connected"


def test_a_removed_bridge_leaves_nothing_behind(daemon, edge, tmp_path):
    file = write_bridge(tmp_path / "b.conf", edge.port, "a both 1")
    broker = daemon(f"--bridge.file={file}")
    ctl = Ctl(broker.directory / "admin.sock")
    await_connected(broker)
    pause(broker)
    with broker.connected(V5) as client:
        client.publish("a", "1", 1)
    assert "1 messages wait for 'west'" in ctl.refused("bridge", "delete", "west")
    done = act(broker, "delete", "--force")
    assert done["deleted"] == 1 and "is deleted" in done["remote"]
    wait_until(lambda: not listed(broker), "its end")
    with Client(edge.port, V5) as there:
        there.connect()
        there.publish("a", "nobody waits for it", 1)
    with broker.connected(V5) as client:
        client.publish("a", "nor for this", 1)
    broker.restart()  # With the same file.
    assert not listed(broker)
    assert ctl.run("clients", "show", WEST).returncode == 1


def test_what_a_site_refuses_is_kept_and_sent_again(daemon, tmp_path):
    """Row 8: one message is denied."""
    rules = tmp_path / "acl"
    rules.write_text("topic read #\ntopic write ok/#\n")
    other = daemon(f"--auth.acl_file={rules}")
    broker = daemon(f"--bridge.file={write_bridge(tmp_path / 'b.conf', other.port, '# out 2')}")
    await_connected(broker)
    with other.connected(V5) as there, broker.connected(V5) as here:
        there.subscribe(("#", 2))
        for qos in (1, 2):
            here.publish("no", str(qos), qos, qos, retain=qos == 1)
        here.publish("ok/a", "passes", 1)
        there.take("passes")
        there.expect_silence("ok/")
        wait_until(lambda: show(broker)["refused_kept"] == 2, "the refusals", broker.text)
        rows = Ctl(broker.directory / "admin.sock").rows("queue", "peek", f"{WEST}/refused")
        assert [row["topic"] for row in rows] == ["no", "no"]
        rules.write_text("topic readwrite #\n")
        assert Ctl(other.directory / "admin.sock").run("config", "reload").returncode == 0
        assert act(broker, "retry")["result"] == "sent again: 2"
        assert broker.ask("bridge retry", name="misspelt") is None
        assert {there.take().payload for _ in range(2)} == {b"1", b"2"}
        there.subscribe(("no", 1))
        assert there.take().payload == b"1"  # Only this message was retained.
        assert show(broker)["refused_kept"] == 0


def test_a_site_that_has_lost_its_sessions(daemon, edge, tmp_path):
    """Row 7: a Mosquitto that has written nothing to the disk yet."""
    broker = daemon(f"--bridge.file={write_bridge(tmp_path / 'b.conf', edge.port, 'a both 1')}")
    await_connected(broker)
    edge.kill()
    wait_until(lambda: bridge_of(broker)["state"] != "connected", "the loss")
    edge.start()
    await_connected(broker)
    assert show(broker)["sessions_lost"] == 1 and show(broker)["last_error"]
    with broker.connected(V5) as here, Client(edge.port, V5) as there:
        there.connect()
        here.subscribe(("a", 1))
        there.publish("a", "subscribed again", 1)
        here.take("subscribed again")


def test_a_name_that_cannot_be_resolved_stops_no_client(daemon, tmp_path):
    """Row 10."""
    file = tmp_path / "b.conf"
    file.write_text("[west]\naddress = mqtt://no-such-host.invalid\ntopic = a out 1\n")
    broker = daemon(f"--bridge.file={file}")
    wait_until(lambda: "no such name" in bridge_of(broker).get("reason", ""), "the reason",
               broker.text)
    with broker.connected(V5) as client:
        client.publish("a", "1", 1)
    assert show(broker)["queued"] == 1


def test_both_pairs_fail_over(pair, tmp_path):
    """Rows 2 and 3: the other site is a pair, too, and both lose their primaries at once."""
    (tmp_path / "there").mkdir()
    there = Pair(tmp_path / "there")
    try:
        there.await_sync()
        file = tmp_path / "b.conf"
        file.write_text("\n".join(["[west]", *(f"address = mqtt://127.0.0.1:{node.port}"
                                               for node in there.nodes), "topic = t out 2",
                                   *login_lines(tmp_path)]) + "\n")
        here = pair(f"--bridge.file={file}")
        here.await_sync()
        await_connected(here.primary)
        with there.connected(V5, "reader", clean=False, props={"session_expiry": 1000}) as reader:
            reader.subscribe(("t", 2))
            reader.disconnect()
        sent = 0
        for harm in ((there,), (here, there)):
            with here.connected(V5) as client:
                for _ in range(200):
                    sent += 1
                    client.publish("t", str(sent), 2, 1 + sent % 1000)
            for cluster in harm:
                cluster.await_sync()
            for cluster in harm:
                cluster.kill()
            for cluster in harm:
                cluster.launch()
        wait_until(lambda: bridge_of(here.primary).get("queued") == 0, "the end of the queue",
                   here.text)
        with there.connected(V5, "reader", clean=False,
                             props={"session_expiry": 1000}) as reader:
            for n in range(1, sent + 1):
                reader.take(str(n))
            reader.expect_silence()
        there.stop()
    finally:
        there.remove()


def test_a_primary_that_hangs_and_wakes(pair, daemon, tmp_path):
    """Row 1: the new primary has the bridge, and the old one does not connect again."""
    there = daemon()
    cluster = pair(f"--bridge.file={write_bridge(tmp_path / 'b.conf', there.port, 't out 2')}",
                   *SHORT_TIMEOUTS, policy="heartbeat")
    cluster.await_sync()
    await_connected(cluster.primary)
    with there.connected(**READER) as reader:
        reader.subscribe(("t", 2))

    def publish(first):
        with cluster.connected() as client:
            for n in range(first, first + 200):
                client.publish("t", str(n), 2, n)

    publish(1)
    hung = cluster.primary
    hung.pause()
    cluster.await_takeover()
    await_connected(cluster.primary)
    publish(201)
    hung.go_on()
    cluster.until(lambda: not hung.leads(), "the old primary to step down")
    cluster.await_sync()
    publish(401)
    with there.connected(**READER) as reader:
        for n in range(1, 601):
            reader.take(str(n))
        reader.expect_silence()
    assert there.text().count("client 'tandemq.west' connected") == 2


def test_a_standby_that_got_everything_anew_has_the_bridge_too(pair, daemon, tmp_path):
    """Row 15: a full sync."""
    there = daemon()
    file = write_bridge(tmp_path / "b.conf", there.port, "t out 2")
    cluster, _ = start_with_long_log(pair, "1G", f"--bridge.file={file}")
    await_connected(cluster.primary)
    pause(cluster.primary)
    with cluster.connected() as client:
        for n in range(1, 201):
            client.publish("t", str(n), 2, n)
    cluster.standby.launch()
    cluster.await_sync()
    cluster.kill()
    cluster.launch()
    with there.connected() as reader:
        reader.subscribe(("t", 2))
        wait_until(lambda: bridge_of(cluster.primary)["state"] == "paused", "the pause",
                   cluster.text)
        act(cluster.primary, "resume")
        for n in range(1, 201):
            reader.take(str(n))
        reader.expect_silence()


def test_a_restored_copy_does_not_take_the_place_of_the_original(daemon, tmp_path):
    """Row 15: both have the same client id at the other site."""
    there = daemon()
    file = write_bridge(tmp_path / "b.conf", there.port, "t out 2")
    broker, copy = daemon(f"--bridge.file={file}"), daemon()
    await_connected(broker)
    backup = str(tmp_path / "backup")
    Ctl(broker.directory / "admin.sock").text("backup", "create", backup)
    copy.stop()
    Ctl(copy.directory / "admin.sock").record("backup", "restore", backup,
                                           f"--data-dir={copy.directory / 'data'}", "--replace")
    copy.options = broker.options
    copy.start()
    wait_until(lambda: bridge_of(copy)["state"] == "paused", "the pause", copy.text)
    assert "'west' is paused, because the data come from a backup" in copy.text()
    assert show(broker)["state"] == "connected"
    broker.stop()
    act(copy, "resume")
    await_connected(copy)
    copy.restart()
    await_connected(copy)
    broker.start()


def test_the_doctor_sees_what_a_bridge_will_lack(daemon, tmp_path):
    """Rows 9 and 11."""
    authority = Authority(tmp_path / "authority")
    own = authority.issue("plant7")
    file = write_bridge(tmp_path / "b.conf", free_port(), "a out 1", scheme="mqtts",
                        query=f"?ca={authority.pem}&cert={own.cert}&key={own.key}")
    broker = daemon(f"--bridge.file={file}")
    ctl = Ctl(broker.directory / "admin.sock")

    def findings():
        done = subprocess.run([*ctl.run("status").args[:2], "--json", "doctor"],
                              capture_output=True, text=True, timeout=30)
        return [line for line in done.stdout.splitlines() if '"bridges"' in line]

    assert "our certificate is valid for " in findings()[0]
    own.key.unlink()
    assert str(own.key) in findings()[0] and '"error"' in findings()[0]
