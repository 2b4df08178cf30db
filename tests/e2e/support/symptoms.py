"""The table of symptoms that operators of MQTT brokers meet, and commands that name the cause."""

import re
import shlex
from typing import NamedTuple

from support.ctl import ctl_of
from support.wait import wait_until

PROBLEMS = "problems"  # The command that needs no question.


class Row(NamedTuple):
    number: int
    symptom: str
    command: str
    answer: str  # Empty: there was none.

    def cells(self):
        alone = "yes" if self.answer and self.command == PROBLEMS else ""
        return self.number, self.symptom, f"`tandemqctl {self.command}`", self.answer, alone


def find_lines(output, texts):
    """Returns for each text the first line that has it, or nothing if one is missing. In a text,
    " ... " stands for anything."""
    lines = [" ".join(line.split()) for line in output.splitlines()]
    patterns = [".*".join(map(re.escape, text.split(" ... "))) for text in texts]
    found = [next((line for line in lines if re.search(pattern, line)), None)
             for pattern in patterns]
    return "" if None in found else " / ".join(dict.fromkeys(found))


def await_output(broker, command, *texts):
    """Waits until `tandemqctl command` prints the texts, and returns the lines that have them."""
    def output():
        return ctl_of(broker).run(*shlex.split(command)).stdout.decode()

    return wait_until(lambda: find_lines(output(), texts), f"'{command}' to say {texts}", output)


class Symptoms:
    """Records the symptoms that the tests of this run have reproduced."""

    def __init__(self):
        # By number, symptom and command: a test may run with several versions of MQTT.
        self.rows = {}

    def expect(self, broker, rows):
        """Each row has the number of the symptom, the symptom, the arguments of `tandemqctl`, and
        the texts that it must print for `broker`; see find_lines()."""
        for number, symptom, command, *texts in rows:
            key = number, symptom, command
            self.rows[key] = Row(*key, "")  # The row stays in the table if no answer comes.
            self.rows[key] = Row(*key, await_output(broker, command, *texts))

    def answered(self, command=None):
        """The numbers of the symptoms that `command`, or any, has answered in all their forms."""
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
