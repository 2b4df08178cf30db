"""Runs the browser tests in tests/e2e/console."""

import contextlib
import json
import os
import signal
import subprocess

from support.pair import long_timeouts
from support.ports import free_port
from support.profile import strict_options


def run_browser_tests(file, directory):
    """Runs `file` with the strict profile. Returns the API responses that the browser received,
    each as [method, path, status, content type, body]."""
    options, (user, password) = strict_options(directory, [])
    given = {"options": [*options, *long_timeouts([])], "ports": [free_port() for _ in range(6)],
             "login": {"username": user, "password": password}, "proxy": [free_port()]}
    responses = directory / "responses"
    responses.touch()
    given["responses"] = str(responses)
    environment = {**os.environ, "TMPDIR": str(directory), "TANDEMQ_GIVEN": json.dumps(given)}
    log = directory / "output"
    with log.open("wb") as output:
        process = subprocess.Popen(["node", "--test", file], stdout=output, stderr=output,
                                   env=environment, start_new_session=True)
    try:
        assert process.wait() == 0, log.read_text()
    finally:
        with contextlib.suppress(ProcessLookupError):  # A failure may leave daemons behind.
            os.killpg(process.pid, signal.SIGKILL)
        process.wait()
    return [json.loads(line) for line in responses.read_bytes().splitlines()]
