"""`apt` upgrades a pair in any order. tests/bench/upgrades.py measures what clients notice."""

import time

from support import openapi
from support.packages import built_package, previous_package, with_epoch
from support.plant import variants
from support.upgrades import upgrade_in_any_order

SETTLED_S = 70  # TimeoutStopSec and a little.


def test_upgrades_in_any_order(machines, tmp_path):
    pair = machines("a", "b")
    upgrade_in_any_order(*pair, tmp_path)
    time.sleep(SETTLED_S)  # systemd ends a service that misbehaves only after its timeouts.
    for node in pair:
        assert node.unit("NRestarts", "SubState") == ["0", "running"], node.text()


@variants(first=("standby", "primary"), cards=(1, 2))
def test_a_pair_of_the_preview_is_upgraded_node_by_node(plant, layout, first, tmp_path):
    """While the versions differ, each of them takes over from the other."""
    package = with_epoch(built_package(), 1, tmp_path)
    pair = plant(package=previous_package(), rate=250, **layout)
    for node in pair.victim_and_survivor(first):
        node.install(package)
        pair.roles()
        node.run("cmp", f"/proc/{node.unit('MainPID')[0]}/exe", "/usr/sbin/tandemqd")
        openapi.mismatches.clear()  # The preview's responses lack the fields that were added since.
        assert node.status() and not openapi.mismatches
        for _ in range(2):
            primary, standby = pair.roles()
            primary.power_off()
            pair.await_service(standby)
            primary.boot()
        pair.roles()
    pair.expect_recovery()
    assert [node.status()["replication"]["mode"] for node in pair.nodes] == ["written"] * 2
