"""The web console in Debian's Chromium: tests/e2e/console, a file each."""

import subprocess

import pytest

from support import openapi
from support.browser import run_browser_tests
from support.first_pages import readme_failover
from support.paths import ROOT

FILES = sorted((ROOT / "tests/e2e/console").glob("*_test.mjs"))


# Chromium needs a minute of CPU for the largest file, and shares the processors with all other
# tests. Each wait in a file has its own limit. test_console_api.py covers the network threads.
@pytest.mark.timeout(900)
@pytest.mark.once
@pytest.mark.parametrize("net_threads", ["shipped"], ids="threads-{}".format, indirect=True)
@pytest.mark.parametrize("file", FILES, ids=lambda file: file.stem)
def test_console(file, tmp_path):
    for *head, body in run_browser_tests(file, tmp_path):
        openapi.check(*head, body.encode())


@pytest.mark.once
def test_readme_from_make_run_to_the_return_of_the_killed_node(run, tmp_path):
    script = run()
    done = subprocess.run([*script.inside(), "node", ROOT / "tests/e2e/console/first_try.mjs",
                           script.link(), readme_failover(), str(script.process.pid)],
                          cwd=tmp_path, capture_output=True, text=True)
    assert done.returncode == 0, f"{done.stderr}\n{script.text()}"
    script.stop()
