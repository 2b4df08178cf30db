"""Splits the tests into those of `make test`, which short.txt lists, and the rest."""

import fnmatch
import functools

from support.paths import ROOT

TESTS = ROOT / "tests/e2e"
PATTERNS = [pattern for line in (TESTS / "short.txt").read_text().splitlines()
            if (pattern := line.partition("#")[0].strip())]


def matches(pattern, function):
    """Returns whether a pattern of short.txt matches a function, given as DIRECTORY/FILE::NAME."""
    return fnmatch.fnmatchcase(function, pattern.removeprefix("!") + "*")


@functools.cache
def is_listed(function):
    """Returns whether short.txt selects the function. The last pattern that matches decides."""
    return next((not pattern.startswith("!") for pattern in reversed(PATTERNS)
                 if matches(pattern, function)), False)
