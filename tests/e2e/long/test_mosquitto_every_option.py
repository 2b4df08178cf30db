"""Each option that the import keeps, with the same clients at Mosquitto and after the import."""

import pytest

from support.mosquitto_conf import Pki
from support.mosquitto_options import CASES, compare


@pytest.fixture(scope="module")
def pki(tmp_path_factory):
    return Pki(tmp_path_factory.mktemp("pki"))


@pytest.mark.parametrize("name", CASES)
def test_clients_see_the_same_or_the_report_says_so(tmp_path, pki, name):
    compare(name, tmp_path, pki)
