"""A failover of every kind under load, with the real keepalived; `make long` plays hundreds."""

import pytest

from support.failover_kinds import KINDS, PAUSE_S, RATE, Failovers
from support.scale import scaled, seed

PARTS = scaled(4, 1)  # Each pair plays its share of the kinds, one after the other.


@pytest.mark.scaled
@pytest.mark.also_without_net_threads
@pytest.mark.parametrize("part", range(PARTS))
def test_nothing_is_lost_or_doubled_in_a_failover_of_every_kind(net_pair, part):
    kinds = tuple(KINDS)[part::PARTS]
    pair = net_pair(policy="gateway")
    failovers = Failovers(pair, seed(), kinds, scaled(80, RATE), scaled(0.5, PAUSE_S))
    failovers.run(len(kinds))
    assert set(failovers.gaps) == set(kinds)
    pair.await_equal()
