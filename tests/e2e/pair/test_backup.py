"""Backup, restore, point in time, and what happens when the store is damaged."""

import json
import shutil
import subprocess
import tarfile
import threading
import time

import pytest

from support.ctl import TIMEOUT_S, Ctl, ctl_of
from support.paths import CTL
from support.wait import wait_until

SESSION = {"clean": False, "props": {"session_expiry": 100000}}


@pytest.fixture
def started(daemon):
    broker = daemon()
    return broker, ctl_of(broker)


def data_dir(broker):
    return f"--data-dir={broker.directory / 'data'}"


def leave_session(broker, name="away", topic="t"):
    with broker.connected(client_id=name, **SESSION) as client:
        client.subscribe((topic, 1))
        client.disconnect()


def publish(broker, *payloads, topic="t"):
    with broker.connected() as client:
        for n, payload in enumerate(payloads, 1):
            client.publish(topic, payload, 1, n)


def queued(broker, name="away"):
    """Returns all messages queued for the session."""
    return [row["payload"] for row in broker.ask_rows("queue peek", client=name, limit=100000)]


class Load:
    """Somebody who publishes 1, 2, 3, ... and notes what was acknowledged."""

    def __init__(self, broker):
        self.broker = broker
        self.acknowledged = 0
        self.ends = threading.Event()
        self.thread = threading.Thread(target=self.run)

    def run(self):
        with self.broker.connected() as client:
            while not self.ends.is_set():
                client.publish("t", str(self.acknowledged + 1), 1, self.acknowledged % 60000 + 1)
                self.acknowledged += 1

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.ends.set()
        self.thread.join()


def test_a_backup_under_load_holds_all_that_was_acknowledged_before(started, tmp_path):
    broker, ctl = started
    leave_session(broker)
    with Load(broker) as load:
        wait_until(lambda: load.acknowledged > 100, "100 messages")
        before = load.acknowledged
        made = ctl.record("backup", "create", str(tmp_path / "backup"))
        after = load.acknowledged
        wait_until(lambda: load.acknowledged > after + 100, "100 more messages")
    assert made["file"] == str(tmp_path / "backup")
    assert made["sessions"] == 1
    broker.kill()
    restored = ctl.record("backup", "restore", str(tmp_path / "backup"), data_dir(broker),
                          "--replace")
    assert restored["position"] == made["position"]
    assert restored["digest"] == made["digest"]
    broker.start()
    payloads = queued(broker)
    assert payloads == [str(n) for n in range(1, len(payloads) + 1)]
    assert before <= len(payloads) <= after + 1
    publish(broker, "new")
    assert queued(broker)[-1] == "new"


@pytest.mark.parametrize("delay_ms", [0, 5, 20, 50])
def test_a_crash_during_a_backup_loses_nothing(started, tmp_path, delay_ms):
    broker, ctl = started
    leave_session(broker)
    sent = [f"<{n}>" + "x" * 1000 for n in range(300)]
    publish(broker, *sent)
    stream = ctl.stream("backup", "create", str(tmp_path / "backup"))
    wait_until(lambda: (broker.directory / "data/backup.tmp").exists(), "the copy to begin")
    time.sleep(delay_ms / 1000)
    broker.restart()
    stream.communicate()
    assert queued(broker) == sent
    target = f"--data-dir={tmp_path / 'target'}"
    assert not (broker.directory / "data/backup.tmp").exists()
    if stream.returncode != 0:
        assert not list(tmp_path.glob("backup*"))
    else:
        assert ctl.record("backup", "restore", str(tmp_path / "backup"), target)["messages"] == 300


def test_a_backup_needs_a_new_name_in_an_existing_directory(started, tmp_path):
    _, ctl = started
    (tmp_path / "taken").write_text("x")
    for path in (tmp_path, tmp_path / "taken", tmp_path / "not mounted" / "backup"):
        assert str(path) in ctl.refused("backup", "create", str(path))
    assert (tmp_path / "taken").read_text() == "x"


def test_a_path_is_that_of_the_operator(started, tmp_path):
    _, ctl = started
    done = subprocess.run([CTL, f"--socket={ctl.socket}", "backup", "create", "here"],
                          cwd=tmp_path, capture_output=True, timeout=TIMEOUT_S)
    assert done.returncode == 0, done.stderr
    assert str(tmp_path / "here").encode() in done.stdout
    with tarfile.open(tmp_path / "here") as backup:
        assert json.load(backup.extractfile("backup.json"))["format"] == 1


