"""The lists that are kept by hand are complete: the findings, the selection of `make test`, the
parts of `make long`, and the tests of the failure scenarios."""

import re

import pytest

from support import tiers
from support.paths import ROOT

pytestmark = pytest.mark.once

LONG = (ROOT / "packaging/make/long.mk").read_text().replace("\\\n", "")


def test_each_finding_has_one_row_in_the_index():
    index = (ROOT / "findings/README.md").read_text()
    scripts = [str(path.relative_to(ROOT / "findings")) for path in ROOT.glob("findings/**/*.sh")]
    assert sorted(re.findall(r"(?m)^\| \[[^]]+\]\((\S+)\) \|", index)) == sorted(scripts)


def test_the_index_of_the_findings_refers_to_existing_files():
    links = re.findall(r"\]\((.*?)\)", (ROOT / "findings/README.md").read_text())
    assert [link for link in links if not (ROOT / "findings" / link).exists()] == []


def test_each_pattern_of_the_short_tests_matches_a_test():
    functions = [f"{path.relative_to(tiers.TESTS)}::{name}" for path in tiers.TESTS.rglob("test_*.py")
                 for name in re.findall(r"(?m)^def (test_\w+)\((?![^)]*symptoms)", path.read_text())]
    assert [pattern for pattern in tiers.PATTERNS
            if not any(tiers.matches(pattern, function) for function in functions)] == []


def test_each_file_of_the_long_tests_belongs_to_exactly_one_part():
    listed = " ".join(re.findall(r"\$\(call long_tests,(.*)\)", LONG)).split()
    files = [path.name for path in (ROOT / "tests/e2e/long").rglob("test_*.py")]
    assert sorted(f"test_{name}.py" for name in listed) == sorted(files)


def test_each_part_has_a_rule_and_a_row_in_the_release_checklist():
    parts = re.search(r"(?m)^LONG_PARTS := (.*)", LONG)[1].split()
    assert re.findall(r"(?m)^long-([\w-]+):$", LONG) == ["setup", *parts]
    page = (ROOT / "docs/internals/release.md").read_text()
    assert re.findall(r"(?m)^\| `([\w-]+)` \| \d+ \|", page) == parts


def test_each_failure_scenario_names_tests_that_exist():
    """tests/sim/pair_scenario_test.cpp checks the rows that name the simulator."""
    known = {"sim", "model", *(str(path.relative_to(ROOT)) for path in ROOT.glob("tests/**/*.cpp"))}
    for path in tiers.TESTS.rglob("test_*.py"):
        known.update(re.findall(r"(?m)^def (test_\w+)", path.read_text()))
    page = (ROOT / "docs/reference/failures.md").read_text()
    rows = re.findall(r"(?m)^\| (\d+) \|.*\|(.*)\|$", page)
    assert rows and [int(number) for number, _ in rows] == list(range(1, len(rows) + 1))
    assert [(number, name) for number, names in rows for name in names.split(",")
            if name.strip("` ") not in known] == []
