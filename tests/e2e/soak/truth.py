"""Compares the pair's timeline with what a client and a webhook have seen. Times are wall time in
seconds, which all machines share."""

import time

from soak.stopwatch import PROBE_S

UNREPORTED_MAX_S = 2  # A longer gap must be in the timeline.
# After a power cut, the outage counts from the last sign of life that had reached the disk, and the
# timeline says "at most". DiskGuard syncs that sign every 5 s, or later on a busy disk.
UNSYNCED_S = 10
WARNINGS = {"queue_full": "queue_near_limit", "disk_full": "disk_filling"}


def events_since(events, since):
    """Returns the events that had not ended before `since`. An outage after a power cut may be
    dated up to UNSYNCED_S too early, so its start does not decide."""
    return [row for row in events if row["at"] + row.get("downtime_ms", 0) >= since * 1000]


def verify_outages(events, gaps, blackouts=()):
    """Returns whether the report is true, and a line, for each outage and each unreported gap.
    `blackouts` are times at which both nodes were without power."""
    verdicts, unreported = [], set(gaps)
    for row in _joined(row for row in events if "downtime_ms" in row):
        start, reported = row["at"] / 1000, row["downtime_ms"] / 1000
        near = {gap for gap in gaps if gap[0] <= start + reported + PROBE_S and gap[1] >= start}
        unreported -= near
        measured = max((end - begin for begin, end in near), default=0)
        tolerance = max(0.1 * measured, 0.2)
        is_bound = row.get("accuracy") == "at most" and any(
            start - tolerance <= at <= start + reported for at in blackouts)
        excess_max = tolerance + (UNSYNCED_S if is_bound else 0)
        verdicts.append((-tolerance <= reported - measured <= excess_max,
                         f"outage at {_clock(start)} ({row['code']}): {reported:.2f} s reported, "
                         f"{measured:.2f} s measured"))
    return verdicts + [(False, f"outage at {_clock(begin)}: {end - begin:.2f} s, not reported")
                       for begin, end in sorted(unreported) if end - begin > UNREPORTED_MAX_S]


def _joined(outages):
    """Joins outages that overlap. If a primary hands over before any client could reach it, each
    node reports its own part of one gap."""
    joined = []
    for row in sorted(outages, key=lambda row: row["at"]):
        last = joined[-1] if joined else None
        if last and row["at"] <= last["at"] + last["downtime_ms"]:
            last["downtime_ms"] = max(last["downtime_ms"],
                                      row["at"] + row["downtime_ms"] - last["at"])
            last["code"] += f", {row['code']}"
        else:
            joined.append(dict(row))
    return joined


def verify_warnings(events, delivered):
    """Returns the same for each queue or disk that has filled. `delivered` has the kind and subject
    of each alert that has reached the webhook."""
    verdicts = []
    for row in (row for row in events if row["kind"] == "problem" and row["code"] in WARNINGS):
        wanted = (WARNINGS[row["code"]], row["subject"])
        is_warned = wanted in delivered and any(
            event["kind"] == "alert" and (event["code"], event["subject"]) == wanted
            and event["at"] < row["at"] for event in events)
        verdicts.append((is_warned, f"{row['code']} of {row['subject']} at "
                         f"{_clock(row['at'] / 1000)}: {'an' if is_warned else 'no'} alert first"))
    return verdicts


def _clock(at):
    return time.strftime("%H:%M:%S", time.gmtime(at))