def test_a_store_is_replaced_only_on_demand_and_never_under_a_broker(started, tmp_path):
    broker, ctl = started
    leave_session(broker)
    publish(broker, "backed up")
    backup = str(tmp_path / "backup")
    ctl.text("backup", "create", backup)
    publish(broker, "later")
    assert "a node is running on" in ctl.refused("backup", "restore", backup, data_dir(broker))
    assert "is running on" in ctl.refused("backup", "restore", backup, data_dir(broker),
                                          "--replace")
    broker.kill()
    assert "holds a store already" in ctl.refused("backup", "restore", backup, data_dir(broker))
    broker.start()
    assert queued(broker) == ["backed up", "later"]
    broker.kill()
    old = ctl.record("backup", "restore", backup, data_dir(broker), "--replace")["moved_to"]
    broker.start()
    assert queued(broker) == ["backed up"]
    broker.kill()
    (broker.directory / "data" / "store").rename(tmp_path / "restored")
    (broker.directory / "data" / "quarantine" / old.split("/")[-1] / "store").rename(
        broker.directory / "data" / "store")
    broker.start()
    assert queued(broker) == ["backed up", "later"]


def test_restore_says_what_is_no_backup(started, tmp_path):
    _, ctl = started
    target = f"--data-dir={tmp_path / 'target'}"
    assert "holds no backup" in ctl.refused("backup", "restore", str(tmp_path), target)
    assert "--config does not apply" in ctl.refused("backup", "restore", str(tmp_path), target,
                                                    "--config=backup")


def moment():
    """A time behind all that has been acknowledged, and before all that comes."""
    time.sleep(0.2)
    now = int(time.time() * 1000)
    time.sleep(0.2)
    return now


def test_a_point_in_time_is_brought_back(daemon, tmp_path):
    archive = tmp_path / "archive"
    broker = daemon(f"--store.archive_dir={archive}", "--store.log_keep_bytes=1M")
    ctl = ctl_of(broker)
    leave_session(broker)
    publish(broker, "1")
    backup = str(tmp_path / "backup")
    ctl.text("backup", "create", backup)
    publish(broker, "2")
    first = moment()
    publish(broker, "3")
    broker.restart()
    second = moment()
    publish(broker, "4", "5")
    broker.stop()

    def restore(*options):
        done = ctl.record("backup", "restore", backup, data_dir(broker), "--replace",
                          f"--archive={archive}", *options)
        broker.start()
        payloads = queued(broker)
        broker.stop()
        return done, payloads

    done, payloads = restore(f"--until={first}")
    assert payloads == ["1", "2"]
    assert done["last_at"] <= first and done["timeline"] == 1
    # The traffic served since then forms a different history.
    broker.start()
    publish(broker, "other")
    broker.stop()
    assert "timeline 2 begins" in broker.text()
    done, payloads = restore()
    assert payloads == ["1", "2", "other"]
    assert "use an older one" in ctl.refused(
        "backup", "restore", backup, data_dir(broker), "--replace", f"--archive={archive}",
        "--until=2001-01-01T00:00:00Z")
    assert "is not a time" in ctl.refused("backup", "restore", backup, data_dir(broker),
                                          "--replace",
                                          f"--archive={archive}", "--until=yesterday")
    assert restore(f"--until={second}")[1] == ["1", "2", "3"]
    broker.start()
    publish(broker, "third")
    broker.stop()
    shutil.rmtree(broker.directory / "data")
    broker.start()
    broker.stop()
    assert restore()[1] == ["1", "2", "3", "third"]
    assert restore("--timeline=1")[1] == ["1", "2", "3", "4", "5"]
    assert "ends before --until" in ctl.refused(
        "backup", "restore", backup, data_dir(broker), "--replace", f"--archive={archive}",
        "--until=2999-01-01T00:00:00Z")
    broker.start()


def test_an_archive_that_cannot_be_written_holds_nobody_up(daemon, tmp_path):
    archive = tmp_path / "archive"
    archive.write_text("a file stands in the way")
    broker = daemon(f"--store.archive_dir={archive}")
    leave_session(broker)
    publish(broker, "1", "2")
    broker.await_text("the log cannot be archived")

    def is_reported():
        return any(row.get("kind") == "archive_stalled" and not row["resolved"]
                   for row in broker.ask_rows("problems") or ())

    wait_until(is_reported, "the problem", broker.text)
    archive.unlink()
    broker.await_text("the log is archived again")
    wait_until(lambda: not is_reported(), "the end of the problem", broker.text)
    wait_until(lambda: broker.ask("store info")["archived"] >= 3, "three archived records")
    shutil.rmtree(archive)
    publish(broker, "3")
    broker.await_text("was deleted while it was written")
    wait_until(lambda: list(archive.glob("log-*.tqlog")), "a new archive", broker.text)


