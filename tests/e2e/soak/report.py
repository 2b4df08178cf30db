"""The progress lines, and the page at the end of a run."""

import collections
import statistics

from soak.resources import Usage

Outcome = collections.namedtuple("Outcome", "kind gap_s recovery_s")
PASSED = """PASSED: nothing acknowledged was lost, no QoS 2 message was duplicated, no revoked right
returned, and no operator was needed."""
PASSED_WITH_EXCEPTIONS = """PASSED: nothing acknowledged was lost, and no revoked right returned.
README.md names each exception, and each had an alert."""


def clock(seconds):
    return f"{int(seconds // 60):3}:{int(seconds % 60):02}"


def progress_line(age_s, number, count, outcome, node, remark):
    return (f"{clock(age_s)} {number:3}/{count} {outcome.kind:25} node {node}  "
            f"gap {outcome.gap_s:5.1f} s  recovered in {outcome.recovery_s:5.1f} s  "
            f"{remark or ''}").rstrip()


def _faults(outcomes):
    yield f"{'Fault':26}{'times':>6}{'median gap':>13}{'longest gap':>13}{'longest recovery':>18}"
    for kind in sorted({outcome.kind for outcome in outcomes}, key=str.lower):
        _, gaps, recoveries = zip(*(outcome for outcome in outcomes if outcome.kind == kind))
        yield (f"{kind:26}{len(gaps):6}{statistics.median(gaps):11.1f} s{max(gaps):11.1f} s"
               f"{max(recoveries):16.1f} s")


def _messages(ledger):
    for qos in (1, 2):
        count = sum(stream.acknowledged for stream in ledger.streams.values() if stream.qos == qos)
        yield f"Acknowledged with QoS {qos}: {count:,}"
    for name, arrived in ledger.arrived.items():
        yield (f"  {name:14}{sum(arrived.values()):12,} arrived in order, "
               f"{ledger.repeats[name]:,} repeats of QoS 1")
    yield (f"Probed: {ledger.checks['retained']:,} retained values, {ledger.checks['revoked']:,} "
           f"revoked rights, {ledger.checks['granted']:,} granted rights")


def _resources(resources):
    if not (trends := resources.trends()):
        yield "The second half was too short to judge memory, files, threads and disk."
        return
    yield (f"{'Second half, early > late':38}{'memory MB':>12}{'files':>12}{'tables':>12}"
           f"{'threads':>12}{'disk MB':>12}{'samples':>9}")
    for trend in trends:
        cells = (f"{getattr(trend.early, field):.0f} > {getattr(trend.late, field):.0f}"
                 for field in Usage._fields)
        yield (f"{trend.name:38}{''.join(f'{cell:>12}' for cell in cells)}"
               f"{len(resources.samples[trend.name]):9}")


def page(soak, failures):
    chores = ", ".join(f"{count} {name}" for name, count in sorted(soak.chores.done.items()))
    exceptions = [f"  {line}" for _, line in soak.on_call.verdicts]
    witness = "with the built-in witness" if soak.plant.witness else "without a witness"
    parts = ([f"{len(soak.outcomes)} faults in {clock(soak.age_s()).strip()} minutes, "
              f"{witness}, seed {soak.seed}", f"Meanwhile: {chores}"],
             _faults(soak.outcomes), _messages(soak.ledger), _resources(soak.resources),
             ["The timeline:", *(f"  {line}" for _, line in soak.verdicts)],
             ["Exceptions:", *exceptions] if exceptions else ["There were no exceptions."],
             [f"FAILED: {text}" for text in failures[:20]]
             or [PASSED_WITH_EXCEPTIONS if exceptions else PASSED])
    return "\n\n".join("\n".join(lines) for lines in parts)
