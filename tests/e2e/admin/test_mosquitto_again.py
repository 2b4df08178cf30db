"""A repeated import removes whatever Mosquitto has lost since the first one."""

import pytest

from support import wire
from support.client import Client
from support.ctl import Ctl, ctl_of
from support.mosquitto_conf import encoded
from support.ports import free_port
from support.sessions import resume

pytestmark = pytest.mark.once


class Source:
    """The files of a Mosquitto, and their translation."""

    def __init__(self, directory):
        self.directory, self.out = directory, directory / "new/60-mosquitto.conf"
        self.write(["ann", "bob"], ["a", "b"], "max_queued_messages 77", "connection hub",
                   f"address 127.0.0.1:{free_port()}", "topic up/# out 1", "notifications false")
        assert self.translate().returncode == 0

    def write(self, users, topics, *lines):
        here = self.directory
        (here / "passwd").write_text("".join(f"{user}:{encoded('secret')}\n" for user in users))
        (here / "acl").write_text("".join(f"pattern write {topic}\n" for topic in topics))
        (here / "mosquitto.conf").write_text("\n".join(
            ["listener 1883", f"password_file {here}/passwd", f"acl_file {here}/acl", *lines, ""]))

    def translate(self, *options, broker=None):
        ctl = ctl_of(broker) if broker else Ctl(self.directory / "no.sock")
        return ctl.run("import", "mosquitto", f"--conf={self.directory}/mosquitto.conf",
                       f"--out={self.out}", "--no-db", *options)

    def files(self):
        return {path.name: path.read_text() for path in self.out.parent.iterdir()}


@pytest.mark.parametrize("state", ["new", "stopped", "running"])
def test_removed_users_rights_settings_and_bridges_go(daemon, tmp_path, state):
    source, options = Source(tmp_path), []
    broker = None if state == "new" else daemon(f"--config={source.out}")
    if state == "stopped":
        broker.stop()
        main = tmp_path / "tandemq.conf"
        main.write_text(f"data.dir = {broker.directory}/data\ninclude {source.out}\n")
        options.append(f"--config={main}")
    source.write(["ann"], ["a"])
    for is_changed in (True, False):
        done = source.translate(*options, broker=broker)
        assert done.returncode == 0 and (b"Updated" in done.stderr) == is_changed, done.stderr
    if state == "stopped":
        broker.start()
    broker = broker or daemon(f"--config={source.out}")
    with Client(broker.port, login=("bob", "secret")) as bob:
        bob.connect(reason=0x86)
    with Client(broker.port, login=("ann", "secret")) as ann:
        ann.connect()
        assert [ann.publish(topic, b"x", 1).reason < 0x80 for topic in "ab"] == [True, False]
    settings = {row["key"]: row["value"] for row in ctl_of(broker).rows("config", "show")}
    assert settings["limits.max_queued_messages"] != "77"
    assert "hub" not in ctl_of(broker).text("bridge", "list")


@pytest.mark.parametrize("suffix", [".conf", ".passwd", ".acl", ".bridges"])
def test_an_edit_is_kept_and_never_hides_a_change_of_the_source(tmp_path, suffix):
    source = Source(tmp_path)
    edited = source.out.with_suffix(suffix)
    edited.write_text(edited.read_text() + "# My own line.\n")
    before = source.files()
    assert source.translate().returncode == 0 and source.files() == before
    source.write(["ann"], ["a"])
    done = source.translate()
    assert done.returncode == 1 and f"is not overwritten: {edited}." in done.stderr.decode()
    assert source.files() == before
    edited.unlink()
    assert source.translate().returncode == 0
    assert "bob:" not in source.files()["60-mosquitto.passwd"]


def test_an_unreadable_file_closes_no_listener(tmp_path):
    source = Source(tmp_path)
    before = source.files()
    (tmp_path / "passwd").unlink()
    assert source.translate().returncode == 1 and source.files() == before


@pytest.mark.parametrize("is_running", [False, True])
def test_removed_sessions_subscriptions_and_messages_go(daemon, mosquitto, tmp_path, is_running):
    old, broker = mosquitto("allow_anonymous true"), daemon()
    (tmp_path / "new.conf").write_text(f"data.dir = {broker.directory}/data\n")

    def move(*options):
        old.stop()
        if not is_running:
            broker.stop()
            options += (f"--config={tmp_path}/new.conf",)
        done = ctl_of(broker).run("import", "mosquitto", f"--db={tmp_path}/mosquitto.db", *options)
        if not is_running:
            broker.start()
        return done

    for name in ("stays", "goes"):
        with old.connected(wire.V311, name, clean=False) as client:
            client.subscribe(("a", 1), ("b", 1))
            client.disconnect()
    with old.connected(wire.V311) as sender:
        for topic in ("a", "gone", "renewed"):
            sender.publish(topic, b"old", 1, retain=True)
    assert move().returncode == 0
    old.start()
    old.connected(wire.V311, "goes", clean=True).disconnect()
    with old.connected(wire.V311, "stays", clean=False) as client:
        client.take("old")
        client.unsubscribe("b")
        for topic in ("gone", "renewed"):
            client.publish(topic, b"", 1, retain=True)
    with broker.connected() as sender:
        sender.publish("renewed", b"new", 1, retain=True)

    refused = move()
    assert refused.returncode == 1 and b"Add --replace" in refused.stderr
    done = move("--replace")
    assert done.returncode == 0 and b"Removed 2 of the 3 " in done.stderr, done.stderr
    ctl = ctl_of(broker)
    assert {row["topic"] for row in ctl.rows("retained", "list")} == {"a", "renewed"}
    assert [(row["client"], row["filter"]) for row in ctl.rows("subscriptions", "list")] == [
        ("stays", "a")]
    with resume(broker, wire.V311, "stays") as client:
        client.expect_silence()
