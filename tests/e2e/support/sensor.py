"""A device that publishes for an offline subscriber, and its ledger. It knows only the virtual IP
address, and uses no statistics of the broker."""

import contextlib
import itertools
import select
import threading
import time

from support import wire
from support.client import Client, unique
from support.netns import MQTT_PORT

TOPIC = "hall/sensor"
SYN_S = 0.02  # TCP would repeat a lost SYN only after a second.
RESPONSE_S = 1  # The sensor reconnects after this long without a packet.
WINDOW = 16
FAILURES = (OSError, AssertionError)  # Client asserts that the broker does not refuse or close.


class Sensor:
    """Publishes `rate` numbered QoS 1 messages a second from a thread of its own, until close().
    It sends no message twice, so a repetition cannot hide a loss."""

    def __init__(self, network, vip, rate):
        self.network, self.vip, self.rate = network, vip, rate
        self.acknowledged = []  # The numbers of the messages that the broker has accepted.
        self.refused = 0  # The number of negative PUBACKs.
        self._received = set()  # Payloads.
        self._numbers = itertools.count(1)
        self._served_at = time.monotonic()
        self._longest_gap_s = 0
        self._ends = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)
        with self._subscriber() as (client, _):
            assert client.subscribe((TOPIC, 1)).codes[0] == 1
        self._thread.start()

    def close(self):
        self._ends.set()
        self._thread.join()

    def silence_s(self):
        """Returns the time since the last acknowledgement."""
        return time.monotonic() - self._served_at

    def outage_s(self):
        """Returns the longest time without an acknowledgement since forget_outages()."""
        return max(self._longest_gap_s, self.silence_s())

    def forget_outages(self):
        self._served_at, self._longest_gap_s = time.monotonic(), 0

    def missing(self):
        """Lets the subscriber fetch its queue. Returns the acknowledged numbers that it has never
        received. Raises one of FAILURES if the pair does not serve it."""
        expected = list(self.acknowledged)
        end = unique("end").encode()
        with self._subscriber() as (client, has_session):
            if has_session:
                client.send(wire.publish(TOPIC, end, 1, 1))
                self._read_until(client, end)
        return [number for number in expected if b"%d" % number not in self._received]

    @contextlib.contextmanager
    def _subscriber(self):
        with self.network.inside("client"), Client(MQTT_PORT, host=self.vip) as client:
            connack = client.connect("historian", clean=False, props={"session_expiry": 86400})
            yield client, connack.session_present
            client.send(wire.disconnect())
            while client.receive():
                pass  # These messages stay in the queue.

    def _read_until(self, client, end):
        while end not in self._received:
            packet = client.receive()
            assert packet, "the broker has closed the subscriber's connection"
            if packet.type == wire.PUBLISH:
                self._received.add(packet.payload)
                client.send(wire.ack(wire.PUBACK, packet.packet_id))
            else:
                assert packet.reason < 0x80, packet

    def _run(self):
        with self.network.inside("client"):
            while not self._ends.wait(1 / self.rate):
                with (contextlib.suppress(*FAILURES),
                      Client(MQTT_PORT, host=self.vip, timeout_s=SYN_S) as client):
                    client.socket.settimeout(RESPONSE_S)
                    client.connect(unique("sensor"))
                    self._publish(client)

    def _publish(self, client):
        in_flight = {}  # The numbers by packet id.
        due = heard_at = time.monotonic()
        while not self._ends.is_set() and (now := time.monotonic()) < heard_at + RESPONSE_S:
            if now >= due:
                due = now + 1 / self.rate
                if len(in_flight) < WINDOW:
                    number = next(self._numbers)
                    in_flight[packet_id := number % 65535 + 1] = number
                    client.send(wire.publish(TOPIC, b"%d" % number, 1, packet_id))
            if client.buffer or select.select([client.socket], [], [], due - now)[0]:
                puback = client.expect(wire.PUBACK)
                heard_at = time.monotonic()
                self._note(in_flight.pop(puback.packet_id), puback.reason)

    def _note(self, number, reason):
        if reason >= 0x80:
            self.refused += 1
            return
        self._longest_gap_s = self.outage_s()
        self._served_at = time.monotonic()
        self.acknowledged.append(number)
