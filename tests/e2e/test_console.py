"""The web console in Debian's Chromium: tests/console, a file each."""

import contextlib
import os
import signal
import subprocess

import pytest

from support.paths import ROOT

FILES = sorted((ROOT / "tests/console").glob("*_test.mjs"))


@pytest.mark.parametrize("file", FILES, ids=lambda file: file.stem)
def test_console(file, tmp_path):
    log = tmp_path / "output"
    with log.open("wb") as output:
        process = subprocess.Popen(["node", "--test", file], stdout=output, stderr=output,
                                   env={**os.environ, "TMPDIR": str(tmp_path)},
                                   start_new_session=True)
    try:
        assert process.wait() == 0, log.read_text()
    finally:
        with contextlib.suppress(ProcessLookupError):  # A failure may leave daemons behind.
            os.killpg(process.pid, signal.SIGKILL)
        process.wait()
