"""200 random files of the dynamic security plugin. With -s it prints the share of kept rights."""

from support.dynamic_security import compare_with_plugin
from support.mosquitto_conf import Pki


def test_two_hundred_role_files(tmp_path):
    pki = Pki(tmp_path)
    counts = [compare_with_plugin(seed, tmp_path / str(seed), pki) for seed in range(200)]
    total, kept = map(sum, zip(*counts))
    print(f"{kept} of {total} rights are kept, and the report names the others")
