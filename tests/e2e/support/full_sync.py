"""Prepares a pair whose standby needs a full sync."""

import shutil

from support.flow import Flow, Queue


def forgotten(node):
    """The log of this primary does not begin with its first record any more, and a full sync will
    lack nothing that has left the log too."""
    info = node.ask("store info")
    return info["first_lsn"] > 1 and info["tables_at"] == info["last_lsn"]


def fill(pair, queue_topic, count, size):
    queue = Queue(pair, queue_topic)
    with Flow(pair, queue_topic, size, window=20) as flow:
        pair.until(lambda: flow.acknowledged >= count, f"{count} messages", timeout_s=240)
    return queue, flow


def start_with_long_log(pair, bytes_per_s, *options, **how):
    """A pair whose standby has lost its disk while it was away; and a queue with its flow."""
    cluster = pair("--store.log_keep_bytes=1M", "--replication.log_keep_bytes=2M",
                   f"--replication.full_sync_bytes_per_s={bytes_per_s}", *options, **how)
    cluster.await_sync()
    cluster.standby.await_text("this node is in sync")
    cluster.standby.kill()
    shutil.rmtree(cluster.standby.directory / "data")
    filled = fill(cluster, "bulk", 6000, 1000)
    cluster.until(lambda: forgotten(cluster.primary), "the log to be trimmed")
    return cluster, filled
