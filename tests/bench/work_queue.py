"""How long a fast and a slow worker in one shared subscription need for a batch of jobs.

Both have a Receive Maximum of 10, work on one job at a time, and acknowledge it afterwards. The
slow one needs another 10 s for its window when the fast one has finished. Fails if the median time
exceeds its budget. TANDEMQD names another build.
"""

import argparse
import concurrent.futures
import contextlib
import pathlib
import statistics
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))

# pylint: disable=wrong-import-position
from support import profile, wire  # noqa: E402
from support.daemon import Daemon  # noqa: E402

WINDOW = 10
JOB_S = {"fast": 0.001, "slow": 1}
BUDGET_S = 20


def work(worker, job_s, done, is_over):
    """Appends the time at which each job is finished to `done`."""
    worker.socket.settimeout(0.1)
    while not is_over():
        with contextlib.suppress(TimeoutError):
            job = worker.expect(wire.PUBLISH)
            time.sleep(job_s)
            worker.send(wire.ack(wire.PUBACK, job.packet_id))
            done.append(time.monotonic())


def measure(count, limit_s):
    """Returns the seconds until all jobs are done, or infinity if that takes over limit_s."""
    done = {name: [] for name in JOB_S}

    def left():
        return count - sum(map(len, done.values()))

    with contextlib.ExitStack() as stack:
        broker = Daemon([])
        stack.callback(broker.remove)
        workers = {name: stack.enter_context(broker.connected(
            props={"receive_max": WINDOW, "session_expiry": 3600})) for name in JOB_S}
        for worker in workers.values():
            worker.subscribe(("$share/workers/jobs", 1))
        publisher = stack.enter_context(broker.connected(wire.V311))
        began = time.monotonic()
        with concurrent.futures.ThreadPoolExecutor(len(workers)) as pool:
            runs = [pool.submit(work, worker, JOB_S[name], done[name],
                                lambda: left() == 0 or time.monotonic() > began + limit_s)
                    for name, worker in workers.items()]
            publisher.send(b"".join(wire.publish("jobs", str(job), 1, 1 + job, version=wire.V311)
                                    for job in range(count)))
            for _ in range(count):
                publisher.expect(wire.PUBACK)
            for run in runs:
                run.result()
    print(*(f"{name}: {len(times)} jobs, the last after {times[-1] - began:.1f} s;"
            for name, times in done.items()), f"{left()} left", flush=True)
    return float("inf") if left() else max(times[-1] for times in done.values()) - began


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--jobs", type=int, default=2_000)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--limit", type=int, default=25, help="the seconds that a round may take")
    options = parser.parse_args()
    profile.switch_off()
    seconds = statistics.median(measure(options.jobs, options.limit) for _ in range(options.rounds))
    print(f"median: {seconds:.1f} s until all jobs are done (budget: {BUDGET_S} s)")
    return int(seconds > BUDGET_S)


if __name__ == "__main__":
    sys.exit(main())
