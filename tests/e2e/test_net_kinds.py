"""A failover of every kind under load, with the real keepalived; `make long` plays hundreds."""

import pathlib
import random
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "bench"))

# pylint: disable=wrong-import-position
from failovers import KINDS, Failovers, net_pair  # noqa: E402
from support.netns import Network, end_all  # noqa: E402
from support.pair import patient  # noqa: E402


def test_nothing_is_lost_or_doubled_in_a_failover_of_every_kind():
    started = [Network()]
    try:
        started[0] = pair = net_pair(started[0], patient)
        failovers = Failovers(pair, random.randrange(1 << 32))
        failovers.run(len(KINDS))
        print(f"\n{failovers.report()}")
        assert set(failovers.gaps) == set(KINDS)
        pair.await_equal()
    finally:
        end_all(started)
