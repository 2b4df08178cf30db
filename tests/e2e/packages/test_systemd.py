"""The units of the package under a real systemd: a pair that changes roles, and its virtual IP."""

import json
import secrets

from support.netns import REPLICATION_PORT, VIP, address
from support.pairing import ONE_PAIR_AT_A_TIME
from support.wait import wait_until


def configure(machine, peer, secret):
    machine.install()
    machine.write("/etc/tandemq/secret", secret, "-m600", "-otandemq")
    machine.write("/etc/tandemq/tandemq.conf", "\n".join((
        f"node.id = {machine.host}", "failover.policy = manual", "listener = mqtt://0.0.0.0:1883",
        f"replication.listen = {address('replication', machine.host)}:{REPLICATION_PORT}",
        f"replication.peer = {address('replication', peer.host)}:{REPLICATION_PORT}",
        "replication.secret_file = /etc/tandemq/secret", f"vip.address = {VIP}/24",
        "vip.role_file = /run/tandemq/role", "vip.claim_file = /run/tandemq/claim")))
    machine.run("systemctl", "restart", "tandemq")
    machine.write("/etc/tandemq/keepalived.conf", machine.run(
        "tandemqctl", "keepalived-config", f"--peer-ip={address('clients', peer.host)}"))
    machine.run("systemctl", "start", "tandemq-vip")


def keepalived_is_seen(node):
    """A standby declines the lead until then."""
    status = node.call("tandemqctl", "--json", "status")  # It fails in the moment of a role change.
    return status.returncode == 0 and json.loads(status.stdout)["failover"]["client_network"] not in (
        "no address", "no carrier")


@ONE_PAIR_AT_A_TIME
def test_systemd_keeps_a_node_that_changes_its_role(machines):
    a, b = machines("a", "b")
    secret = secrets.token_hex(32)
    configure(a, b, secret)
    configure(b, a, secret)
    wait_until(lambda: all(map(keepalived_is_seen, (a, b))), "keepalived on both nodes", b.text)
    # Other options of the unit can imply this flag, and with it SELinux denies the transition.
    [keepalived] = a.unit("MainPID", of="tandemq-vip")
    assert "NoNewPrivs:\t0" in a.run("cat", f"/proc/{keepalived}/status")
    processes = [machine.unit("MainPID") for machine in (a, b)]
    for primary in (a, b, a):
        primary.run("tandemqctl", "wait", "--role=primary", "--in-sync", "--timeout=50s")
        wait_until(lambda: a.network.holders() == [primary.host], "the virtual IP", primary.text)
        primary.run("tandemqctl", "switchover")
        primary.run("tandemqctl", "wait", "--role=standby", "--in-sync", "--timeout=50s")
        assert [machine.unit("SubState") for machine in (a, b)] == [["running"]] * 2, primary.text()
    assert [machine.unit("MainPID") for machine in (a, b)] == processes

    b.run("tandemqctl", "switchover")
    b.run("systemctl", "restart", "tandemq")
    assert "Failed with result" not in b.run("journalctl", "--unit=tandemq")  # As after a timeout.
    assert json.loads(a.run("tandemqctl", "--json", "status"))["role"] == "primary"
    assert [machine.unit("NRestarts") for machine in (a, b)] == [["0"]] * 2


VRRP = """vrrp_instance {0} {{
    interface clients
    virtual_router_id {0}
    virtual_ipaddress {{
        192.0.2.{0}/24
    }}
}}
"""


def test_the_virtual_ip_has_a_keepalived_of_its_own(machines):
    """This keepalived runs beside the administrator's, and comes back when it is killed."""
    [a] = machines("a")
    a.install()
    a.write("/etc/tandemq/keepalived.conf", VRRP.format(10))
    a.write("/etc/keepalived/keepalived.conf", VRRP.format(20))
    a.run("systemctl", "start", "tandemq-vip", "keepalived")

    def has_both():
        shown = a.run("ip", "address", "show", "dev", "clients")
        return "192.0.2.10/" in shown and "192.0.2.20/" in shown

    wait_until(has_both, "both addresses", a.text)
    a.run("systemctl", "kill", "--signal=KILL", "tandemq-vip")
    wait_until(lambda: a.unit("NRestarts", "SubState", of="tandemq-vip") == ["1", "running"],
               "a new keepalived", a.text)
    assert a.unit("NRestarts", "SubState", of="keepalived") == ["0", "running"]


def test_the_service_survives_a_start_by_hand_and_reports_why_it_was_restarted(machines):
    [a] = machines("a")
    a.install()
    a.run("systemctl", "stop", "tandemq")
    a.run("rm", "-r", "/var/lib/tandemq")
    a.write("/etc/tandemq/conf.d/90-local.conf", "node.id = installed\n")
    a.run("systemd-run", "--unit=by-hand", "tandemqd")
    wait_until(lambda: "installed" in a.call("tandemqctl", "status").stdout, "the broker", a.text)
    a.run("systemctl", "stop", "by-hand")
    assert not a.run("find", "/var/lib/tandemq", "/run/tandemq", "-user", "root")
    a.run("systemctl", "start", "tandemq")
    for command, cause in ((("systemctl", "kill", "--signal=KILL", "tandemq"), "SIGKILL"),
                           (("mv", "/var/lib/tandemq/store", "/var/lib/tandemq/old"), "moved")):
        a.run(*command)
        wait_until(lambda: cause in a.call("tandemqctl", "problems").stdout, cause, a.text)
