"""The findings of `tandemqctl doctor`."""

import json

from support.wait import wait_until

OK, WARNING, ERROR = "ok", "warning", "error"


def examine(node, *words):
    """The findings as {check: [(state, sentence)]}, and the exit code."""
    done = node.ctl("doctor", *words)
    assert done.returncode in (0, 1), done.stderr
    findings = {}
    for row in map(json.loads, done.stdout.splitlines()):
        findings.setdefault(row["check"], []).append((row["state"], row["finding"]))
    states = [state for rows in findings.values() for state, _ in rows]
    assert (ERROR in states) == (done.returncode == 1), findings
    return findings


def has(node, check, state, words, *options):
    return any(reported == state and words in text
               for reported, text in examine(node, *options).get(check, []))


def await_finding(node, check, state, words):
    """Runs tandemqctl for each poll, because the checks are made there and not in the daemon."""
    wait_until(lambda: has(node, check, state, words), f"the finding {words!r}",
               lambda: f"{examine(node)}\n{node.text()}")
