"""A Mosquitto at the edge that a bridge connects with a daemon or a pair, and clients at both ends that
count what arrives."""

import collections
import re
import socket
import threading

import paho.mqtt.client as paho

from support.client import TIMEOUT_S, Client, unique
from support.mosquitto import Mosquitto
from support.peer_proxy import Direction, Link
from support.profile import PASSWORD, USER
from support.wait import wait_until

VERSIONS = {"mqttv311": (), "mqttv50": ("bridge_protocol_version mqttv50",)}
STATE = "$SYS/broker/connection/+/state"


class Address:
    """Stands in for a virtual IP address: forwards clients to the serving node of `broker`."""

    def __init__(self, broker, port=0):
        self.broker, self.links = broker, []
        self._listener = socket.create_server(("127.0.0.1", port))
        self.port = self._listener.getsockname()[1]
        threading.Thread(target=self._accept, daemon=True).start()

    def _accept(self):
        while True:
            try:
                caller = self._listener.accept()[0]
            except OSError:
                return  # The listener was closed.
            try:
                callee = socket.create_connection(("127.0.0.1", self.broker.port), timeout=5)
            except OSError:
                caller.close()
                continue
            callee.settimeout(None)
            self.links.append(Link(("client", caller), ("broker", callee), Direction(),
                                   Direction()))

    def connects(self):
        """Returns the first bytes, the CONNECT, of each forwarded connection."""
        return [link.recorded["broker"] for link in self.links]

    def close(self):
        self._listener.shutdown(socket.SHUT_RDWR)
        self._listener.close()
        for link in self.links:
            link.cut()


class Edge(Mosquitto):
    """An open Mosquitto with one bridge, which logs in as the strict profile requires; `lines`
    follow its address. Without `hub_port` it has no bridge, and `lines` are broker settings."""

    def __init__(self, directory, hub_port, *lines):
        bridge = ("connection site", f"address 127.0.0.1:{hub_port}",
                  "restart_timeout 1") if hub_port else ()  # The default is 5 s and more.
        if hub_port and not any(line.startswith("remote_username") for line in lines):
            bridge += (f"remote_username {USER}", f"remote_password {PASSWORD}")
        super().__init__(directory, "allow_anonymous true", *bridge, *lines)

    def republished(self):
        """Counts, by topic, the messages that Mosquitto has sent again after their PUBREL. See
        findings/mosquitto_restart_qos2_twice.sh."""
        released, count = set(), collections.Counter()
        for line in self.log.read_text(errors="replace").splitlines():
            if found := re.search(r"Sending PUBREL to (\S+) \(m(\d+)", line):
                released.add(found.groups())
            elif found := re.search(r"Received PUBCOMP from (\S+) \(Mid: (\d+)", line):
                released.discard(found.groups())
            elif found := re.search(r"Sending PUBLISH to (\S+) \(d., q2, r., m(\d+), '(.*)'", line):
                count[found[3]] += found.group(1, 2) in released
                released.discard(found.group(1, 2))
        return count


class ExactlyOncePaho(paho.Client):
    """Paho, without its duplicates at QoS 2. If an attempt to reconnect fails, Paho 1.6.1 and 2.1.0
    forget which messages they have released, and publish them again, contrary to [MQTT-4.3.3-1].
    See findings/paho_python_qos2_twice.sh."""

    def _messages_reconnect_reset_out(self):
        with self._out_message_mutex:
            for message in self._out_messages.values():
                if message.state == paho.mqtt_ms_resend_pubrel:
                    message.state = paho.mqtt_ms_wait_for_pubcomp
        super()._messages_reconnect_reset_out()


class End:
    """One side of the bridge: a client that publishes, and one that counts what it sees. Both come
    back by themselves and keep their sessions."""

    def __init__(self, name, port, *filters, login=(USER, PASSWORD)):
        self.name, self.login, self.retained = name, login, {}
        self.sent, self.seen = set(), collections.Counter()  # Topic and payload.
        self.first = collections.Counter()  # Like `seen`, but without redeliveries.
        self.connections = 0
        self._lock = threading.Lock()
        self.watcher = self._client(port, [(topic_filter, 2) for topic_filter in filters])
        self.publisher = self._client(port, [])
        self._unacknowledged = 0
        self.publisher.on_publish = self._acknowledged

    def _client(self, port, filters):
        ready = threading.Event()
        client = ExactlyOncePaho(client_id=unique(self.name), clean_session=False)
        client.username_pw_set(*self.login)
        client.reconnect_delay_set(1, 1)
        # Mosquitto 2.0.11 loses QoS 1 messages of a client with more than 20 others in flight.
        client.max_inflight_messages_set(10)

        def connected(*_):
            with self._lock:
                self.connections += 1
            if filters and not ready.is_set():
                client.subscribe(filters)
            else:
                ready.set()

        client.on_connect = connected
        client.on_subscribe = lambda *_: ready.set()
        client.on_message = self._take
        client.connect("127.0.0.1", port)
        client.loop_start()
        assert ready.wait(TIMEOUT_S)
        return client

    def _take(self, _client, _user, message):
        if message.topic.startswith("state/"):
            self.retained[message.topic] = message.payload
        else:
            self.seen[message.topic, message.payload] += 1
            self.first[message.topic, message.payload] += not message.dup

    def publish(self, topic, payload, qos, retain=False):
        if not retain:
            self.sent.add((topic, payload))
        with self._lock:
            self._unacknowledged += 1
        self.publisher.publish(topic, payload, qos, retain)  # Away: paho sends it later.

    def _acknowledged(self, *_):
        with self._lock:
            self._unacknowledged -= 1

    def settle(self):
        """Waits until the broker has acknowledged everything."""
        wait_until(lambda: self._unacknowledged == 0, f"acknowledgements of the {self.name}",
                   lambda: f"{self._unacknowledged} are missing")

    def close(self):
        for client in (self.watcher, self.publisher):
            client.disconnect()
            client.loop_stop()


