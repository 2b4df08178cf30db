"""keepalived 2.3.3 has one fault flag for all the links of an instance. With two tracked links, it
leaves FAULT when the first returns, and becomes BACKUP with the address when the second does. The
generated configuration tracks one link, so no order of faults may misplace the address."""

import itertools
import time

import pytest

from support.paths import ROOT
from support.wait import wait_until

SETTLING_S = 0.4  # keepalived takes the address within 0.2 s, also if it should not.


@pytest.mark.parametrize("suite", ["bookworm", "trixie"])
def test_the_address_follows_the_role_and_the_cable_in_any_order(machines, suite):
    [a] = machines("a", suite=suite)
    network, faults = a.network, {"role"}
    a.write("/etc/keepalived/keepalived.conf",
            (ROOT / "etc/keepalived.conf.a").read_text().replace("eth0", "clients"))
    a.run("systemctl", "start", "keepalived")

    def toggle(fault):
        faults.symmetric_difference_update({fault})
        if fault == "role":
            a.write("/run/tandemq/role", "0\n" if fault in faults else "1\n")
        else:
            (network.unplug if fault in faults else network.plug)("a", fault)
        time.sleep(SETTLING_S)
        holders = [] if faults & {"role", "clients"} else ["a"]
        wait_until(lambda: network.holders() == holders, f"{holders} with {faults}", a.text)

    toggle("role")
    for order in itertools.permutations(("role", "clients", "replication")):
        for fault in (*order, *order, *order, *reversed(order)):
            toggle(fault)
