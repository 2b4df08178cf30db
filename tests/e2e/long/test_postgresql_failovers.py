"""Twenty failovers of PostgreSQL with a synchronous standby, under load. A sink on each route to
the database stores every message once, and nobody touches the sinks, the poolers or the broker."""

import concurrent.futures
import contextlib
import random
import signal
import threading
import time

from support.postgres_pair import PostgresPair, unacknowledged
from support.scale import seed
from support.wait import wait_until

FAILOVERS = 20
BURST = 20  # Messages.
BURST_INTERVAL_S = 0.02


def crash(servers):
    servers.fail_over()


def switchover(servers):
    servers.fail_over(signal.SIGINT)


def without_standby(servers, interrupt):
    """Interrupts commits that the standby lacks, and promotes that standby after their retry."""
    servers.standby.stop()
    interrupt(wait_until(servers.primary.waiting_commits, "commits that wait"))
    wait_until(servers.primary.waiting_commits, "the retries")
    servers.fail_over()


def restart_without_standby(servers):
    without_standby(servers, lambda _: (servers.primary.stop(), servers.primary.start()))


def cancel_without_standby(servers):
    without_standby(servers, lambda pids: servers.primary.sql(
        f"SELECT pg_cancel_backend(unnest(ARRAY[{','.join(pids)}]))"))


FAULTS = [crash, switchover, restart_without_standby, cancel_without_standby]


class Load:
    """Publishes the numbers from 0 to `count` - 1."""

    def __init__(self):
        self.count, self.ended = 0, threading.Event()

    def run(self, broker):
        with broker.connected() as client:
            while not self.ended.wait(BURST_INTERVAL_S):
                for _ in range(BURST):
                    client.publish(f"hall/{self.count % 10}", str(self.count), 1 + self.count % 2)
                    self.count += 1


def await_row(servers, sinks, value):
    for table, sink in sinks.items():
        query = f"SELECT value >= {value} FROM {table} ORDER BY time DESC LIMIT 1"
        wait_until(lambda q=query: servers.primary.sql(q) == [["t"]], table, sink.text)


def test_every_row_is_stored_once(daemon, tmp_path):
    broker, load = daemon(), Load()
    faults = random.Random(seed()).sample(FAULTS * (FAILOVERS // len(FAULTS)), FAILOVERS)
    with (contextlib.closing(PostgresPair()) as servers,
          servers.sink_for_each_route(tmp_path, broker) as sinks,
          concurrent.futures.ThreadPoolExecutor() as pool):
        publisher = pool.submit(load.run, broker)
        try:
            await_row(servers, sinks, BURST)
            for number, fault in enumerate(faults, 1):
                fault(servers)
                if number % 2:  # The address moves late.
                    wait_until(lambda: "read-only" in broker.problem("sink_stalled"), "the refusal")
                servers.move_address()
                moved = time.monotonic()
                await_row(servers, sinks, load.count)
                print(f"{number}. {fault.__name__}: caught up in {time.monotonic() - moved:.1f} s")
        finally:
            load.ended.set()
        publisher.result()
        for table, sink in sinks.items():
            wait_until(lambda t=table: unacknowledged(broker, t) == 0, table, sink.text)
            assert servers.primary.sql(f"SELECT count(*), count(DISTINCT value) FROM {table}") == [
                [str(load.count)] * 2], table
        wait_until(lambda: not broker.problem("sink_stalled"), "the end of the problem")
        assert not any("has lost rows" in sink.log.read_text() for sink in sinks.values())
        print(f"Each of the {len(sinks)} tables has all {load.count:,} messages once.")
