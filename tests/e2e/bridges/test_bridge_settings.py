"""The settings of bridges are in the log: applying them, bridge.file, and the queue of each bridge."""

from support.bridges import READER, act, await_connected, bridge_of, pause, write_bridge
from support.ctl import ctl_of
from support.ports import free_port
from support.wait import wait_until
from support.wire import V5


def topics_of(broker):
    lines = ctl_of(broker).text("bridge", "show", "--settings").splitlines()
    return [line.removeprefix("topic = ") for line in lines if line.startswith("topic = ")]


def test_apply_shows_what_changes_and_survives_a_crash(daemon, tmp_path):
    broker, there = daemon(), daemon()
    ctl, file = ctl_of(broker), write_bridge(tmp_path / "b.conf", there.port, "a out 1")
    assert "bridges: added west" in ctl.text("config", "apply", "--bridges", str(file), "--dry-run")
    assert not topics_of(broker)
    ctl.text("config", "apply", "--bridges", str(file))
    await_connected(broker)
    write_bridge(file, there.port, "b out 7")
    assert f"{file}:3: topic: '7'" in ctl.refused("config", "apply", "--bridges", str(file))
    write_bridge(file, there.port, "b out 1")
    assert ctl.text("config", "apply", "--bridges", str(file)).splitlines()[-5:] == [
        "bridges: changed west", "  [west]", "  - topic = a out 1", "  + topic = b out 1",
        "version 3 is in effect"]
    broker.kill()
    broker.start()
    ctl.text("config", "reload")
    with there.connected(V5) as reader, broker.connected(V5) as device:
        reader.subscribe(("#", 1))
        device.publish("a", "stays", 1)
        device.publish("b", "goes", 1)
        reader.take("goes")
    file.write_text(ctl.text("bridge", "show", "--settings"))
    assert "unchanged" in ctl.text("config", "apply", "--bridges", str(file))


def test_an_outdated_file_undoes_nothing_and_its_edit_is_refused(daemon, tmp_path):
    port = free_port()
    file = write_bridge(tmp_path / "b.conf", port, "first out 1")
    broker = daemon(f"--bridge.file={file}")
    ctl_of(broker).text("config", "apply", "--bridges",
                        str(write_bridge(tmp_path / "other.conf", port, "second out 1")))
    broker.restart()
    assert topics_of(broker) == ["second out 1"]
    write_bridge(file, port, "third out 1")
    assert "the current version has changed too" in ctl_of(broker).refused("config", "reload")
    broker.restart()
    assert topics_of(broker) == ["second out 1"]
    ctl_of(broker).text("config", "pull")
    assert f"{file} is outdated" not in ctl_of(broker).text("config", "reload")
    file.write_text(file.read_text().replace("second", "third"))
    broker.restart()
    assert topics_of(broker) == ["third out 1"]
    broker.options = ()
    broker.restart()
    assert topics_of(broker) == ["third out 1"]


def test_a_restored_backup_keeps_its_settings(daemon, tmp_path):
    port, backup = free_port(), str(tmp_path / "backup")
    broker, copy = daemon(
        f"--bridge.file={write_bridge(tmp_path / 'old', port, 'old out 1')}"), daemon()
    ctl_of(broker).text("config", "apply", "--bridges",
                        str(write_bridge(tmp_path / "new", port, "new out 1")))
    ctl_of(broker).text("backup", "create", backup)
    copy.stop()
    ctl_of(copy).text("backup", "restore", backup, f"--data-dir={copy.directory / 'data'}", "--replace")
    copy.options = broker.options
    copy.start()
    assert topics_of(copy) == ["new out 1"]


def test_a_higher_qos_holds_at_once_while_the_other_site_is_away(daemon, tmp_path):
    broker, port = daemon(), free_port()
    for row in ("a out 0", "a out 1"):
        ctl_of(broker).text("config", "apply", "--bridges",
                     str(write_bridge(tmp_path / "b.conf", port, row)))
    with broker.connected(V5) as device:
        device.publish("a", "waits", 1)
    assert bridge_of(broker)["queued"] == 1


def test_an_old_file_of_the_standby_brings_nothing_back(pair, daemon, tmp_path):
    there = daemon()
    cluster = pair(own=lambda name: (
        f"--bridge.file={write_bridge(tmp_path / name, there.port, 'old out 1')}",))
    cluster.await_sync()
    write_bridge(tmp_path / "a", there.port, "new out 1")
    assert "+ topic = new out 1" in ctl_of(cluster.primary).text("config", "reload")
    wait_until(lambda: topics_of(cluster.standby) == ["new out 1"], "the settings on the standby")
    assert f"{tmp_path / 'b'} is outdated" in ctl_of(cluster.standby).text("config", "reload")
    cluster.kill()
    cluster.launch()
    ctl = ctl_of(cluster.primary)
    assert cluster.primary.name == "b"
    assert f"{tmp_path / 'b'} is outdated" in ctl.text("config", "reload")
    with there.connected(V5) as reader, cluster.connected(V5) as device:
        reader.subscribe(("#", 1))
        device.publish("old", "stays", 1)
        device.publish("new", "goes", 1)
        reader.take("goes")
    ctl.text("config", "rollback", "1")
    assert topics_of(cluster.primary) == ["old out 1"]


def test_a_takeover_applies_no_file(pair, tmp_path):
    port = free_port()
    cluster = pair(own=lambda name: (
        f"--bridge.file={write_bridge(tmp_path / name, port, name + ' out 1')}",))
    cluster.await_sync()
    cluster.kill()
    cluster.launch()
    assert cluster.primary.name == "b" and topics_of(cluster.primary) == ["a out 1"]


def test_qos_0_waits_if_asked_within_the_limit_of_the_bridge(daemon, tmp_path):
    there = daemon()
    file = write_bridge(tmp_path / "b.conf", there.port, "a out 0",
                        more=("queue.qos0 = true", "queue.messages = 10"))
    broker = daemon(f"--bridge.file={file}")
    pause(broker)
    with broker.connected(V5) as device:
        for number in range(15):
            device.publish("a", str(number), 0)
        device.publish("fence", "committed", 1, retain=True)
    broker.await_text("Its queue is full")
    broker.kill()
    broker.start()
    with there.connected(V5, **READER) as reader:
        reader.subscribe(("a", 1))
        act(broker, "resume")
        assert [int(reader.take().payload) for _ in range(10)] == list(range(5, 15))
