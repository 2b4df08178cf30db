"""60 failovers of all kinds, of a pair that is chosen at random, while both sites publish. TANDEMQ_SEED=n
chooses others."""

import os

from support.sites import play

FAILOVERS = 60


def test_failovers_of_two_pairs_with_a_bridge_each_way():
    play(FAILOVERS, int(os.environ.get("TANDEMQ_SEED", 21)))
