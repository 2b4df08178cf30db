"""The web console in Debian's Chromium: tests/console, a file each."""

import contextlib
import json
import os
import signal
import subprocess

import pytest

from support import openapi
from support.first_pages import readme_failover
from support.pair import long_timeouts
from support.paths import ROOT
from support.ports import free_port
from support.profile import strict_options

FILES = sorted((ROOT / "tests/console").glob("*_test.mjs"))


@pytest.mark.parametrize("file", FILES, ids=lambda file: file.stem)
def test_console(file, tmp_path):
    options, (user, password) = strict_options(tmp_path, [])
    given = {"options": [*options, *long_timeouts([])], "ports": [free_port() for _ in range(6)],
             "login": {"username": user, "password": password}, "proxy": [free_port()]}
    responses = tmp_path / "responses"
    responses.touch()
    given["responses"] = str(responses)
    environment = {**os.environ, "TMPDIR": str(tmp_path), "TANDEMQ_GIVEN": json.dumps(given)}
    log = tmp_path / "output"
    with log.open("wb") as output:
        process = subprocess.Popen(["node", "--test", file], stdout=output, stderr=output,
                                   env=environment, start_new_session=True)
    try:
        assert process.wait() == 0, log.read_text()
    finally:
        with contextlib.suppress(ProcessLookupError):  # A failure may leave daemons behind.
            os.killpg(process.pid, signal.SIGKILL)
        process.wait()
    for *head, body in map(json.loads, responses.read_bytes().splitlines()):
        openapi.check(*head, body.encode())


@pytest.mark.once
def test_readme_from_make_run_to_the_return_of_the_killed_node(run, tmp_path):
    script = run()
    done = subprocess.run([*script.inside(), "node", ROOT / "tests/console/first_try.mjs",
                           script.link(), readme_failover(), str(script.process.pid)],
                          cwd=tmp_path, capture_output=True, text=True)
    assert done.returncode == 0, f"{done.stderr}\n{script.text()}"
    script.stop()
