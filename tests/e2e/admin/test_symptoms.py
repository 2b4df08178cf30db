"""Counts what the tests with the fixture `symptoms` have played. It runs after them, in the same
worker. To run these tests alone and write the table: make e2e ARGS='-m symptoms --symptoms=FILE'"""

from support.capabilities import USER_MOUNTS, require
from support.symptoms import PROBLEMS

COUNT = 43
ANSWERED_MIN = 43
BY_PROBLEMS_MIN = 30


def test_operators_find_an_answer_to_each_symptom(symptoms):
    require(USER_MOUNTS)  # Symptom 39 needs a small disk.
    missing = set(range(1, COUNT + 1)) - {row.number for row in symptoms.rows.values()}
    assert not missing, f"not played in this run: {sorted(missing)}; '-m symptoms' plays all"
    assert len(symptoms.answered()) >= ANSWERED_MIN, symptoms.table()
    assert len(symptoms.answered(PROBLEMS)) >= BY_PROBLEMS_MIN, symptoms.table()
