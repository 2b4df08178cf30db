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


def serves(one):
    """Whether a client can connect and a message of it is acknowledged."""
    with contextlib.suppress(OSError), Client(one.port) as client:
        client.connect()
        return client.publish("first", b"", qos=1)
    return False


def test_a_lost_site(tmp_path):
    for number in range(1, ROUNDS + 1):
        directory = tmp_path / str(number)
        directory.mkdir()
        with Sites(directory, delay_s=DELAY_S) as one:
            queue = Queue(one.pair)
            with Flow(one.pair, window=64, rate=RATE) as flow:
                one.await_follower()
                time.sleep(LOAD_S)  # What is measured is a load that has lasted.
                safe, lsn = flow.acknowledged, one.pair.primary.status()["lsn"]
                one.until(lambda: one.far.status()["lsn"] >= lsn, "the follower to catch up")
                report = one.report()
                one.lose_site()
                flow.one = one.far
                at_loss = flow.acknowledged
                one.until(lambda far=one.far: not far.status()["peer"]["connected"], "the loss")
                began = time.monotonic()
                assert one.far.ctl("promote").returncode == 0, one.far.text()
                one.until(lambda: serves(one.far), "the follower to serve")
                served_s = time.monotonic() - began
                one.until(lambda: flow.acknowledged > at_loss + RATE, "clients to go on")
            lost = set(range(1, flow.acknowledged + 1)) - numbers_for(queue, one.far,
                                                                     flow.acknowledged)
            assert not lost or min(lost) > safe, "a message that the follower had is lost"
            print(f"round {number}: {served_s:.2f} s from 'promote' to the first acknowledgement; "
                  f"of {at_loss} messages {len(lost)} lost; reported before: "
                  f"{report['lag_records']} records, {report['lag_ms']} ms", flush=True)
