"""Trials of the verdict: change something, read whether clients would be served if the primary
died now, cut the primary's power, and ask mosquitto_sub on the virtual IP whether that was true."""

import dataclasses
import os
import shutil
import signal
import socket
import subprocess
import time
from collections.abc import Callable

from support.capabilities import OVERLAYS, require
from support.ctl import ctl_of
from support.daemon import stop_and_remove
from support.net_failover import serving_pair
from support.netns import GATEWAY, MQTT_PORT, VIP, address
from support.witnessed_pair import WitnessedPair

# Longer than a verdict takes to change, and than a takeover with the timeouts of the tests.
STAYS_S, UNSERVED_S = 5, 8
OWN = f"{address('clients', 'b')}/24 dev clients"


@dataclasses.dataclass
class Case:
    change: Callable
    reason: str = ""  # A part of the verdict's reason. Empty: the verdict must stay yes.
    policy: str = "heartbeat"
    options: tuple = ()
    witness: bool = False


def verdict(node):
    return node.status()["failover"]["verdict"]


def problems(node):
    return {row["kind"]: row["text"] for row in node.ask_rows("problems")
            if "kind" in row and not row.get("resolved")}


def on_b(*commands):
    return lambda pair: pair.network.ip("b", *commands)


def reconfigured(old, new):
    """Returns a change of b's keepalived.conf, with a reload."""
    def change(pair):
        keepalived = pair.keepalived["b"]
        text = keepalived.config.read_text()
        assert old in text
        keepalived.config.write_text(text.replace(old, new))
        keepalived.process.send_signal(signal.SIGHUP)
    return change


def drop_pings(pair):
    rules = "type filter hook input priority 0; icmp type echo-request drop;"
    pair.network.run("client", ["nft", f"add table ip quiet; add chain ip quiet in {{ {rules} }}"])


def allow_pings(pair):
    pair.network.run("client", ["nft", "delete table ip quiet"])


def _restart_keepalived(pair):
    pair.keepalived["b"].stop()
    pair.keepalived["b"].start()


def _renumber(pair):
    pair.network.ip("b", f"addr del {OWN}", "addr add 192.0.2.22/24 dev clients")


def _renumber_and_restart(pair):
    _renumber(pair)
    _restart_keepalived(pair)


def _recreate_run_directory(pair):
    directory = pair.standby.run_directory
    shutil.rmtree(directory.rename(directory.with_name("old-run")))
    directory.mkdir()


def _take_port(pair):
    with pair.network.inside("b"):
        pair.squatter = socket.create_server(("0.0.0.0", MQTT_PORT))


def _stop_both_keepalived(pair):
    for name in "ba":  # The other way round b would take the lead.
        pair.keepalived[name].stop()


def _touch_cable(pair):
    pair.network.unplug("b", "clients")
    pair.network.plug("b", "clients")


def _signal_vrrp(number):
    return lambda pair: os.kill(pair.keepalived["b"].vrrp_pid(), number)


def _isolate_port(pair):
    pair.network.ip("switch", f"link set {pair.network.port('clients', 'b')} nomaster")


WITH_GATEWAY = (f"--failover.gateway={GATEWAY}",)
FAULTS = {
    "keepalived is stopped": Case(lambda pair: pair.keepalived["b"].stop(), "does not run"),
    "keepalived is killed": Case(lambda pair: pair.keepalived["b"].kill(), "does not run"),
    "keepalived is frozen": Case(_signal_vrrp(signal.SIGSTOP), "does not read"),
    "keepalived has another VIP": Case(reconfigured(f"{VIP}/24", "192.0.2.11/24"),
                                       "not configured for vip.address"),
    "keepalived has another role file": Case(reconfigured('/role"', '/other"'), "does not read"),
    "the run directory is recreated": Case(_recreate_run_directory, "does not read"),
    "the VIP is on neither node": Case(_stop_both_keepalived, "does not run"),
    "the cable is pulled": Case(lambda pair: pair.network.unplug("b", "clients"), "no carrier"),
    "the interface is down": Case(on_b("link set clients down"), "no carrier"),
    "the interface is renamed": Case(
        on_b("link set clients down", "link set clients name lan", "link set lan up"),
        "does not exist"),
    "keepalived has another interface": Case(reconfigured("interface clients", "interface witness"),
                                             "is the wrong one"),
    "the interface loses its address": Case(on_b(f"addr del {OWN}"), "no carrier",
                                            policy="gateway"),
    "keepalived restarts after a renumbering": Case(_renumber_and_restart, "lacks the address"),
    "the switch port forwards nothing": Case(_isolate_port, "no failover.gateway",
                                             options=WITH_GATEWAY),
    "the gateway ignores pings": Case(drop_pings, "no failover.gateway", policy="gateway"),
    "the MQTT port is taken": Case(_take_port, "in use"),
    "the standby is killed": Case(lambda pair: pair.standby.kill(), "not connected"),
    "the standby is frozen": Case(lambda pair: pair.standby.pause(), "not connected"),
    "the replication link is cut": Case(lambda pair: pair.cut(), "not connected", policy="gateway"),
    "the standby loses the witness": Case(
        lambda pair: pair.network.cut("b", "witness", network="witness"), "witness", witness=True),
}
HARMLESS = {
    "keepalived is reloaded": Case(reconfigured("router_id b", "router_id hall")),
    "keepalived is restarted": Case(_restart_keepalived),
    "keepalived's child is killed": Case(_signal_vrrp(signal.SIGKILL)),
    "keepalived has another router id": Case(reconfigured("router_id 10", "router_id 11")),
    "the cable is out for a moment": Case(_touch_cable),
    "the interface gets a second address": Case(on_b("addr add 192.0.2.22/24 dev clients")),
    "the interface is renumbered": Case(_renumber),
    "another interface is renamed": Case(on_b("link set witness down", "link set witness name x")),
    "an unneeded gateway ignores pings": Case(drop_pings, options=WITH_GATEWAY),
}
CASES = FAULTS | HARMLESS


