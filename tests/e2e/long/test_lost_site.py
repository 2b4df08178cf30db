"""A site is lost with both nodes of its pair, and the follower at another site, 50 ms away and
back, is promoted. The test prints the time until it serves clients, and what was lost."""

import contextlib
import time

from support.client import Client
from support.flow import Flow, Queue
from support.followed import Sites, numbers_for

ROUNDS = 5
DELAY_S = 0.025  # One way.
RATE = 1000  # Messages a second.
LOAD_S = 5


def serves(broker):
    """Whether a client can connect and a message of it is acknowledged."""
    with contextlib.suppress(OSError), Client(broker.port) as client:
        client.connect()
        return client.publish("first", b"", qos=1)
    return False


def test_a_lost_site(tmp_path):
    for number in range(1, ROUNDS + 1):
        directory = tmp_path / str(number)
        directory.mkdir()
        with Sites(directory, delay_s=DELAY_S) as sites:
            queue = Queue(sites.pair)
            with Flow(sites.pair, window=64, rate=RATE) as flow:
                sites.await_follower()
                time.sleep(LOAD_S)  # The measurement needs a sustained load.
                safe, lsn = flow.acknowledged, sites.pair.primary.status()["lsn"]
                sites.until(lambda: sites.far.status()["lsn"] >= lsn, "the follower to catch up")
                report = sites.report()
                sites.lose_site()
                flow.broker = sites.far
                at_loss = flow.acknowledged
                sites.until(lambda far=sites.far: not far.status()["peer"]["connected"], "the loss")
                began = time.monotonic()
                assert sites.far.ctl("promote").returncode == 0, sites.far.text()
                sites.until(lambda: serves(sites.far), "the follower to serve")
                served_s = time.monotonic() - began
                sites.until(lambda: flow.acknowledged > at_loss + RATE, "clients to go on")
            lost = set(range(1, flow.acknowledged + 1)) - numbers_for(queue, sites.far,
                                                                     flow.acknowledged)
            assert not lost or min(lost) > safe, "a message that the follower had is lost"
            print(f"round {number}: {served_s:.2f} s from 'promote' to the first acknowledgement; "
                  f"of {at_loss} messages {len(lost)} lost; reported before: "
                  f"{report['lag_records']} records, {report['lag_ms']} ms", flush=True)