def retained_of(port, topics="state/#"):
    """Returns the retained messages that a new subscriber receives."""
    fence, got = unique("fence"), {}
    with Client(port) as client:
        client.connect()
        client.subscribe((topics, 1), fence)
        client.publish(fence, b"")
        while (message := client.take()).topic != fence:
            got[message.topic] = message.payload
    return got


class Sites:
    """A hub and an edge, with clients at both, on all kinds of rows."""

    # With `both`, a Mosquitto that connects sends back the old values of what has changed meanwhile.
    ROWS = ("topic sensors/# both 1", "topic up/# out 2", "topic down/# in 2",
            "topic state/edge/# out 1", "topic state/hub/# in 1")

    def __init__(self, directory, broker, *lines):
        self.broker, self.address = broker, Address(broker)
        self.edge = self.make_edge(directory, lines)
        self.hub_end = End("hub", self.address.port, "sensors/#", "up/#", "state/#")
        self.edge_end = End("edge", self.edge.port, "sensors/#", "down/#", "state/#")
        self.states = []
        self.watch = paho.Client(client_id=unique("watch"), clean_session=False)
        self.watch.on_message = lambda _c, _u, message: self.states.append(message.payload)
        self.watch.on_connect = lambda client, *_: client.subscribe(STATE, 1)
        self.watch.username_pw_set(USER, PASSWORD)
        self.watch.reconnect_delay_set(1, 1)
        self.watch.connect("127.0.0.1", self.address.port)
        self.watch.loop_start()
        self.number = 0
        self.await_bridge()

    def make_edge(self, directory, lines):
        return Edge(directory, self.address.port, *self.ROWS, *lines)

    def await_bridge(self):
        wait_until(lambda: self.states and self.states[-1] == b"1", "the bridge", self.edge.text)
        # Mosquitto announces the bridge before it subscribes. This message follows its SUBSCRIBEs.
        self.edge_end.publish("up/x", b"subscribed", 2)
        wait_until(lambda: self.hub_end.seen["up/x", b"subscribed"], "the bridge to subscribe",
                   self.edge.text)

    def burst(self, count=50):
        """Messages on their way in both directions."""
        for _ in range(count):
            self.number += 1
            payload = b"%d" % self.number
            self.edge_end.publish("sensors/edge", payload, 1)
            self.edge_end.publish("up/x", payload, 2)
            self.hub_end.publish("sensors/hub", payload, 1)
            self.hub_end.publish("down/x", payload, 2)
        for name, end in (("edge", self.edge_end), ("hub", self.hub_end)):
            end.publish(f"state/{name}/now", payload, 1, retain=True)
            end.publish(f"state/{name}/{self.number}", payload, 1, retain=True)
            end.publish(f"state/{name}/{self.number - count}", b"", 1, retain=True)

    def restart_edge(self):
        """Restarts the edge, whose clients publish nothing meanwhile: paho would send all of it at
        once, more than Mosquitto 2.0.11 takes."""
        self.edge_end.settle()
        connections = self.edge_end.connections
        self.edge.restart()
        wait_until(lambda: self.edge_end.connections == connections + 2, "the clients of the edge")

    def survive(self, *harms):
        """Messages flow before and after each harm; none is lost."""
        for harm in harms:
            self.broker.await_sync()
            self.burst()
            harm()
            if harm == self.broker.kill:  # pylint: disable=comparison-with-callable
                self.broker.launch()
            self.burst()
            self.check()

    def check(self):
        """Checks that each message has reached the other end and that none came back."""
        for end in (self.edge_end, self.hub_end):
            end.settle()
        for end, other in ((self.edge_end, self.hub_end), (self.hub_end, self.edge_end)):
            wait_until(lambda e=end, o=other: all(o.seen[item] for item in e.sent),
                       f"what the {end.name} has published",
                       lambda e=end, o=other: sorted(item for item in e.sent if not o.seen[item]))
        wait_until(lambda: self.edge_end.retained == self.hub_end.retained, "equal retained messages",
                   lambda: f"edge only: {self.edge_end.retained.items() - self.hub_end.retained.items()}"
                           f"\nhub only: {self.hub_end.retained.items() - self.edge_end.retained.items()}")
        assert retained_of(self.edge.port) == retained_of(self.address.port)
        republished = self.edge.republished()
        for end, other in ((self.edge_end, self.hub_end), (self.hub_end, self.edge_end)):
            # After each failure its publisher sends again what it had in flight, ten at most. An echo
            # would double them all.
            twice = [message for message in end.sent if end.first[message] > 1]
            assert len(twice) <= 10 * (1 + self.number // 100), f"came back to the {end.name}: {twice}"
            for topic in ("up/x", "down/x"):
                twice = [item for item in end.sent if item[0] == topic
                         for _ in range(1, other.seen[item])]
                assert len(twice) <= republished[topic], f"delivered twice at QoS 2: {twice}"

    def close(self):
        for end in (self.hub_end, self.edge_end):
            end.close()
        self.watch.disconnect()
        self.watch.loop_stop()
        self.edge.stop()
        self.address.close()
