"""Two pairs with a bridge each way, and three failovers under load; `make long` plays 60."""

from support.sites import play


def test_nothing_is_lost_or_doubled_between_two_pairs():
    play(3, 1, ("process killed", "switchover", "process hangs"))
