"""Counts the instructions for each message of three loads with callgrind, and compares them with
the figures in instructions.json. The exit code is 1 if one differs by more than 3 %, or is missing.
instructions.cpp has the loads. Run it with `make instructions`."""

import argparse
import json
import pathlib
import platform
import re
import shutil
import subprocess
import sys

FIGURES = pathlib.Path(__file__).with_suffix(".json")
LOADS = ("qos0", "qos1", "lone")
TOLERANCE_PERCENT = 3
RECORD = "make instructions ARGS=--record"
# The whole environment of a run, so that the caller's settings have no effect. The tunable makes
# glibc use the same string functions on every x86-64 processor. It also rules out `rep movsb`,
# which callgrind counts once for each byte.
ENVIRONMENT = {"GLIBC_TUNABLES": "glibc.cpu.hwcaps=-AVX,-AVX2,-AVX_Fast_Unaligned_Load,-ERMS,"
                                 "-SSSE3,-SSE4_1,-SSE4_2"}


def count(program, load):
    """Returns the compiler with the architecture, and the instructions for each message."""
    valgrind = shutil.which("valgrind") or sys.exit("valgrind is missing; run `make ci-deps`.")
    profile = program.with_name(f"callgrind.{load}")
    done = subprocess.run(
        [valgrind, "--quiet", "--tool=callgrind", "--instr-atstart=no", "--collect-atstart=no",
         f"--callgrind-out-file={profile}", program, load],
        env=ENVIRONMENT, stdout=subprocess.PIPE, text=True, check=False)
    if done.returncode != 0:
        sys.exit(f"The load {load} has failed.")
    compiler, messages = done.stdout.split()
    total = int(re.search(r"^totals: (\d+)", profile.read_text(), re.MULTILINE)[1])
    return f"{compiler} {platform.machine()}", round(total / int(messages), 1)


def compare(counted, recorded):
    """Prints a line for each load, and returns the reasons for which the check fails."""
    reasons = []
    for load, figure in counted.items():
        line = f"{load}: {figure:,.1f} instructions for each message"
        if load not in recorded:
            print(line)
            reasons.append(f"{load} has no recorded figure.")
            continue
        percent = (figure / recorded[load] - 1) * 100
        print(f"{line}, {percent:+.2f} % from {recorded[load]:,.1f}")
        if abs(percent) > TOLERANCE_PERCENT:
            change = "grown" if percent > 0 else "fallen"
            reasons.append(f"{load} has {change} by more than {TOLERANCE_PERCENT} %.")
    return reasons


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=pathlib.Path, help="the path of tandemq_instructions")
    parser.add_argument("--record", action="store_true", help="write the figures of this compiler")
    options = parser.parse_args()
    counted = {}
    for load in LOADS:
        compiler, counted[load] = count(options.program, load)
    figures = json.loads(FIGURES.read_text())
    print(compiler)
    reasons = compare(counted, figures.get(compiler, {}))
    if options.record:
        figures[compiler] = counted
        FIGURES.write_text(json.dumps(figures, indent=2, sort_keys=True) + "\n")
    elif reasons:
        profile = options.program.with_name("callgrind.LOAD")
        sys.exit("\n".join([*reasons, f"`callgrind_annotate {profile}` shows the functions.",
                            f"To accept these figures, run `{RECORD}` and commit {FIGURES.name}."]))


if __name__ == "__main__":
    main()
