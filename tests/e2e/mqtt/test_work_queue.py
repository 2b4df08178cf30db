"""A shared subscription is a work queue: real clients take the jobs of a stuck member."""

import pytest

from support import wire
from support.client import unique
from support.real_clients import Paho, Sub
from support.rule import BOTH, NEW, rule

JOBS, WINDOW = 60, 10


def join_stuck(broker, topic, qos):
    """Returns a member with a persistent session that acknowledges nothing."""
    stuck = broker.connected(wire.V5, props={"receive_max": WINDOW, "session_expiry": 600})
    stuck.subscribe((f"$share/g/{topic}", qos))
    return stuck


def publish_jobs(broker, topic, qos):
    with broker.connected(wire.V5) as publisher:
        for job in range(JOBS):
            publisher.publish(topic, str(job), qos)


@pytest.mark.parametrize("qos", [1, 2])
@rule("a mosquitto_sub that joins a group takes the backlog of a stuck member, in order", BOTH)
def test_late_member(broker, version, qos):
    topic = unique("jobs")
    with join_stuck(broker, topic, qos):
        publish_jobs(broker, topic, qos)
        worker = Sub(broker, version, "-t", f"$share/g/{topic}", "-q", qos, "-C", JOBS - WINDOW)
        assert worker.lines() == [str(job) for job in range(WINDOW, JOBS)]


@rule("paho takes the QoS 2 jobs of a member that was lost with the primary, each once", NEW)
def test_failover(pair, version):
    nodes = pair()
    nodes.await_sync()
    with join_stuck(nodes, "jobs", 2) as stuck:
        publish_jobs(nodes, "jobs", 2)
        with join_stuck(nodes, "jobs", 2) as second:
            for job in range(WINDOW, 2 * WINDOW):
                second.expect(wire.PUBLISH, payload=str(job))
            nodes.kill()
    nodes.launch()
    with Paho(nodes.primary, version, connect_props={"ReceiveMaximum": WINDOW}) as worker:
        worker.subscribe("$share/g/jobs", 2)
        jobs = range(2 * WINDOW, JOBS)
        assert [int(worker.take().payload) for _ in jobs] == list(jobs)
    for first, member in ((0, stuck), (WINDOW, second)):
        with nodes.connected(version, member.client_id, clean=False) as returned:
            for job in range(first, first + WINDOW):
                returned.take(str(job), dup=True)
            returned.expect_silence()
