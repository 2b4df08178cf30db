"""The soak passes only if its judges find nothing, so they must be able to find something."""

import itertools

import pytest

from soak.ledger import DOUBLED, LATE, Ledger
from soak.resources import Resources, Usage

pytestmark = pytest.mark.once


def ledger_after(qos, *arrivals, is_strict=True):
    """Three messages are acknowledged, and `arrivals` reach the subscriber."""
    ledger = Ledger(is_strict)
    ledger.add_stream("hall/1", qos, is_retained=True)
    ledger.add_destination("scada", "hall/")
    for _ in range(3):
        ledger.acknowledge("hall/1", ledger.next_number("hall/1"))
    for number in arrivals:
        ledger.receive("scada", "hall/1", number)
    return ledger


def kinds_of(ledger):
    return [text.partition(":")[0] for text in ledger.violations]


@pytest.mark.parametrize("qos, arrivals, kinds", [
    (2, (1, 2, 3), []),
    (1, (1, 2, 1, 2, 3), []),
    (1, (1, 3), ["lost or out of order"]),
    (1, (2, 1, 3), ["lost or out of order"]),
    (2, (1, 2, 2, 3), ["duplicate of QoS 2"]),
    (2, (1, 2, 3, 4), ["unexpected"])])
def test_each_arrival_is_judged(qos, arrivals, kinds):
    ledger = ledger_after(qos, *arrivals)
    assert kinds_of(ledger) == kinds
    assert not ledger.missing(ledger.mark(), ["scada"])


def test_without_a_witness_no_lost_late_or_doubled_message_goes_unnoticed():
    for arrivals in itertools.product((1, 2, 3), repeat=4):
        ledger = ledger_after(2, *arrivals, is_strict=False)
        firsts, kinds = list(dict.fromkeys(arrivals)), [kind for kind, _ in ledger.anomalies]
        assert bool(ledger.missing(ledger.mark(), ["scada"])) == (len(firsts) < 3)
        assert kinds.count(DOUBLED) == len(arrivals) - len(firsts)
        assert (LATE in kinds) == (firsts != sorted(firsts))


def test_the_loss_of_the_last_message_is_found():
    ledger = ledger_after(1, 1, 2)
    assert ledger.missing(ledger.mark(), ["scada"]) == ["scada has 2 of 3 messages of hall/1"]


@pytest.mark.parametrize("found, count", [({"hall/1": 3}, 0), ({"hall/1": 2}, 1), ({}, 1)])
def test_an_old_or_missing_retained_value_is_found(found, count):
    ledger = ledger_after(1)
    ledger.verify_retained("the pair", ledger.mark(), found, "hall/")
    assert kinds_of(ledger) == ["wrong retained value"] * count


def test_a_right_that_returns_or_vanishes_is_found():
    ledger = Ledger()
    ledger.revoke("carl", "publish")
    ledger.verify_right("carl", "publish", works=False)
    ledger.verify_right("carl", "log in", works=True)
    assert not ledger.violations
    ledger.verify_right("carl", "publish", works=True)
    ledger.verify_right("carl", "log in", works=False)
    assert kinds_of(ledger) == ["revoked right returned", "granted right lost"]


@pytest.mark.parametrize("files_per_fault, grown", [(0, []), (1, ["files"])])
def test_a_leak_of_one_file_per_fault_is_found(files_per_fault, grown):
    resources = Resources()
    for fault in range(30):
        resources.add("a", Usage(40, 100 + fault * files_per_fault, 10, 12, 20))
    assert [trend.grown() for trend in resources.trends()] == [grown]


@pytest.mark.parametrize("memory_by_minute, found", [
    ([20, 24, 28, 32, 36] + [40] * 10, []),
    (range(20, 50, 2), ["growth of memory in a: tandemq, primary"]),
    ([40] * 8, ["no primary kept its role long enough for its resources to be judged"])])
def test_a_primary_is_judged_after_its_warm_up(memory_by_minute, found):
    resources = Resources()
    for minute, memory in enumerate(memory_by_minute):
        resources.add("a: tandemq, primary", Usage(memory, 100, 10, 12, 20), is_warm=minute >= 5)
        resources.add("far: tandemq, follower", Usage(30, 40, 10, 12, 20))
    assert list(resources.findings(is_full_run=True)) == found


def test_a_full_run_must_judge_the_primary_and_the_follower():
    assert len(list(Resources().findings(is_full_run=True))) == 2
    assert not list(Resources().findings(is_full_run=False))
