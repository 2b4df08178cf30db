"""A long queue whose messages are on the disk only."""

from support import wire
from support.wait import wait_until

PERSISTENT = {"clean": False, "props": {"session_expiry": 3600}}
KEPT = 6_000
BATCH = 100


def payload(number):
    return b"%0300d" % number


def publish(node, numbers):
    with node.connected() as sender:
        for first in numbers[::BATCH]:
            sender.send(b"".join(wire.publish("valve", payload(first + i), 1, 1 + i)
                                 for i in range(BATCH)))
            for i in range(BATCH):
                sender.expect(wire.PUBACK, packet_id=1 + i, reason=0)

    def is_in_tables():
        info = node.ask("store info")
        return info["tables_at"] == info["last_lsn"]

    wait_until(is_in_tables, "the tables to be written", node.text)


def verify(pair):
    pair.await_equal()
    done = pair.primary.ctl("verify")
    assert done.returncode == 0, done.stdout + done.stderr


def test_a_queue_on_the_disk_drops_its_oldest_and_survives_a_restart_and_a_failover(pair):
    cluster = pair("--memory.message_cache_bytes=1M", f"--limits.max_queued_messages={KEPT}")
    cluster.await_sync()
    with cluster.connected(client_id="pump", **PERSISTENT) as pump:
        pump.subscribe(("valve", 1))
        pump.disconnect()
    publish(cluster.primary, range(KEPT))
    cluster.standby.restart()
    publish(cluster.primary, range(KEPT, KEPT + 3_000))
    verify(cluster)
    cluster.kill()
    cluster.launch()
    verify(cluster)
    with cluster.connected(client_id="pump", **PERSISTENT) as pump:
        for number in range(3_000, KEPT + 3_000):
            pump.take(payload(number), qos=1)
    verify(cluster)
