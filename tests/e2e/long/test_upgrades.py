"""`apt` upgrades a pair in any order. tests/bench/upgrades.py measures what clients notice."""

import time

from support.upgrades import upgrade_in_any_order

SETTLED_S = 70  # TimeoutStopSec and a little.


def test_upgrades_in_any_order(machines, tmp_path):
    pair = machines("a", "b")
    upgrade_in_any_order(*pair, tmp_path)
    time.sleep(SETTLED_S)  # systemd ends a service that misbehaves only after its timeouts.
    for node in pair:
        assert node.unit("NRestarts", "SubState") == ["0", "running"], node.text()
