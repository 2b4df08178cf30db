"""The one way in which a test waits."""

import time

TIMEOUT_S = 60  # Only a failing test waits this long, so it is generous enough for a busy machine.
POLL_MIN_S = 0.002
POLL_MAX_S = 0.05


def wait_until(condition, what="a condition", log=lambda: "", timeout_s=TIMEOUT_S):
    """Calls `condition` until its result is true, and returns that result. After `timeout_s` it
    fails with `what` and the text that `log` returns. It sleeps for a tenth of the time that has
    passed, so short waits end promptly and long ones cost little."""
    began = time.monotonic()
    while not (result := condition()):
        waited_s = time.monotonic() - began
        assert waited_s < timeout_s, f"waited {timeout_s} s for {what}:\n{log()}"
        time.sleep(min(max(waited_s / 10, POLL_MIN_S), POLL_MAX_S))
    return result
