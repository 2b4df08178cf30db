"""The guides for the virtual IP and the certificate, typed as written on booted machines, while
numbered messages of QoS 1 and 2 flow. With -s it prints the longest gap of each command."""

import asyncio
import json
import re
import ssl

from support import wire
from support.certificates import Authority
from support.client import Client
from support.crash_load import Load
from support.machine import TIMEOUT_S
from support.netns import VIP
from support.pairing import ONE_PAIR_AT_A_TIME, SETTINGS, creating, pair_up
from support.paths import ROOT
from support.tls_client import TlsClient
from support.upgrades import await_in_sync, leader
from support.wait import wait_until

pytestmark = ONE_PAIR_AT_A_TIME
NEW_VIP = "192.0.2.20"
RATE = 200  # Messages a second.


class Booted:
    """A pair of booted machines, as the load wants a daemon."""

    port, host, login = 1883, VIP, wire.LOGIN

    def __init__(self, a, b):
        self.nodes = {"a": a, "b": b}

    def is_alive(self):
        return True

    def may_be_killed(self):
        await_in_sync(*self.nodes.values())
        return True

    def kill(self):
        leader(*self.nodes.values()).run("systemctl", "kill", "--signal=KILL", "tandemq")

    def launch(self):
        """systemd does that."""

    def client(self, version=wire.V5):
        return Client(self.port, version, self.host, login=self.login)

    def text(self):
        return "\n".join(one.text() for one in self.nodes.values())


def commands_of(guide):
    text = (ROOT / f"docs/guides/{guide}.md").read_text()
    return re.findall(r"^([ab])# (.*)$", text, re.MULTILINE)


def accepts(authority, host, name):
    with TlsClient(8883, ssl.create_default_context(cadata=authority), host=name,
                   address=host) as client:
        client.connect(user=wire.LOGIN[0], password=wire.LOGIN[1])
    return True


async def follow_guides(pair, company):
    a = pair.nodes["a"]
    own_ca = a.run("cat", f"{SETTINGS}/pair/ca.crt")
    load = Load(pair, 1, RATE)
    await load.begin()
    for name, command in commands_of("virtual-ip") + commands_of("certificate"):
        await load.serving()
        one = pair.nodes[name]
        if "vip remove" in command and pair.host == VIP:
            refused = await asyncio.to_thread(one.call, "sh", "-c", command)
            assert refused.returncode == 1 and "still use" in refused.stderr, refused.stderr
            assert await asyncio.to_thread(accepts, own_ca, NEW_VIP, NEW_VIP)
            pair.host = NEW_VIP
            for peer in load.publishers + load.subscribers + load.watchers:
                if peer.transport:
                    peer.transport.close()
            await load.serving()
            await load.until(lambda: not json.loads(one.run(
                "tandemqctl", "--json", "vip", "list").splitlines()[0])["connections"], "the move")
        load.ledger.forget_gaps()
        await asyncio.to_thread(one.run, "sh", "-c", f"cd /root && {command}")
        await load.serving()
        print(f"{load.ledger.gap_ns / 1e9:5.2f} s  {name}# {command}")
        if "mqtt.example.com" in command:
            assert await asyncio.to_thread(accepts, own_ca, NEW_VIP, "mqtt.example.com")
    await load.settle()
    assert accepts(company.pem.read_text(), NEW_VIP, NEW_VIP)


def test_the_virtual_ip_and_the_certificate_change_under_load(machines, tmp_path):
    a, b = machines("a", "b")
    for one in (a, b):
        one.install()
    pair_up(a, b)
    a.run("tandemqctl", "passwd", "set", wire.LOGIN[0], "--kind=scram", input=wire.LOGIN[1])
    company = Authority(tmp_path / "company")
    certificate = company.issue("server", san=f"IP:{NEW_VIP}")
    b.copy(certificate.cert, "/root/fullchain.pem")
    b.copy(certificate.key, "/root/privkey.pem")
    with a.network.inside("client"):
        asyncio.run(follow_guides(Booted(a, b), company))
    await_in_sync(a, b)
    for one in (a, b):
        assert VIP not in one.run("sh", "-c", f"ip address; cat {SETTINGS}/keepalived.conf")
        assert "Unchanged" in one.run("tandemqctl", "vip", "remove", VIP)


def test_a_new_machine_gets_all_virtual_addresses(machines):
    a, b = machines("a", "b")
    for one in (a, b):
        one.install()
    pair_up(a, b)
    assert "already" in a.call("tandemqctl", "vip", "add", "192.0.2.2").stderr
    for one in (a, b):  # The primary first, which costs a second switchover.
        said = one.run("tandemqctl", "vip", "add", NEW_VIP)
    assert "and of the other one" in said
    b.power_off()
    [new] = machines("b")
    new.install()
    with creating(a, "replace") as (create, join):
        new.run("tandemqctl", *join)
        assert create.wait(TIMEOUT_S) == 0
    wait_until(lambda: a.call("tandemqctl", "switchover").returncode == 0, "a switchover", a.text)
    wait_until(lambda: all(f"{one}/24" in new.run("ip", "address") for one in (VIP, NEW_VIP)),
               "both addresses", new.text)
