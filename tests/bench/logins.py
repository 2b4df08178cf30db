"""How long a fleet with Argon2id passwords needs until it is back: after the death of the primary,
and after a cold start of both nodes. One device with an old password is always among it.
TANDEMQD names another binary to compare with."""

import argparse
import pathlib
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

# pylint: disable=wrong-import-position
from support import profile  # noqa: E402
from support.fleet import WRONG, Fleet, password_file  # noqa: E402
from support.pair import Pair, as_shipped  # noqa: E402
from support.paths import LOGIN_CACHE  # noqa: E402


def report(what, fleet, is_whole):
    came = sorted(fleet.came)
    half = f"{came[len(came) // 2]:.1f}" if came else "-"
    last = f"{came[-1]:.1f}" if came else "-"
    print(f"{what}: {fleet.count_in()} of {len(fleet.good)} in{'' if is_whole else ', TIME IS UP'};"
          f" half after {half} s, last after {last} s; called wrong {fleet.refusals[WRONG]} times,"
          f" told to come later {fleet.refusals.total() - fleet.refusals[WRONG]} times", flush=True)
    fleet.refusals.clear()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--devices", type=int, default=2_000)
    parser.add_argument("--limit", type=float, default=180, help="seconds for each step")
    parser.add_argument("--timeout", type=float, default=5, help="seconds a device waits")
    options = parser.parse_args()
    profile.switch_off()
    names = [f"device-{i}" for i in range(options.devices)]
    with tempfile.TemporaryDirectory(prefix="tandemq-logins-") as directory:
        path = password_file(pathlib.Path(directory) / "passwords", ["faulty", *names])
        pair = Pair(pathlib.Path(directory), f"--auth.password_file={path}", "--log.level=warn",
                    policy="heartbeat", timing=as_shipped)
        try:
            pair.await_sync()
            ports = [node.port for node in pair.nodes]
            with Fleet(ports, names, timeout_s=options.timeout, wrong=["faulty"]) as fleet:
                report("first start", fleet, fleet.run(options.limit))
                pair.kill()
                fleet.restart_clock()
                while fleet.count_in() == len(names):
                    fleet.play(0.01)
                report("primary killed", fleet, fleet.run(options.limit))
                for node in pair.nodes:
                    if not node.is_away:
                        node.kill()
                for cache in pathlib.Path(LOGIN_CACHE.name).iterdir():
                    cache.unlink()  # As a power cut does.
                fleet.play(1)
                fleet.restart_clock()
                for node in pair.nodes:
                    node.launch()
                report("cold start", fleet, fleet.run(options.limit))
        finally:
            pair.remove()


if __name__ == "__main__":
    main()
