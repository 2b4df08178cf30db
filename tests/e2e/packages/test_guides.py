"""The guides for changes of a pair, typed as written on booted machines, while numbered messages
of QoS 1 and 2 flow. With -s it prints the longest gap of each command."""

import asyncio
import json
import re
import ssl

from support import wire
from support.certificates import Authority
from support.crash_load import Load
from support.etcd import Etcd
from support.guides import Booted, await_good, commands_of, commands_under
from support.machine import TIMEOUT_S
from support.netns import VIP
from support.pairing import ONE_PAIR_AT_A_TIME, SETTINGS, creating, pair_up
from support.tls_client import TlsClient
from support.upgrades import await_in_sync, leader
from support.wait import wait_until

pytestmark = ONE_PAIR_AT_A_TIME
NEW_VIP = "192.0.2.20"
RATE = 200  # Messages a second.


def accepts(authority, host, name):
    with TlsClient(8883, ssl.create_default_context(cadata=authority), host=name,
                   address=host) as client:
        client.connect(user=wire.LOGIN[0], password=wire.LOGIN[1])
    return True


async def type_command(load, machine, command):
    await load.serving()
    load.ledger.forget_gaps()
    said = await asyncio.to_thread(machine.run, "sh", "-c", f"cd /root && {command}")
    await load.serving()
    print(f"{load.ledger.gap_ns / 1e9:5.2f} s  {machine.host}# {command}")
    return said


def pair_with_user(machines):
    a, b = machines("a", "b")
    for machine in (a, b):
        machine.install()
    pair_up(a, b)
    a.run("tandemqctl", "passwd", "set", wire.LOGIN[0], "--kind=scram", input=wire.LOGIN[1])
    return a, b


async def follow_guides(pair, company):
    a = pair.nodes["a"]
    own_ca = a.run("cat", f"{SETTINGS}/pair/ca.crt")
    load = Load(pair, 1, RATE)
    await load.begin()
    address_change = commands_under("network", "Change the virtual IP address")
    for name, command in address_change + commands_of("tls"):
        await load.serving()
        node = pair.nodes[name]
        if "vip delete" in command and pair.host == VIP:
            refused = await asyncio.to_thread(node.call, "sh", "-c", command)
            assert refused.returncode == 1 and "still use" in refused.stderr, refused.stderr
            assert await asyncio.to_thread(accepts, own_ca, NEW_VIP, NEW_VIP)
            pair.host = NEW_VIP
            for peer in load.publishers + load.subscribers + load.watchers:
                if peer.transport:
                    peer.transport.close()
            await load.serving()
            await load.until(lambda: not json.loads(node.run(
                "tandemqctl", "--json", "vip", "list").splitlines()[0])["connections"], "the move")
        await type_command(load, node, command)
        if "mqtt.example.com" in command:
            assert await asyncio.to_thread(accepts, own_ca, NEW_VIP, "mqtt.example.com")
    await load.settle()
    assert accepts(company.pem.read_text(), NEW_VIP, NEW_VIP)


def test_the_virtual_ip_and_the_certificate_change_under_load(machines, tmp_path):
    a, b = pair_with_user(machines)
    company = Authority(tmp_path / "company")
    certificate = company.issue("server", san=f"IP:{NEW_VIP}")
    b.copy(certificate.cert, "/root/fullchain.pem")
    b.copy(certificate.key, "/root/privkey.pem")
    with a.network.inside("client"):
        asyncio.run(follow_guides(Booted(a, b), company))
    await_in_sync(a, b)
    for node in (a, b):
        assert VIP not in node.run("sh", "-c", f"ip address; cat {SETTINGS}/keepalived.conf")
        assert "Unchanged" in node.run("tandemqctl", "vip", "delete", VIP)


async def begin_with_a(load, a, b):
    """Each guide begins with a as the primary."""
    await asyncio.to_thread(await_good, a, b)
    if await asyncio.to_thread(leader, a, b) is b:
        await type_command(load, b, "tandemqctl switchover")
        await asyncio.to_thread(await_good, a, b)


