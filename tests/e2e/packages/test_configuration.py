"""On booted machines, docs/start.md makes a pair. /etc/tandemq of both nodes then follows the log,
and a refused reload fails."""

from support import wire
from support.client import Client
from support.first_pages import type_tutorial
from support.netns import VIP
from support.pairing import ONE_PAIR_AT_A_TIME, PASSWORD, SETTINGS, serves
from support.sessions import keep
from support.upgrades import await_in_sync
from support.wait import wait_until

pytestmark = ONE_PAIR_AT_A_TIME

ACL, USERS = f"{SETTINGS}/acl", f"{SETTINGS}/passwd"
STRICT_RULES = "user line4\ntopic readwrite hall/3/#\n"


def await_same(path, machine, other):
    wait_until(lambda: machine.run("cat", path) == other.call("cat", path).stdout,
               f"{path} to be the same", other.text)


def remove_a_user_while_stopped(a, b):
    """The user's will and empty session go, and its session with a message becomes a problem."""
    a.run("tandemqctl", "passwd", "set", "dora", input=PASSWORD)
    a.write(ACL, STRICT_RULES + "user dora\ntopic readwrite #\n")
    a.run("systemctl", "reload", "tandemq")
    for path in (ACL, USERS):
        await_same(path, a, b)
    login = {"user": "dora", "password": PASSWORD, **keep(wire.V5, 3600)}
    with a.network.inside("client"):
        wait_until(lambda: serves(VIP), "the virtual IP", a.text)
        with Client(1883, host=VIP) as waiting, Client(1883, host=VIP) as empty:
            waiting.connect("waiting", **login)
            waiting.subscribe(("orders", 1))
            will = wire.Will("gone/dora", retain=True, props={"will_delay": 3600})
            empty.connect("empty", will=will, **login)
            empty.publish("orders", b"x", 1)
    for node in (b, a):
        node.run("systemctl", "stop", "tandemq")
    a.run("sed", "-i", "/^dora:/d", USERS)
    for node in (a, b):
        node.run("systemctl", "start", "tandemq")
    await_in_sync(a, b)
    wait_until(lambda: "orphaned_session" in a.run("tandemqctl", "--json", "problems"),
               "the problem", a.text)
    assert "empty" not in a.run("tandemqctl", "clients", "list", "--sessions")
    assert "gone/dora" in a.run("tandemqctl", "drops")


def test_the_tutorial_makes_a_pair_whose_files_follow_the_log(machines):
    a, b = machines("a", "b")
    type_tutorial(a, b)
    b.run("tandemqctl", "switchover")
    await_in_sync(a, b)

    for user in ("line4", "carl"):
        b.run("tandemqctl", "passwd", "set", user, input=PASSWORD)
    await_same(USERS, b, a)
    assert a.run("stat", "-c", "%U %a", USERS).strip() == "tandemq 600"

    remove_a_user_while_stopped(a, b)

    # An edit on each machine in turn: the second one builds on the first.
    a.write(ACL, STRICT_RULES)
    a.run("systemctl", "reload", "tandemq")
    await_same(ACL, a, b)
    # An edit is a conflict until the node has seen the file that its pull wrote.
    wait_until(lambda: b.call("systemctl", "is-active", "tandemq-pull").stdout.strip() == "inactive",
               "the pull to end", b.text)
    b.write(ACL, STRICT_RULES + "user carl\ntopic read hall/#\n")
    b.run("systemctl", "reload", "tandemq")
    await_same(ACL, b, a)

    # A user is deleted while the standby is off, and a company certificate is copied in place.
    b.power_off()
    a.run("tandemqctl", "passwd", "delete", "carl")
    a.run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=company",
          "-keyout", "/root/key", "-out", "/root/cert")
    a.run("cp", "/root/cert", f"{SETTINGS}/pair/tls.crt")
    a.run("cp", "/root/key", f"{SETTINGS}/pair/tls.key")
    a.run("systemctl", "reload", "tandemq")
    b.boot()
    for path in (USERS, f"{SETTINGS}/pair/tls.crt", f"{SETTINGS}/pair/tls.key"):
        await_same(path, a, b)
    assert "carl" not in b.run("cat", USERS)

    # A password file that the broker cannot read fails the reload, and no longer stops a start.
    b.run("chown", "root", USERS)
    assert b.call("systemctl", "reload", "tandemq").returncode != 0
    b.run("systemctl", "restart", "tandemq")
    b.run("tandemqctl", "wait", "--in-sync")
    assert "config_refused" in b.run("tandemqctl", "--json", "problems")
    a.power_off()
    with b.network.inside("client"):
        wait_until(lambda: serves(VIP), "b to take over", b.text)
    assert "carl" not in b.run("tandemqctl", "passwd", "list")
