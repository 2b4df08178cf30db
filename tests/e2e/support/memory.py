"""The resident memory of a daemon."""


QUARANTINE_MB = 300  # What AddressSanitizer keeps of freed memory, where the daemon has it.


def memory_mb(one):
    with open(f"/proc/{one.process.pid}/statm", encoding="ascii") as statm:
        return int(statm.read().split()[1]) * 4096 / 1e6


def expect_growth_below(one, before_mb, bound_mb):
    with open(f"/proc/{one.process.pid}/maps", encoding="utf-8") as maps:
        bound_mb += QUARANTINE_MB if "libasan" in maps.read() else 0
    assert memory_mb(one) - before_mb < bound_mb
