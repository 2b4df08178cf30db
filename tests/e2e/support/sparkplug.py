"""Small Sparkplug B 3.0 clients, and the part of the payload format that they need. All have clean
sessions, and births and data have QoS 0, as the specification demands."""

import dataclasses
import json
import time

from support import wire
from support.client import unique
from support.outages import Station

NAMESPACE, GROUP, HOST = "spBv1.0", "plant", "scada"
STATE = f"{NAMESPACE}/STATE/{HOST}"
BD_SEQ, REBIRTH, VALUE = "bdSeq", "Node Control/Rebirth", "value"
OFFLINE = "offline"  # Stands for the value of a dead node in a view.

# Field numbers of Payload and Metric, and data types, from the specification's schema.
TIMESTAMP, METRICS, SEQ = 1, 2, 3
NAME, ALIAS, DATATYPE, INT_VALUE, LONG_VALUE, BOOLEAN_VALUE = 1, 2, 4, 10, 11, 14
INT16, UINT64, BOOLEAN = 2, 8, 11


def _field(number, value):
    if isinstance(value, bytes):
        return wire.varint(number << 3 | 2) + wire.varint(len(value)) + value
    return wire.varint(number << 3) + wire.varint(int(value))


def _fields(data):
    """Yields (field number, integer or bytes) for each field of a protobuf message."""
    cursor = wire.Cursor(data)

    def varint():
        value = shift = 0
        while (byte := cursor.number(">B")) >= 0x80:
            value, shift = value | (byte & 0x7F) << shift, shift + 7
        return value | byte << shift

    while cursor.left():
        number, kind = divmod(varint(), 8)
        assert kind in (0, 2), f"wire type {kind} in {data.hex(' ')}"
        yield number, cursor.take(varint()) if kind else varint()


def now_ms():
    return time.time_ns() // 1_000_000


def encode(metrics, seq=None):
    """Returns a Payload. `metrics` maps names to booleans or unsigned integers."""
    payload = _field(TIMESTAMP, now_ms())
    for name, value in metrics.items():
        datatype, field = (BOOLEAN, BOOLEAN_VALUE) if isinstance(value, bool) else (UINT64,
                                                                                    LONG_VALUE)
        payload += _field(METRICS, _field(NAME, name.encode()) + _field(DATATYPE, datatype) +
                          _field(field, value))
    return payload if seq is None else payload + _field(SEQ, seq)


def aliased(value, name=None):
    """Returns a Payload with one Int16 that has the alias 1. With a name, it declares the metric."""
    declaration = _field(NAME, name.encode()) + _field(DATATYPE, INT16) if name else b""
    return _field(METRICS, declaration + _field(ALIAS, 1) + _field(INT_VALUE, value % 2**32))


def decode(payload):
    """Returns the metrics of a Payload, as encode() takes them."""
    metrics = [dict(_fields(value)) for number, value in _fields(payload) if number == METRICS]
    return {metric[NAME].decode(): bool(metric[BOOLEAN_VALUE]) if BOOLEAN_VALUE in metric
            else metric.get(LONG_VALUE) for metric in metrics}


def topic(kind, node, namespace=NAMESPACE):
    return f"{namespace}/{GROUP}/{kind}/{node}"


def state(is_online, timestamp):
    return json.dumps({"online": is_online, "timestamp": timestamp}).encode()


@dataclasses.dataclass
class Belief:
    bd_seq: int
    value: int = None
    is_online: bool = True


