"""All trials of the verdict, with the timeouts that users have. `-s` shows the table, with the
seconds that each verdict took to change."""

import pytest

from support.pair import as_shipped
from support.verdicts import CASES, trial


@pytest.mark.parametrize("name", CASES)
def test_the_verdict_is_right(network, name):
    trial(network, name, timing=as_shipped)
