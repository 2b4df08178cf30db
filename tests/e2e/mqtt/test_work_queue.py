"""A shared subscription is a work queue: real clients take the jobs of a stuck member."""

import pytest

from support import wire
from support.client import unique
from support.ctl import ctl_of
from support.pair import as_shipped
from support.real_clients import Paho, Sub
from support.rule import BOTH, NEW, OLD, rule

JOBS, WINDOW = 60, 10
SHIPPED = {"mode": "flushed", "policy": "heartbeat", "timing": as_shipped}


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


@rule("mosquitto_sub and paho divide the jobs of a $queue/ subscription", BOTH)
def test_queue_prefix(pair, version):
    nodes = pair(**SHIPPED)
    nodes.await_sync()
    with Paho(nodes.primary, version) as first, nodes.connected() as publisher:
        first.subscribe("$queue/jobs", 1)
        second = Sub(nodes.primary, version, "-t", "$queue/jobs", "-q", 1, "-C", 3)
        for job in range(6):
            publisher.publish("jobs", str(job), 1)
        jobs = [first.take().payload for _ in range(3)] + second.lines()
    assert sorted(map(int, jobs)) == list(range(6))


@pytest.mark.parametrize("strategy", ["by_publisher", "by_topic"])
@rule("a device stays with one member of a sticky group, in order, across a failover", OLD)
def test_sticky_failover(pair, version, strategy):
    nodes = pair(**SHIPPED)
    nodes.await_sync()
    ctl_of(nodes.primary).text("config", "set", "mqtt.share_strategy", strategy)
    devices = [f"device{number}" for number in range(15)]

    def publish_round(number):
        for device in devices:
            changing = f"{device}-{number}"
            name, level = (device, changing) if strategy == "by_publisher" else (changing, device)
            with nodes.connected(version, name) as publisher:
                publisher.publish(f"jobs/{level}", f"{device} {number}", 1)

    def member(name):
        return nodes.connected(version, name, clean=False)

    with member("left") as left, member("right") as right:
        for worker in (left, right):
            worker.subscribe(("$share/g/jobs/#", 1), ("end", 1))
        publish_round(0)
        nodes.await_equal()
        nodes.kill()
    nodes.await_takeover()
    seen = {}
    with member("right") as right, nodes.connected() as sender:
        publish_round(1)
        with member("left") as left:
            publish_round(2)
            sender.publish("end", "", 1)
            for worker in (right, left):
                while (job := worker.take()).topic != "end":
                    key, count = job.payload.decode().split()
                    seen.setdefault((key, worker.client_id), []).append(int(count))
    assert list(seen.values()) == [[0, 1, 2]] * len(devices), seen
    assert {name for _, name in seen} == {"left", "right"}
