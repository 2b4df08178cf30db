"""A pair with a witness, in namespaces with real keepalived and etcd. The oracle is the same for
each row of the failure matrix (docs/reference/failures.md): what was acknowledged is there, never two nodes
serve, both nodes are equal in the end, and the virtual IP is on the one that serves."""

import contextlib
import os
import socket
import threading
import time
import warnings

import pytest

from support.daemon import stop_and_remove
from support.etcd import Etcd
from support.netns import MQTT_PORT, NetPair, address

LEASE_LAPSED = "neither the witness nor the standby responds"
LEASE_SLACK_S = 0.5  # A lease lasts 0.8 s and is renewed every 0.25 s.
STALL_POLL_S = 0.1
WATCH_POLL_S = 0.02


class StallMeter(threading.Thread):
    """Notices when the machine stands still."""

    def __init__(self):
        super().__init__(daemon=True)
        self.ends = threading.Event()
        self._woken_at = time.monotonic()
        self._longest_s = 0
        self.start()

    def run(self):
        with contextlib.suppress(PermissionError):  # The priority of the nodes.
            os.setpriority(os.PRIO_PROCESS, threading.get_native_id(), -10)
        while not self.ends.wait(STALL_POLL_S):
            self._longest_s = self.longest_s()
            self._woken_at = time.monotonic()

    def longest_s(self):
        return max(time.monotonic() - self._woken_at, self._longest_s)


class WitnessedPair(NetPair):
    """Node a leads, b is in sync, and etcd knows it."""

    def __init__(self, network, *options, mode="written", policy="heartbeat", quota_bytes=0,
                 **how):
        self.etcd = Etcd(network, quota_bytes)
        self.stalls = None
        super().__init__(network, f"--witness.etcd={self.etcd.url}", *options, mode=mode,
                         policy=policy, **how)
        a = self.nodes[0]
        self.sent = 0
        self.stalls = StallMeter()
        try:
            self.until(lambda: a.leads() or a.ask("witness init"), "the first record")
            self.until(lambda: self._lead_from(a), "a to lead, with b in sync")
            self.await_leader(a)
        except BaseException:
            self.remove()
            raise

    def _lead_from(self, node):
        """Returns whether `node` leads a pair at rest; asks for the lead if a stall moved it."""
        self.find_primary()
        self.await_sync()
        if not node.leads():
            assert self.stall_ended_lease(node), self.text()
            node.ctl("switchover")
            return False
        # Until a ping is answered, only the lease keeps it leading. The standby has answered the
        # ping that told it that it is in sync, and its digest follows that answer on the link.
        return node.ask("verify") and node.leads() and self.in_sync()

    def remove(self):
        if self.stalls:
            self.stalls.ends.set()
        super().remove()

    def stall_ended_lease(self, node):
        """Whether `node` has stepped down because the machine stalled for longer than its lease
        allows. That is correct, no setting prevents it, and either node may lead afterwards."""
        stalled = bool(node.says(LEASE_LAPSED)) and self.stalls.longest_s() > LEASE_SLACK_S
        if stalled:
            warnings.warn(f"the machine stalled and ended the lease of {node.name}, so this run "
                          "does not show which node is the primary")
        return stalled

    def await_alone(self, node):
        """Waits until the witness lists `node` alone. Returns False if a stall ended its lease."""
        self.until(lambda: self.lists() == [node.name] or self.stall_ended_lease(node),
                   f"the witness to list {node.name} alone")
        return not self.stall_ended_lease(node)

    def await_ready_standby(self):
        """Waits until the standby has read that the witness lists it. It reads once a second, so
        it may be in sync before it has seen any record."""
        self.until(lambda: self.standby.status()["failover"]["serves_if_peer_dies"],
                   "the standby to read that it is listed")

    def lists(self):
        """Returns the nodes that may lead, according to the witness."""
        records = self.etcd.records()
        if not records:
            return []
        holds = records[0]  # The heir's, if the primary's was deleted.
        nodes = sorted(member["node"] for member in holds["insync"])
        return nodes if len(records) == 2 else [holds["primary"]]

    def write(self):
        """Publishes a message that must still be there later."""
        self.sent += 1
        self.as_client("writer", lambda client: client.publish(
            f"hall/{self.sent}", b"%d" % self.sent, qos=1, retain=True))

    def check(self):
        def read(client):
            client.subscribe(("hall/#", 1))
            found = {client.take().payload for _ in range(self.sent)}
            assert found == {b"%d" % number for number in range(1, self.sent + 1)}

        self.as_client("reader", read)

    def await_leader(self, node):
        self.until(node.leads, f"{node.name} to lead")
        self.call_primary(node)
        self.await_vip(node)

    def await_rest(self, leader=None):
        """Waits until both are equal and listed at the witness, and checks that `leader` leads. A
        primary depends on its lease for a moment while it admits a standby."""
        def rests():
            self.find_primary()
            self.await_equal()
            return (self.lists() == ["a", "b"] and self.primary.leads()
                    and self.network.holders() == [self.primary.name])

        self.until(rests, "the witness to list both, and the virtual IP on the primary")
        self.check()
        assert leader in (None, self.primary) or self.stall_ended_lease(leader), self.text()

    def fail_over(self, harm):
        """Harms the primary; the other node then serves all that was acknowledged."""
        self.write()
        successor = self.standby
        harm(self.primary)
        self.await_leader(successor)
        self.check()


@pytest.fixture
def witnessed(network):
    """A function that starts a pair with a witness."""
    started = []

    def start(*options, **how):
        started.append(WitnessedPair(network, *options, **how))
        return started[-1]

    yield start
    stop_and_remove(started)


class Watch:
    """Checks that neither node accepts connections while the other one does."""

    def __init__(self, pair):
        self.pair = pair
        self.overlaps = 0
        self._ends = threading.Event()
        self._thread = threading.Thread(target=self._run)

    def __enter__(self):
        self._thread.start()

    def __exit__(self, *_):
        self._ends.set()
        self._thread.join()
        assert not self.overlaps, f"both nodes served {self.overlaps} times:\n{self.pair.text()}"

    def _run(self):
        while not self._ends.wait(WATCH_POLL_S):
            # The kernel accepts connections for a process that does not run, and this thread may
            # stall between two probes. So an overlap counts if it is there after both have run.
            self.overlaps += (self._both_accept()
                              and all(node.ask("status") for node in self.pair.nodes)
                              and self._both_accept())

    def _both_accept(self):
        with self.pair.network.inside("client"), contextlib.suppress(OSError):
            for host in "aba":
                socket.create_connection((address("clients", host), MQTT_PORT), timeout=0.1).close()
            return True
        return False
