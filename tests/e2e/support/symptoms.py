"""The table of symptoms: what operators of MQTT brokers meet, and the command that names the cause."""

import re
import shlex
import time
from typing import NamedTuple

from support.ctl import Ctl

PROBLEMS = "problems"  # The command that needs no question.
PATIENCE_S = 40


class Row(NamedTuple):
    number: int
    symptom: str
    command: str
    answer: str  # Empty: there was none.

    def cells(self):
        alone = "yes" if self.answer and self.command == PROBLEMS else ""
        return self.number, self.symptom, f"`tandemqctl {self.command}`", self.answer, alone


def find_lines(output, texts):
    """For each text the first line that has it, or nothing if one is missing. In a text, " ... " stands
    for anything."""
    lines = [" ".join(line.split()) for line in output.splitlines()]
    patterns = [".*".join(map(re.escape, text.split(" ... "))) for text in texts]
    found = [next((line for line in lines if re.search(one, line)), None) for one in patterns]
    return "" if None in found else " / ".join(dict.fromkeys(found))


class Symptoms:
    """What the tests of this run have played."""

    def __init__(self):
        self.rows = {}  # By number, symptom and command: a test may run with several versions of MQTT.

    def expect(self, one, rows):
        """Each row: the number of the symptom, the symptom, the words behind `tandemqctl`, and what the
        answer of the daemon `one` must say; see find_lines()."""
        ctl = Ctl(one.folder / "admin.sock")
        missing = []
        for number, symptom, command, *texts in rows:
            deadline = time.monotonic() + PATIENCE_S
            while True:
                output = ctl.run(*shlex.split(command)).stdout.decode()
                answer = find_lines(output, texts)
                if answer or time.monotonic() > deadline:
                    break
                time.sleep(0.02)
            self.rows[number, symptom, command] = Row(number, symptom, command, answer)
            if not answer:
                missing.append(f"{number}: '{command}' does not say {texts}:\n{output}")
        assert not missing, "\n".join(missing)

    def answered(self, command=None):
        """The numbers of the symptoms that were answered in all their forms, by one command or any."""
        forms = {(row.number, row.symptom) for row in self.rows.values()}
        good = {(row.number, row.symptom) for row in self.rows.values()
                if row.answer and command in (None, row.command)}
        return {number for number, _ in forms} - {number for number, _ in forms - good}

    def table(self):
        """In Markdown."""
        rows = [("", "symptom", "command", "the line that answers", "`problems` alone"),
                ("---:", "---", "---", "---", "---"),
                *(row.cells() for row in sorted(self.rows.values()))]
        lines = ["| " + " | ".join(str(cell).replace("|", "\\|") for cell in row) + " |"
                 for row in rows]
        played = len({row.number for row in self.rows.values()})
        return "\n".join([*lines, "", f"{len(self.answered())} of {played} symptoms are answered, "
                          f"{len(self.answered(PROBLEMS))} by `tandemqctl problems` alone.", ""])