class Host(Station):
    """Behaves like the host of Eclipse Tahu: keeps its nodes online when it loses the broker, and
    ignores an NDEATH with another bdSeq. It never requests a rebirth, so only the broker can repair
    its view. The metric VALUE of a device counts as that of its node."""

    def __init__(self, version=wire.V311):
        super().__init__(HOST, version)
        self.nodes = {}
        self.history = {}  # All accepted values, by node.
        self.timestamp = None
        self.is_online = False  # The host's own STATE has come back on this connection.
        self.fence = None

    def connect_packet(self):
        self.timestamp = now_ms()
        return wire.connect(self.name, self.version,
                            will=wire.Will(STATE, state(False, self.timestamp), 1, True))

    def on_connect(self, connack):
        self.subscribe(f"{NAMESPACE}/#", "fence")

    def on_suback(self):
        self.publish(STATE, state(True, self.timestamp), 1, True)

    def on_close(self):
        self.is_online = False

    def on_message(self, message):
        if message.topic == "fence":
            self.fence = message.payload.decode()
        elif message.topic == STATE:
            self.is_online = message.payload == state(True, self.timestamp)
        else:
            self._on_node_message(*message.topic.split("/")[2:4], decode(message.payload))

    def _on_node_message(self, kind, name, metrics):
        if kind == "NBIRTH":
            self.nodes[name] = Belief(metrics[BD_SEQ])
        node = self.nodes.get(name)
        if not node or not node.is_online:
            return
        if kind == "NDEATH":
            node.is_online = metrics[BD_SEQ] != node.bd_seq
        elif VALUE in metrics:
            node.value = metrics[VALUE]
            self.history.setdefault(name, []).append(node.value)

    def view(self):
        """Returns the value of each node, or OFFLINE."""
        return {name: node.value if node.is_online else OFFLINE
                for name, node in self.nodes.items()}

    def await_view(self, nodes):
        """Waits until the view equals the truth() of `nodes`, also after all messages that the
        broker has already sent."""
        def truth():
            return {node.name: node.truth() for node in nodes}

        def details():
            return f"view:  {sorted(self.view().items())}\ntruth: {sorted(truth().items())}"

        def is_right():
            self.plant.until(lambda: self.is_online, "the host to be online")
            fence = unique("fence")
            self.publish("fence", fence)
            self.plant.until(lambda: self.fence == fence, "the host to catch up")
            return self.view() == truth()

        self.plant.until(is_right, "the host's view to equal the truth", details)


class Node(Station):
    """An edge node that sends its value only when the value changes. If it `watches` STATE, it is
    born when the host is online, and reconnects when the host goes offline; a second "online"
    causes no birth. A `careless` node has a new client id and the same bdSeq in each connection."""

    def __init__(self, name, version=wire.V311, watches=True, careless=False):
        super().__init__(name, version)
        self.watches, self.careless = watches, careless
        self.value = 0
        self.bd_seq = self.seq = 0
        self.is_subscribed = self.is_born = False
        self.rebirth_requests = 0

    def truth(self):
        return self.value if self.is_running else OFFLINE

    def death(self):
        return encode({BD_SEQ: self.bd_seq})

    def connect_packet(self):
        self.bd_seq = 0 if self.careless else self.connections % 256
        return wire.connect(unique(self.name) if self.careless else self.name, self.version,
                            will=wire.Will(topic("NDEATH", self.name), self.death(),
                                           0 if self.careless else 1))

    def on_connect(self, connack):
        self.subscribe(topic("NCMD", self.name), *([STATE] if self.watches else []))

    def on_suback(self):
        self.is_subscribed = True
        if not self.watches:
            self.send_birth()

    def on_close(self):
        self.is_subscribed = self.is_born = False

    def on_message(self, message):
        if message.topic != STATE:
            assert decode(message.payload) == {REBIRTH: True}
            assert (message.qos, message.retain) == (0, False)
            self.rebirth_requests += 1
            if self.is_born:
                self.send_birth()
        elif json.loads(message.payload)["online"]:
            if not self.is_born:
                self.send_birth()
        elif self.is_born:
            self.publish(topic("NDEATH", self.name), self.death())
            self.send(wire.disconnect())
            self.close()

    def send_birth(self):
        self.is_born, self.seq = True, 0
        self.publish(topic("NBIRTH", self.name),
                     encode({BD_SEQ: self.bd_seq, REBIRTH: False, VALUE: self.value}, self.seq))

    def send_data(self, value):
        self.seq = (self.seq + 1) % 256
        self.publish(topic("NDATA", self.name), encode({VALUE: value}, self.seq))

    def change(self):
        self.value += 1
        if self.is_born:
            self.send_data(self.value)


class BufferingNode(Node):
    """Stores its values while it is not born, and forwards them after its birth. It counts from
    the loss of a connection until `is_counting` is cleared, so no value is in flight at a crash."""

    def __init__(self, name, version=wire.V311):
        super().__init__(name, version)
        self.buffer = []
        self.is_counting = False

    def on_close(self):
        super().on_close()
        self.is_counting = True
        self.change()

    def tick(self):
        if self.is_counting:
            self.change()

    def change(self):
        super().change()
        if not self.is_born:
            self.buffer.append(self.value)

    def send_birth(self):
        super().send_birth()
        while self.buffer:
            self.send_data(self.buffer.pop(0))
