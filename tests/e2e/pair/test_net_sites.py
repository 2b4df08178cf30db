"""Two pairs with a bridge each way, and three failovers under load; `make long` plays 60."""

import pytest

from support.scale import scaled, seed
from support.sites import RATE, play


@pytest.mark.scaled
def test_nothing_is_lost_or_doubled_between_two_pairs():
    play(3, seed(), ("process killed", "switchover", "process hangs"), scaled(30, RATE))
