"""docs/guides/backup.md on booted machines: both machines are lost, and last night's file makes
two bare ones a pair."""

import json
import re
import shutil
import ssl

from support import wire
from support.client import Client
from support.machine import TIMEOUT_S
from support.netns import VIP
from support.pairing import ONE_PAIR_AT_A_TIME, USER, add_user, creating, files_of, pair_up, serves
from support.paths import ROOT
from support.tls_client import TlsClient
from support.wait import wait_until

pytestmark = ONE_PAIR_AT_A_TIME
NAS = "/mnt/nas"
PAYLOADS = [str(number).encode() for number in range(100)]


def settings_of(machine):
    return {path: about for path, about in files_of(machine).items() if "/etc/" in path}


def backup_problems(machine):
    rows = map(json.loads, machine.run("tandemqctl", "--json", "problems").splitlines())
    return [row["finding"] for row in rows if row.get("kind") == "no_backup" and not row["resolved"]]


def test_six_commands_make_a_pair_again_after_both_machines_are_lost(machines, tmp_path):
    guide = (ROOT / "docs/guides/backup.md").read_text()
    assert re.findall(r"^([ab])# (\w+ [a-z -]+[a-z])", guide, re.MULTILINE) == [
        ("a", "apt install"), ("a", "tandemqctl backup restore"),
        ("a", "tandemqctl promote --force"), ("a", "tandemqctl pair add node"),
        ("b", "apt install"), ("b", "tandemqctl pair join")]
    a, b = machines("a", "b")
    for machine in (a, b):
        machine.install()
    add_user(a)
    pair_up(a, b)
    trust = ssl.create_default_context(cadata=a.run("sh", "-c", "cat /etc/tandemq/pair/*.crt"))

    def device():
        return TlsClient(8883, trust, wire.V311, host=VIP, address=VIP)

    with a.network.inside("client"):
        with device() as client:
            client.connect("meter", clean=False, **USER)
            client.subscribe(("hall/#", 1))
        with Client(1883, host=VIP) as client:
            client.connect(**USER)
            for payload in PAYLOADS:
                client.publish("hall/3", payload, qos=1)
    a.write("/etc/tandemq/fence", "#!/bin/sh\n", "-m750", "-gtandemq")
    a.run("mkdir", NAS)
    a.run("mount", "-t", "tmpfs", "nas", NAS)
    a.run("tandemqctl", "backup", "schedule", NAS, "--keep=7d,4w")
    assert a.unit("ActiveState", of="tandemq-backup.timer") == ["active"]
    [backup] = a.run("find", NAS, "-name", "*.tar").split()
    shutil.copy(a.root() + backup, tmp_path / "backup.tar")
    settings = settings_of(a)
    a.run("umount", NAS)
    assert a.call("systemctl", "start", "tandemq-backup").returncode != 0
    assert "mount the directory" in wait_until(lambda: backup_problems(a), "the problem")[0]
    a.power_off()
    b.power_off()

    a, b = machines("a", "b")
    a.copy(tmp_path / "backup.tar", "/root/backup.tar")
    a.install()
    a.run("tandemqctl", "backup", "restore", "/root/backup.tar")
    assert settings_of(a) == settings
    a.run("tandemqctl", "promote", "--force")
    with creating(a, "add", "node") as (replace, join):
        b.install()
        b.copy(tmp_path / "backup.tar", "/root/backup.tar")  # A mistake, which changes nothing.
        assert "this machine lacks" in b.call("tandemqctl", "backup", "restore",
                                              "/root/backup.tar").stderr
        b.run("tandemqctl", *join)
        assert replace.wait(TIMEOUT_S) == 0
    assert a.unit("ActiveState", of="tandemq-backup.timer") == ["active"]
    with a.network.inside("client"):
        wait_until(lambda: serves(VIP), "the new pair to serve", a.text)
        a.power_off()  # So the device gets everything from the machine that has joined.
        wait_until(lambda: serves(VIP), "b to take over", b.text)
        with device() as client:
            client.connect("meter", clean=False, **USER)
            assert [client.take().payload for _ in PAYLOADS] == PAYLOADS


def test_a_machine_in_use_is_restored_only_on_demand(machines):
    [machine] = machines("a")
    machine.install()
    local = "/etc/tandemq/conf.d/90-local.conf"
    restore = ("tandemqctl", "backup", "restore", "/tmp/x")

    def change(level):
        machine.write(local, f"log.level = {level}\n")
        machine.run("tandemqctl", "passwd", "set", level, input="secret")
        machine.run("tandemqctl", "publish", "hall", level, "--retain", "--qos=1")

    def expect(level, message):
        assert machine.run("cat", local) == f"log.level = {level}\n"
        assert message in machine.run("tandemqctl", "retained", "get", "hall")

    def refused(*words):
        done = machine.call(*words)
        assert done.returncode == 1, done.stdout + done.stderr
        return done.stderr

    def users():
        return {line.split(":")[0] for line in machine.run("cat", "/etc/tandemq/passwd").split()}

    machine.write("/etc/tandemq/passwd", "", "-m600", "-otandemq")
    machine.write("/etc/tandemq/conf.d/80-users.conf", "auth.password_file = /etc/tandemq/passwd\n")
    machine.run("systemctl", "restart", "tandemq")
    change("debug")
    machine.run("tandemqctl", "backup", "create", "/tmp/x")
    machine.write(local, "data.dir = /root/planted\n")
    machine.run("tandemqctl", "backup", "create", "/tmp/hostile")
    change("warn")
    before = settings_of(machine)
    assert local in refused(*restore, "--replace")
    assert "--replace" in refused(*restore, "--config=backup")
    assert "belong to the user tandemq" in refused(*restore[:3], "/tmp/hostile", "--replace",
                                                   "--config=backup")
    machine.run("chown", "tandemq", "/tmp/x")
    assert "could have changed" in refused(*restore, "--replace", "--config=backup")
    machine.run("chown", "root", "/tmp/x")
    assert settings_of(machine) == before
    expect("warn", "warn")

    assert "NAME.old" in machine.call(*restore, "--replace", "--config=current").stderr
    expect("warn", "debug")
    wait_until(lambda: users() == {"debug"}, "the backup's users", machine.text)
    machine.run("cp", "/etc/tandemq/passwd.old", "/etc/tandemq/passwd")
    assert "warn" in machine.run("tandemqctl", "config", "reload")
    done = json.loads(machine.run(*restore, "--replace", "--config=backup", "--json"))
    expect("debug", "debug")
    assert "warn" in machine.run("cat", done["config_moved_to"] + "/conf.d/90-local.conf")

    assert "apt purge" in refused("tandemqctl", "backup", "schedule", "/var/lib/tandemq")
    machine.run("tandemqctl", "backup", "schedule", "/srv")
    assert "7d,4w" in machine.run("tandemqctl", "backup", "schedule")
    machine.run("tandemqctl", "backup", "schedule", "--off")
    machine.run("test", "!", "-e", "/var/lib/tandemq/backup.status")
    machine.run("apt-get", "purge", "--yes", "tandemq")
    assert machine.run("find", "/etc", "-maxdepth", "1", "-name", "tandemq*") == ""
    assert len(machine.run("find", "/srv", "-name", "*.tar").split()) == 1
