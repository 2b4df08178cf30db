"""The web console in Debian's Chromium: tests/console, a file each."""

import subprocess

import pytest

from support.paths import ROOT

FILES = sorted((ROOT / "tests/console").glob("*_test.mjs"))


@pytest.mark.parametrize("file", FILES, ids=lambda file: file.stem)
def test_console(file):
    done = subprocess.run(["node", "--test", file], capture_output=True, text=True, timeout=180,
                          check=False)
    assert done.returncode == 0, done.stdout + done.stderr
