"""Two bare machines become a pair by `tandemqctl pair`, survive the loss of one of them, and are
as they were when something is wrong."""

import json

import pytest

from support import wire
from support.client import Client
from support.devices import Devices
from support.machine import TIMEOUT_S
from support.netns import VIP, address
from support.pairing import (ONE_PAIR_AT_A_TIME, USER, add_user, await_invitation, creating,
                             expect_files, files_of, interrupt, pair_up, running, serves)
from support.tls_client import TlsClient, rsa_only
from support.wait import wait_until

pytestmark = ONE_PAIR_AT_A_TIME
KEEPALIVED_CONF = "/etc/tandemq/keepalived.conf"


@pytest.fixture
def bare(machines):
    """Two machines on which tandemq was installed and nothing else was done."""
    both = machines("a", "b")
    for machine in both:
        machine.install()
        machine.run("systemctl", "start", "tandemq")
    return both


def test_port_probes_that_fail_from_the_start_are_turned_off(machines, bare):
    a, b = bare
    a.network.firewall("b", f"tcp dport 1883 ip saddr != {address('clients', 'client')} drop")
    assert "The port probes are turned off" in pair_up(a, b)[0]
    for machine in bare:
        wait_until(lambda machine=machine: " good\n" in machine.run("tandemqctl", "status"),
                   "good health", machine.text)
    a.run("tandemqctl", "switchover")
    a.power_off()  # Only this node has the setting.
    [new] = machines("a")
    new.install()
    assert "The port probes are turned off" in pair_up(b, new, invitation=("add", "node"))[0]


def test_two_commands_make_a_pair_that_survives_the_loss_of_a_machine(bare, tmp_path):
    a, b = bare
    add_user(a)
    sentence = (f"The pair serves on {VIP}:1883. a is the primary, b takes over: "
                "at once if only a's process")
    assert all(sentence in said for said in pair_up(a, b))
    for machine in bare:  # Root trusts the settings, so the broker must not be able to change them.
        assert machine.run("find", "/etc/tandemq", "-name", "*.conf", "-not", "-user", "root") == ""
        assert machine.run("stat", "--format=%U %a", "/etc/tandemq/pair/ca.key") == "root 600\n"
        assert machine.unit("ActiveState", of="tandemq-renew.timer") == ["active"]
        machine.run("systemctl", "start", "tandemq-renew.service")
    devices, ca = Devices(tmp_path), tmp_path / "ca.crt"
    ca.write_text(a.run("cat", "/etc/tandemq/pair/ca.crt"))
    with a.network.inside("client"):
        devices.expect_trust(VIP, 8883, ca, USER, "a", "b", address("clients", "b"))
        with TlsClient(8883, rsa_only(ca), host=VIP, address=VIP) as client:
            client.connect(**USER)
        b.run("tandemqctl", "tls", "issue", "--name=mqtt.example.com")  # On the standby.
        devices.expect_trust(VIP, 8883, ca, USER, "mqtt.example.com")
    a.write("/root/thief.conf", "[thief]\naddress = mqtt://127.0.0.1:9\ntopic = x out 1\n"
                                "user = u\npassword_file = /etc/tandemq/pair/secret\n")
    a.run("tandemqctl", "config", "apply", "--bridges", "/root/thief.conf")
    wait_until(lambda: "a secret of the pair" in a.run("tandemqctl", "--json", "bridge", "list"),
               "the bridge to be refused", a.text)
    with a.network.inside("client"):
        with Client(1883, wire.V311, VIP) as client:
            client.connect("meter", clean=False, **USER)
            client.subscribe(("hall/#", 1))
        with Client(1883, host=VIP) as client:
            client.connect(**USER)
            for number in range(100):
                client.publish("hall/3", str(number).encode(), qos=1)
        a.power_off()
        wait_until(lambda: serves(VIP), "b to take over", b.text)
        with Client(1883, wire.V311, VIP) as client:
            client.connect("meter", clean=False, **USER)
            payloads = [client.take().payload for _ in range(100)]
        devices.expect_trust(VIP, 8883, ca, USER, "b", "mqtt.example.com")
    assert payloads == [str(number).encode() for number in range(100)]


def test_a_lost_machine_is_replaced_and_a_node_leaves(machines, bare):
    a, b = bare
    add_user(a)
    pair_up(a, b)
    b.power_off()
    a.run("sed", "-i", "s/virtual_router_id .*/virtual_router_id 83/", KEEPALIVED_CONF)
    a.run("systemctl", "restart", "tandemq-vip")
    [new] = machines("b")
    new.install()
    new.run("systemctl", "start", "tandemq")
    before = a.unit("MainPID")
    with creating(a, "add", "node") as (create, join):
        new.run("tandemqctl", *join)
        assert create.wait(TIMEOUT_S) == 0
    assert a.unit("MainPID") == before  # It has the address of the old one: nobody is disconnected.
    assert "virtual_router_id 83" in new.run("cat", KEEPALIVED_CONF)
    assert new.run("cat", "/etc/tandemq/pair/ca.key") == a.run("cat", "/etc/tandemq/pair/ca.key")
    said = a.run("tandemqctl", "pair", "leave")
    assert "b serves the clients" in said
    new.run("tandemqctl", "pair", "leave")
    pair_up(new, a)
    with a.network.inside("client"):
        wait_until(lambda: serves(VIP), "the new pair to serve", new.text)