def seeing_keepalived_conf(network):
    """Returns a wrapper with which each daemon finds keepalived.conf where the package has it."""
    require(OVERLAYS)
    for host in "ab":
        etc = network.directory / network.name(host)
        (etc / "tandemq").mkdir(parents=True)
        (etc / "tandemq/keepalived.conf").symlink_to(network.directory / f"keepalived-{host}.conf")
    mount = f"mount -t overlay -o lowerdir={network.directory}/$(ip netns identify):/etc overlay /etc"
    return ("unshare", "--mount", "sh", "-c", f'{mount} && exec "$@"', "sh")


def _reads_message(pair):
    user, password = pair.primary.login
    done = subprocess.run([*pair.network.words("client"), "timeout", "2", "mosquitto_sub",
                           "-h", VIP, "-u", user, "-P", password, "-t", "hall/1", "-C", "1"],
                          capture_output=True, check=False)
    return done.stdout == b"before\n"


def _expect_no(pair, reason, began):
    """Returns the seconds until the verdict changed, and checks that the commands have it."""
    a, b = pair.nodes
    pair.until(lambda: not verdict(a)["serves"], "the verdict to change")
    seconds = time.monotonic() - began
    pair.until(lambda: reason in verdict(a).get("reason", ""), f"the reason '{reason}'")
    assert "b cannot take over now" in " ".join(ctl_of(a).text("status").split())
    if not verdict(a)["may_switch"]:
        assert a.ctl("switchover").returncode != 0
    if verdict(a)["state"] == "blocked":
        pair.until(lambda: reason in problems(a).get("standby_not_ready", ""), "the problem")
        pair.until(lambda: verdict(b) == verdict(a), "the same verdict on b")
        assert not b.ask("health")["ready"] and reason in a.ctl("doctor").stdout
    return seconds


def _expect_yes(pair):
    end = time.monotonic() + STAYS_S
    pair.until(lambda: time.monotonic() > end or not verdict(pair.primary)["serves"], "5 seconds")
    assert time.monotonic() > end and verdict(pair.standby)["serves"], pair.text()


def _run(pair, case):
    a, b = pair.nodes
    with pair.connect("writer") as client:
        client.publish("hall/1", b"before", qos=1, retain=True)
    pair.until(lambda: _reads_message(pair), "the message")
    pair.until(lambda: b.status()["failover"]["serves_if_peer_dies"], "a ready standby")
    pair.until(lambda: verdict(a)["serves"], "the verdict yes")
    began = time.monotonic()
    case.change(pair)
    seconds = _expect_no(pair, case.reason, began) if case.reason else _expect_yes(pair)
    if pair.keepalived["a"].process.poll() is not None:
        pair.network.unplug("a")
        a.kill()
    else:
        pair.lose_host(a)
    end = time.monotonic() + UNSERVED_S
    if case.reason:
        pair.until(lambda: _reads_message(pair) or time.monotonic() > end, "the end of the trial")
        assert not _reads_message(pair), f"clients are served after all:\n{pair.text()}"
    else:
        pair.until(lambda: _reads_message(pair), "b to serve")
    return seconds


def trial(network, name, **how):
    """Runs the case of this name, and prints its row of the table."""
    case = CASES[name]
    how |= {"policy": case.policy, "wrapper": seeing_keepalived_conf(network)}
    pair = (WitnessedPair if case.witness else serving_pair)(network, *case.options, **how)
    try:
        seconds = _run(pair, case)
    finally:
        if pair.standby.is_alive():
            pair.standby.go_on()
        stop_and_remove([pair])
    print(f"\n| {name} | " + (f"no, after {seconds:.1f} s | not served |" if case.reason
                              else "stays yes | served |"))
