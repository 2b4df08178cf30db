"""The soak test notices a false report, a missing warning, and a forbidden exception."""

import pytest

from soak.on_call import RULES, objection
from soak.truth import events_since, verify_outages, verify_warnings

pytestmark = pytest.mark.once


@pytest.mark.parametrize("reported_ms, gaps, verdicts", [
    (350, [(100, 131)], [False]), (29_000, [(100, 131)], [True]), (350, [(100, 100.5)], [True]),
    (900, [], [False]), (50, [(200, 203)], [True, False])])
def test_an_outage_must_match_the_gap_of_a_client(reported_ms, gaps, verdicts):
    events = [{"at": 100_000, "downtime_ms": reported_ms, "code": "crash"}]
    assert [is_true for is_true, _ in verify_outages(events, gaps)] == verdicts


@pytest.mark.parametrize("start, blackouts, is_true", [
    (95, [103], True), (95, [], False), (102, [103], False), (50, [103], False)])
def test_only_a_power_cut_excuses_an_outage_that_is_reported_too_long(start, blackouts, is_true):
    events = [{"at": start * 1000, "downtime_ms": (110 - start) * 1000, "code": "reboot",
               "accuracy": "at most"}]
    assert verify_outages(events, [(100, 110)], blackouts)[0][0] == is_true


@pytest.mark.parametrize("start, end, verdicts", [
    (101, 110, [True]), (97, 110, [True]), (80, 110, [False]), (95, 99, [False])])
def test_an_outage_counts_if_it_ends_after_the_load_has_begun(start, end, verdicts):
    events = events_since([{"at": start * 1000, "downtime_ms": (end - start) * 1000,
                            "code": "reboot", "accuracy": "at most"}], since=100)
    assert [is_true for is_true, _ in verify_outages(events, [(101, 110)], [101])] == verdicts


@pytest.mark.parametrize("kind", RULES)
def test_an_exception_needs_the_readme_an_alert_and_no_witness(kind):
    words, alert = RULES[kind]
    assert not objection(kind, False, words, {alert})
    assert objection(kind, True, words, {alert})
    assert objection(kind, False, "", {alert})
    assert objection(kind, False, words, {"disk_full"})


@pytest.mark.parametrize("at, subject, is_warned",
                         [(1, "a", True), (3, "a", False), (1, "b", False)])
def test_a_warning_must_come_first(at, subject, is_warned):
    events = [{"at": at, "kind": "alert", "code": "disk_filling", "subject": subject},
              {"at": 2, "kind": "problem", "code": "disk_full", "subject": "a"}]
    assert verify_warnings(events, {("disk_filling", subject)})[0][0] == is_warned
    assert not verify_warnings(events, set())[0][0]


@pytest.mark.parametrize("second_at, verdicts", [(109_500, [True]), (105_000, [False]),
                                                 (112_000, [True, False])])
def test_reports_that_overlap_describe_one_gap(second_at, verdicts):
    first_ms = min(second_at - 100_000 + 200, 10_000)
    events = [{"at": 100_000, "downtime_ms": first_ms, "code": "reboot"},
              {"at": second_at, "downtime_ms": 600, "code": "network"}]
    assert [is_true for is_true, _ in verify_outages(events, [(100, 110)])] == verdicts
