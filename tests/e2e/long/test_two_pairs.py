"""60 failovers of all kinds, of a pair that is chosen at random, while both sites publish."""

import pytest

from support.scale import seed
from support.sites import play

FAILOVERS = 60


@pytest.mark.scaled
def test_failovers_of_two_pairs_with_a_bridge_each_way():
    play(FAILOVERS, seed())