async def change_the_pair(pair, etcd):
    a, b = pair.nodes.values()
    load = Load(pair, 1, RATE)
    await load.begin()
    for guide, heading in (("network", "Change the gateway"),
                           ("network", "Change the address of a node"),
                           ("network", "Move replication to another network"),
                           ("witness", "Use etcd as the witness")):
        await begin_with_a(load, a, b)
        for name, command in commands_under(guide, heading):
            command = command.replace("eth0", "clients")
            if command.startswith("sysctl"):  # /proc/sys is read-only inside the container.
                a.network.run(name, command.split())
                continue
            await type_command(load, pair.nodes[name], command)
            if "status --all" in command:
                await asyncio.to_thread(await_good, a, b)
                assert len(etcd.records()[0]["insync"]) == 2
                await asyncio.to_thread(etcd.kill)  # The removal must work without it.
                await asyncio.to_thread(wait_until, lambda: "standby first" in b.call(
                    "tandemqctl", "witness", "delete", "--dry-run").stderr, "the refusal", b.text)

    await begin_with_a(load, a, b)
    await type_command(load, b, "ip address add 192.0.2.8/24 dev clients")
    await type_command(load, b, "ip address del 192.0.2.7/24 dev clients")
    for node in (b, a):
        await type_command(load, node, "tandemqctl pair set address b 192.0.2.8")
    await asyncio.to_thread(await_good, a, b)
    await type_command(load, b, "systemctl kill --signal=KILL tandemq")
    assert await asyncio.to_thread(leader, a, b) is a
    await load.settle()


def test_gateway_addresses_and_witness_change_under_load(machines):
    a, b = pair_with_user(machines)
    for words, refusal in (("pair set gateway 192.0.2.254", "does not respond to a ping"),
                           ("pair set address b 192.0.2.7", "Run this command on b first"),
                           ("witness add http://203.0.113.3:2379", "cannot write to the witness")):
        assert refusal in a.call("tandemqctl", *words.split()).stderr
    a.network.ip("client", "address add 192.0.2.254/24 dev clients")
    etcd = Etcd(a.network)
    with a.network.inside("client"):
        asyncio.run(change_the_pair(Booted(a, b), etcd))
    await_good(a, b)
    assert re.search(r"198\.51\.100\.[12]:7400", a.run("ss", "-tnH", "state", "established"))
    for node in (a, b):
        assert "Unchanged" in node.run("tandemqctl", "witness", "delete")
        assert "192.0.2.7" not in node.run("cat", f"{SETTINGS}/keepalived.conf")
        assert node.call("tandemqctl", "doctor").returncode == 0


def test_a_new_machine_gets_all_virtual_addresses(machines):
    a, b = machines("a", "b")
    for machine in (a, b):
        machine.install()
    pair_up(a, b)
    assert "already" in a.call("tandemqctl", "vip", "add", "192.0.2.2").stderr
    for machine in (a, b):  # The primary first, which costs a second switchover.
        said = machine.run("tandemqctl", "vip", "add", NEW_VIP)
        if machine is a:
            assert b.call("tandemqctl", "switchover").returncode == 0
            wait_until(lambda: "lacks an address" in a.call("tandemqctl", "status").stdout,
                       "the verdict", a.text)
    assert "Both nodes have the change" in said
    b.power_off()
    [new] = machines("b")
    new.install()
    with creating(a, "add", "node") as (create, join):
        new.run("tandemqctl", *join)
        assert create.wait(TIMEOUT_S) == 0
    wait_until(lambda: a.call("tandemqctl", "switchover").returncode == 0, "a switchover", a.text)
    wait_until(lambda: all(f"{address}/24" in new.run("ip", "address")
                           for address in (VIP, NEW_VIP)),
               "both addresses", new.text)
