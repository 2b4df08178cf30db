"""Failovers of all kinds; `make soak MINUTES=n` does the same for longer."""

import time

import pytest

import soak
from support.pair import SHORT_TIMEOUTS
from support.scale import scaled, seed


@pytest.mark.scaled
def test_nothing_acknowledged_is_lost_in_failovers_of_all_kinds(pair):
    one = soak.Soak(pair(*soak.OPTIONS, *SHORT_TIMEOUTS, policy="heartbeat"), seed())
    until = time.monotonic() + scaled(12, 60)
    try:
        one.run(lambda: one.failovers() and time.monotonic() >= until)
    finally:
        print(f"\n{one.load.summary()}")
    print(one.report())
    assert set(one.gaps) == {"kill", "switch_over", "fall_silent"}
    one.pair.await_equal()
