"""Two pairs with a bridge each way, and three failovers under load; `make long` plays 60."""

from netns import require
from sites import play


def test_nothing_is_lost_or_doubled_between_two_pairs():
    require()
    play(3, 1, ("process killed", "switchover", "process hangs"))