def damage(broker, marker):
    """Flips a bit wherever the text stands in the store."""
    found = 0
    for path in (broker.directory / "data" / "store").iterdir():
        if path.suffix != ".sst" and not path.name.startswith("records-"):
            continue
        content = bytearray(path.read_bytes())
        at = content.find(marker)
        while at >= 0:
            content[at] ^= 1
            found += 1
            at = content.find(marker, at + 1)
        path.write_bytes(content)
    assert found


@pytest.fixture
def damaged(daemon, tmp_path):
    """A broker that is down, whose log is damaged where one of 200 messages stands."""
    broker = daemon()
    leave_session(broker)
    leave_session(broker, "other", "other")
    publish(broker, *(f"<{n}>" + "abcdefgh" * 100 for n in range(200)))
    publish(broker, "kept", topic="other")
    broker.kill()  # An orderly stop writes the tables, which hold the message, too.
    damage(broker, b"<100>")
    return broker, Ctl(tmp_path / "nobody.sock")


def test_a_damaged_store_is_not_served_unless_requested(damaged):
    broker, _ = damaged
    broker.launch()
    assert broker.process.wait(TIMEOUT_S) == 1
    assert "--repair" in broker.text()
    broker.options = ("--repair",)
    broker.start()


@pytest.mark.parametrize("option", ["--repair", "--store.on_damage=quarantine"])
def test_what_is_not_damaged_is_served_and_the_rest_kept(damaged, option):
    broker, ctl = damaged
    usual = broker.options
    broker.options = (option,)
    broker.start()
    assert "damage was set aside in" in broker.text()
    assert queued(broker, "other") == ["kept"]
    payloads = queued(broker)
    assert not any(payload.startswith("<100>") for payload in payloads)
    assert len(payloads) > 100
    assert list((broker.directory / "data" / "quarantine").glob("*/damage.jsonl"))
    broker.stop()
    assert ctl.record("store", "verify", data_dir(broker))["valid"] is True
    broker.options = usual
    broker.start()
    assert queued(broker) == payloads


def test_verify_finds_a_flipped_bit(damaged):
    broker, ctl = damaged
    done = ctl.run("--json", "store", "verify", data_dir(broker))
    assert done.returncode == 1
    assert b"damaged" in done.stderr
    broker.options = ("--repair",)
    broker.start()


def test_verify_says_what_a_sound_store_holds(started, tmp_path):
    broker, ctl = started
    leave_session(broker)
    publish(broker, "1", "2", "3")
    assert "in use by another process" in ctl.refused("store", "verify", data_dir(broker))
    assert "there is no store in" in ctl.refused("store", "verify", f"--data-dir={tmp_path}")
    broker.kill()
    verified = ctl.record("store", "verify", data_dir(broker))
    assert verified["valid"] is True and verified["damage"] == []
    assert verified["sessions"] == 1 and verified["messages"] == 3
    assert "valid:" in ctl.text("store", "verify", data_dir(broker))
    broker.start()
    assert queued(broker) == ["1", "2", "3"]


def test_the_store_is_shown_online_and_offline(started):
    broker, ctl = started
    leave_session(broker)
    publish(broker, "x" * 1000, "y" * 1000)
    online = ctl.record("store", "info")
    assert online["last_lsn"] >= 4 and online["log_bytes"] > 2000
    assert online["memory"]["bodies"] == 2 and online["disk_low"] is False
    assert online["disk_free_bytes"] > 0 and online["store_bytes"] > 0
    assert "free on the disk:" in ctl.text("store", "info")
    broker.kill()
    offline = ctl.record("store", "info", data_dir(broker))
    assert offline["last_lsn"] == online["last_lsn"]
    for counts in (online["counts"], offline["counts"]):
        assert (counts["subscriptions"], counts["messages"], counts["queued"]) == (1, 2, 2)
    assert set(offline["tables"]) >= {"sessions", "queue", "messages"}
    broker.start()
