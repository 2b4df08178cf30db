"""100,000 real connections. The processor is emulated, so the test reports no times."""

import json
import sys

import pytest

from support.guest import run_in_guest
from support.paths import ROOT

CLIENTS = 100_000
MEMORY_MB = 4_096  # By default, limits.max_connections allows one client for each 32 KB.
TIMEOUT_S = 2_400


@pytest.mark.timeout(TIMEOUT_S + 600)
def test_connections_with_sessions_and_wills_receive_a_broadcast(tmp_path):
    command = [sys.executable, ROOT / "tests/bench/connections.py", f"--clients={CLIENTS}"]
    output = run_in_guest(tmp_path, command, MEMORY_MB, TIMEOUT_S)
    report = json.loads(next(line for line in output.splitlines() if line.startswith("{")))
    print(json.dumps(report, indent=1))
    for count in ("received", "connections", "sessions", "wills"):
        assert report[count] == CLIENTS, count