@pytest.fixture
def far(machines):
    """A third machine, at another site."""
    [machine] = machines("far")
    machine.install()
    machine.run("systemctl", "start", "tandemq")
    return machine


def publish(topic):
    with Client(1883, host=VIP) as client:
        client.connect(**USER)
        client.publish(topic, b"on", qos=1, retain=True)


def expect_retained(machine, *topics):
    with machine.network.inside("client"):
        with Client(1883, host=address("clients", machine.host)) as client:
            client.connect(**USER)
            for topic in topics:
                client.subscribe(topic)
                client.take(b"on", topic=topic)


def follower_lag(leading):
    """In records; None while it is away."""
    status = json.loads(leading.run("tandemqctl", "--json", "status"))
    return next((follower["lag_records"] for follower in status.get("followers", ())
                 if follower["connected"] and follower["in_sync"]), None)


def test_a_third_machine_follows_the_pair_and_leads_when_the_site_is_lost(bare, far):
    a, b = bare
    add_user(a)
    pair_up(a, b)
    before = [machine.unit("MainPID") for machine in bare]
    with a.network.inside("client"):
        publish("before")
    with creating(a, "add", "follower") as (create, join):
        joined = far.run("tandemqctl", *join)
        created = create.communicate(timeout=TIMEOUT_S)[0]
        assert create.returncode == 0, created
    assert all("far follows the pair and has all its data" in said for said in (created, joined))
    assert [machine.unit("MainPID") for machine in bare] == before  # No client was disconnected.
    for name in ("secret", "metrics.token"):
        secret = a.run("cat", f"/etc/tandemq/pair/{name}").strip()
        assert far.call("grep", "-rqF", secret, "/etc/tandemq").returncode == 1
    assert far.run("find", "/etc/tandemq", "-name", "ca.*") == "/etc/tandemq/pair/ca.crt\n"

    a.power_off()
    with a.network.inside("client"):
        wait_until(lambda: serves(VIP), "b to take over", b.text)
        publish("after")
    wait_until(lambda: follower_lag(b) == 0, "far to follow b", far.text)
    b.power_off()
    wait_until(lambda: far.call("tandemqctl", "promote").returncode == 0,
               "far to notice that b is away", far.text)
    expect_retained(far, "before", "after")
    assert "with all data" in far.run("tandemqctl", "pair", "leave")
    expect_retained(far, "before", "after")


# The broker runs, but `systemctl restart`, and with it `pair join`, waits until the file is there.
HOLD = """[Service]
ExecStartPost=+/bin/sh -c 'until test -e /run/go-on; do sleep 0.05; done'
"""


def test_a_follower_that_gives_up_changes_nothing(bare, far):
    """Ctrl-C comes late: the follower has all data, and only its command has not ended."""
    a, b = bare
    pair_up(a, b)
    far.write("/etc/systemd/system/tandemq.service.d/hold.conf", HOLD)
    far.run("systemctl", "daemon-reload")
    before = files_of(a, far)
    with creating(a, "add", "follower") as (create, join):
        same = far.call("tandemqctl", *join, "--node=b")
        assert same.returncode == 1 and "The other node of the pair is called b" in same.stderr
        expect_files(before, a, far)
        await_invitation(a)
        with running(far, *join) as joining:
            wait_until(lambda: follower_lag(a) is not None, "far to follow a", far.text)
            interrupt(far)
            far.run("touch", "/run/go-on")
            assert joining.wait(TIMEOUT_S) == 1
        for line in create.stdout:
            if "with the new code" in line:  # It has undone its part, and waits for another try.
                break
        interrupt(a)
        create.communicate(timeout=TIMEOUT_S)
    expect_files(before, a, far)
    assert "0.0.0.0:7402" not in a.run("tandemqctl", "config", "show")
    # follower.listen is in the log, and a standby builds a new version only at its next poll.
    wait_until(lambda: "0.0.0.0:7402" not in b.run("tandemqctl", "config", "show"),
               "the standby to drop follower.listen", b.text)
    far.run("tandemqctl", "wait", "--role=primary")


def test_what_speaks_against_a_pair_is_said_on_both_machines_and_nothing_is_changed(bare):
    a, b = bare
    before = files_of(a, b)
    with creating(a) as (create, join):
        wrong = b.call("tandemqctl", *join[:-1], "00000-00000-00000")
        assert wrong.returncode == 1 and "The code is wrong" in wrong.stderr
        same = b.call("tandemqctl", *join, "--node=a")
        assert same.returncode == 1 and "Both machines are called a" in same.stderr
        expect_files(before, a, b)
        interrupt(a)
        text = create.communicate(timeout=TIMEOUT_S)[0]
    assert "The code is wrong" in text and "Both machines are called a" in text
    expect_files(before, a, b)
    assert [machine.unit("NRestarts") for machine in bare] == [["0"]] * 2
