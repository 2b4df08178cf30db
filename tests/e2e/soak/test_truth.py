"""The soak test notices a false or missing report, and a missing warning."""

import pytest

from soak.truth import verify_outages, verify_warnings

pytestmark = pytest.mark.once


@pytest.mark.parametrize("reported_ms, gaps, verdicts", [
    (350, [(100, 131)], [False]), (29_000, [(100, 131)], [True]), (350, [(100, 100.5)], [True]),
    (900, [], [False]), (50, [(200, 203)], [True, False])])
def test_an_outage_must_match_the_gap_of_a_client(reported_ms, gaps, verdicts):
    events = [{"at": 100_000, "downtime_ms": reported_ms, "code": "crash"}]
    assert [is_true for is_true, _ in verify_outages(events, gaps)] == verdicts


@pytest.mark.parametrize("at, subject, is_warned",
                         [(1, "a", True), (3, "a", False), (1, "b", False)])
def test_a_warning_must_come_first(at, subject, is_warned):
    events = [{"at": at, "kind": "alert", "code": "disk_filling", "subject": subject},
              {"at": 2, "kind": "problem", "code": "disk_full", "subject": "a"}]
    assert verify_warnings(events, {("disk_filling", subject)})[0][0] == is_warned
    assert not verify_warnings(events, set())[0][0]
