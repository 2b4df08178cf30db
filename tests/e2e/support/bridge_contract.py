"""The promises of a bridge, checked in the same way against every broker and on every line.

Numbered messages and retained values cross in both directions, in a series of phases with one fault
each. A deviation fails the test unless `bridge test --publish` has announced it:

    deviation                                           caveat that announces it
    a message from here is lost                         none
    a message from there is lost                        Session, and `problems` must report the loss
    a message on a line of QoS 2 arrives twice          QoS, or Echo on a `both` line
    a message comes back: QoS 2, or without a fault     Echo
    a retained value differs                            Retained; at a restart, a Session that is hidden

No test of a connection shows what a restart of the other site loses, and `bridge test` says so. When
a broker with sessions in memory restarts, the messages that waited there need no caveat, but
`problems` must report the loss. A broker that drops them and still claims to have the session leaves
no trace for a bridge, so no message waits in such a broker during its restart.
"""

import collections
import contextlib
import json
import math
import time
from typing import NamedTuple

from support import wire
from support.bridged import Address, End
from support.bridges import bridge_of, show
from support.client import Client, unique
from support.ctl import ctl_of
from support.peer_proxy import PeerProxy
from support.scale import scaled
from support.wait import TIMEOUT_S, wait_until

LINES = ("out/1 out 1", "out/2 out 2", "in/1 in 1", "in/2 in 2", "both/1/# both 1",
         "both/2/# both 2", "state/here/# out 0", "state/there/# in 0")
HERE, THERE = "here", "there"
OTHER = {HERE: THERE, THERE: HERE}
BURST = 30  # Messages of each stream. More than the 20 that Mosquitto accepts in flight.
POLL_S = 0.1


class Stream(NamedTuple):
    topic: str
    origin: str
    qos: int


STREAMS = [Stream(topic.format(qos), origin, qos) for qos in (1, 2)
           for topic, origin in (("out/{}", HERE), ("both/{}/here", HERE),
                                 ("in/{}", THERE), ("both/{}/there", THERE))]


class Deviation(NamedTuple):
    kind: str  # "lost", "doubled", "echoed", "retained" or "unreported".
    phase: str
    topic: str
    detail: str
    excuse: str  # Empty if there is none.


def caveats_of(daemon):
    """Returns the caveats that `bridge test --publish` finds for the bridge "west"."""
    text = ctl_of(daemon).text("--json", "bridge", "test", "west", "--publish=trial",
                               timeout_s=300)
    rows = map(json.loads, text.splitlines())
    return [row["found"] for row in rows if row.get("step") == "caveat"]


class Line:
    """A connection on loopback that the test can cut. While it is down, it accepts connections and
    closes them, as a load balancer without a broker does."""

    def __init__(self):
        self.proxy = PeerProxy()
        self.proxy.refuse()

    def address(self, port):
        """Returns the address at which the line leads to `port`."""
        return f"127.0.0.1:{self.proxy.between([port, port])[0]}"

    def far_side(self):
        """Returns a context in which a thread can reach the other broker without the line."""
        return contextlib.nullcontext()

    def up(self):
        self.proxy.allow()

    def down(self):
        self.proxy.refuse()
        for direction in self.proxy.to.values():
            direction.resume()

    def hold(self, *destinations):
        """Swallows the bytes for HERE or THERE until the line goes down."""
        for destination in destinations:
            self.proxy.to["a" if destination == HERE else "b"].stall()

    def start_cuts(self):
        """Does nothing: only the contract cuts this line."""

    def close(self):
        self.proxy.close()


class Contract:
    """Runs the contract between `pair`, which has no bridge yet, and `broker`, one of
    other_brokers.py. `settings` are further lines for the bridge."""

    def __init__(self, pair, broker, line, settings=(), timeout_s=TIMEOUT_S):
        self.pair, self.broker, self.line = pair, broker, line
        self.settings, self.timeout_s = settings, timeout_s
        self.phase, self.protocol, self.caveats = "start", None, []
        self.sent = {}  # The phase of each message, by (stream, payload).
        self.values = {}  # The payload that each retained topic must have at the other end.
        self.added = {}  # The latest new retained topic, by origin.
        self.deviations = {}  # By kind, topic and payload, so that each counts once.
        self.reported_after_s = []  # How long `problems` took to name each outage.
        self.losses_reported = 0  # Before this phase.
        self.address = Address(pair)
        self.ends = {HERE: End(HERE, self.address.port, "in/#", "both/#")}
        self.connect_there()

    def close(self):
        for end in self.ends.values():
            end.close()
        self.address.close()

    # --- the phases

    def run(self, directory):
        self.begin(directory)
        self.line.start_cuts()
        for phase in (self.no_fault, self.first_outage, self.responses_lost, self.dead_line,
                      self.cut_in_traffic, self.far_restart, self.failover, self.failover_in_outage,
                      self.last_reconnect):
            self.phase = phase.__name__.replace("_", " ")
            self.losses_reported = self.sightings("bridge_session_lost", "not_bridged")
            phase()
            self.check()
        assert show(self.pair.primary).get("protocol") == self.protocol, "the protocol has changed"

    def begin(self, directory):
        """Adds the bridge while both sites have retained values, and asks for the caveats."""
        self.retain(HERE, "kept", "0")
        self.retain(THERE, "kept", "0")
        self.change_values()
        user, password = self.broker.login
        (directory / "far.password").write_text(f"{password}\n")
        file = directory / "bridges.conf"
        file.write_text("\n".join([
            "[west]", f"address = mqtt://{self.line.address(self.broker.port)}",
            "client_id = plant7", f"user = {user}", f"password_file = {directory / 'far.password'}",
            *self.settings, *(f"topic = {line}" for line in LINES)]) + "\n")
        self.line.up()
        ctl_of(self.pair.primary).text("config", "apply", "--bridges", file)
        self.await_connected()
        self.protocol = show(self.pair.primary).get("protocol")
        self.caveats = caveats_of(self.pair.primary)
        self.check_values()

    def no_fault(self):
        self.burst()
        self.change_values(deleting=(HERE, THERE))

    def first_outage(self):
        with self.outage():
            self.burst()
            self.change_values()

    def responses_lost(self):
        """The other site gets messages, and the bridge gets neither responses nor messages."""
        self.line.hold(HERE)
        self.burst(until_seen=THERE)
        with self.outage():
            pass

    def dead_line(self):
        """The bridge writes into a line that it does not yet know to be dead."""
        self.line.hold(THERE)
        self.burst(until_seen=HERE)
        self.change_values()
        with self.outage():
            pass

    def cut_in_traffic(self):
        self.burst(until_seen=THERE)
        with self.outage():
            self.burst()

    def far_restart(self):
        """The line stays down until the subscriber there is back."""
        with self.outage():
            self.burst(origins=(HERE,) if self.broker.skips_after_restart else (HERE, THERE))
            self.settle()
            before = self.ends.pop(THERE)
            before.close()
            with self.line.far_side():
                self.broker.restart()
            self.connect_there()
            self.ends[THERE].seen = before.seen
            self.burst(origins=(HERE,))
            self.change_values()

    def failover(self):
        self.pair.await_sync()
        self.burst(until_seen=THERE)
        self.pair.kill()
        self.pair.launch()
        self.burst()
        self.change_values()

    def failover_in_outage(self):
        """The new primary must know the changes that the old one could not send."""
        with self.outage():
            self.burst()
            self.change_values()
            self.pair.await_sync()
            self.pair.kill()
            self.pair.launch()

    def last_reconnect(self):
        """Shows the messages that a site would repeat at the next connection."""
        with self.outage():
            pass

    # --- their steps

    def connect_there(self):
        with self.line.far_side():
            self.ends[THERE] = End(THERE, self.broker.port, "out/#", "both/#",
                                   login=self.broker.login)

    def wait(self, condition, what):
        return wait_until(condition, f"{what} in the phase '{self.phase}'", self.text,
                          self.timeout_s)

    def await_connected(self):
        self.wait(lambda: bridge_of(self.pair.primary)["state"] == "connected", "the bridge")

    def settle(self):
        for end in self.ends.values():
            end.settle()

    @contextlib.contextmanager
    def outage(self):
        """Takes the line down, and waits until `problems` names the outage. A short run waits for
        that only at the first outage."""
        before = self.last_seen_down()
        self.line.down()
        began = time.monotonic()
        self.wait(lambda: bridge_of(self.pair.primary)["state"] != "connected", "the cut")
        if scaled(not self.reported_after_s, True):
            self.wait(lambda: self.last_seen_down() > before, "'problems' to name it")
            self.reported_after_s.append(time.monotonic() - began)
        yield
        self.settle()
        self.line.up()

    def burst(self, count=BURST, origins=(HERE, THERE), until_seen=None):
        """Publishes on each stream and returns the messages. With `until_seen`, it waits until one
        of them has arrived at that end, so that the next fault finds the others under way."""
        messages = []
        for _ in range(count):
            for stream in (candidate for candidate in STREAMS if candidate.origin in origins):
                payload = b"%d" % len(self.sent)
                qos = min(stream.qos, self.broker.max_qos if stream.origin == THERE else 2)
                self.ends[stream.origin].publish(stream.topic, payload, qos)
                self.sent[stream, payload] = self.phase
                messages.append((stream, payload))
        # None may arrive: on a line that is held, the bridge may just be reconnecting.
        deadline = time.monotonic() + self.timeout_s / 10
        while until_seen and time.monotonic() < deadline and not any(
                self.arrivals(*message) for message in messages if message[0].origin != until_seen):
            time.sleep(0.002)
        return messages

    def retain(self, origin, name, payload):
        topic = f"state/{origin}/{name}"
        self.ends[origin].publish(topic, payload, 1, retain=True)
        self.values[topic] = payload.encode()

    def change_values(self, deleting=(HERE,)):
        """Changes one value and adds one at each site, and deletes one at the sites `deleting`. An
        `in` line of QoS 0 cannot see a deletion that is made while the bridge is away."""
        for origin in (HERE, THERE):
            if origin in deleting and origin in self.added:
                self.retain(origin, self.added[origin], "")
            self.added[origin] = self.phase.replace(" ", "_")
            self.retain(origin, self.added[origin], "new")
            self.retain(origin, "changed", self.phase)
        self.settle()

    # --- the checks

    def arrivals(self, stream, payload):
        return self.ends[OTHER[stream.origin]].seen[stream.topic, payload]

    def last_seen_down(self):
        """Returns when the primary last saw the problem `bridge_down`, or 0."""
        rows = self.wait(lambda: self.pair.primary.ask_rows("problems"), "'problems'")
        return max((row["last_at"] for row in rows if row.get("kind") == "bridge_down"), default=0)

    def sightings(self, *kinds):
        """Returns how often the primary has seen problems of these kinds."""
        rows = self.wait(lambda: self.pair.primary.ask_rows("problems"), "'problems'")
        return sum(row["count"] for row in rows if row.get("kind") in kinds)

    def announced(self, *kinds):
        """Returns the first of these kinds of caveat that `bridge test` has named, or ""."""
        return next((kind for kind in kinds for text in self.caveats if text.startswith(kind)), "")

    def note(self, kind, phase, topic, detail, excuse=""):
        self.deviations.setdefault((kind, topic, detail),
                                   Deviation(kind, phase, topic, detail, excuse))

    def failures(self):
        return [deviation for deviation in self.deviations.values() if not deviation.excuse]

    def becomes_true(self, condition, is_required=True):
        """Polls `condition`. The wait is shorter if the result cannot change the verdict."""
        timeout_s = self.timeout_s / 4 if self.failures() else self.timeout_s
        deadline = time.monotonic() + (timeout_s if is_required else scaled(1, 10))
        while not (result := condition()) and time.monotonic() < deadline:
            time.sleep(POLL_S)
        return result

    def check(self):
        self.settle()
        self.await_connected()
        self.check_messages()
        self.check_values()
        self.check_copies()

    def check_messages(self):
        def missing(messages):
            return [(stream, payload) for stream, payload in messages
                    if not self.arrivals(stream, payload)
                    and ("lost", stream.topic, payload.decode()) not in self.deviations]

        def is_reported():
            return self.sightings("bridge_session_lost", "not_bridged") > self.losses_reported

        # New messages must flow whatever was lost. The second round is behind all echoes.
        for _ in range(2):
            fence = self.burst(1)
            self.becomes_true(lambda fence=fence: not missing(fence))
            for stream, payload in missing(fence):
                self.note("lost", f"after {self.phase}", stream.topic, payload.decode())
        is_forgotten = self.phase == "far restart" and not self.broker.is_durable
        excuse = "it keeps sessions in memory" if is_forgotten else self.announced("Session")
        self.becomes_true(lambda: not (lost := missing(self.sent)) or (
            excuse and all(stream.origin == THERE for stream, _ in lost) and is_reported()))
        lost = missing(self.sent)
        for stream, payload in lost:
            self.note("lost", self.phase, stream.topic, payload.decode(),
                      excuse if stream.origin == THERE else "")
        if lost and not is_reported():
            self.note("unreported", self.phase, "problems", f"the loss in '{self.phase}'")

    def check_copies(self):
        for (stream, payload), phase in self.sent.items():
            is_both = stream.topic.startswith("both/")
            if stream.qos == 2 and self.arrivals(stream, payload) > 1:
                self.note("doubled", phase, stream.topic, payload.decode(),
                          self.announced("QoS", *(["Echo"] if is_both else [])))
            # After a fault, a client and its own broker may repeat a message of QoS 1.
            qos = min(stream.qos, self.broker.max_qos if stream.origin == THERE else 2)
            if ((qos == 2 or self.phase == "no fault")
                    and self.ends[stream.origin].seen[stream.topic, payload] > 1):
                self.note("echoed", phase, stream.topic, payload.decode(), self.announced("Echo"))

    def stored(self, site, topics):
        """Returns the retained payloads that a new subscriber at `site` gets. It names each topic,
        because RabbitMQ sends none for a wildcard."""
        port, login = ((self.pair.port, wire.LOGIN) if site == HERE
                       else (self.broker.port, self.broker.login))
        with self.line.far_side() if site == THERE else contextlib.nullcontext():
            client = Client(port, wire.V311, login=login)
        fence, found = unique("fence"), {}
        with client:
            client.connect()
            client.send(wire.subscribe([(name, 0) for name in (*topics, fence)], version=wire.V311))
            while (packet := client.receive()).topic != fence:
                if packet.type == wire.SUBACK:
                    time.sleep(POLL_S)  # In aedes the fence can overtake the retained messages.
                    client.publish(fence, "end")
                elif packet.retain:
                    found[packet.topic] = packet.payload
        return found

    def check_values(self):
        def wrong(origin):
            topics = [topic for topic in self.values if topic.startswith(f"state/{origin}/")]
            found = self.stored(OTHER[origin], topics)
            pairs = ((topic, f"wanted {self.values[topic].decode()!r}") for topic in topics
                     if found.get(topic, b"") != self.values[topic])
            return [pair for pair in pairs if ("retained", *pair) not in self.deviations]

        for origin in (HERE, THERE):
            excuse = self.announced("Retained messages go out" if origin == HERE else "Retained")
            if self.phase == "far restart" and origin == HERE:
                excuse = excuse or self.announced("Session: the other site never says")
            if not self.becomes_true(lambda origin=origin: not wrong(origin), not excuse):
                for topic, detail in wrong(origin):
                    self.note("retained", self.phase, topic, detail, excuse)

    # --- the results

    def summary(self):
        """Returns one line for the table in docs/reference/bridges.md."""
        def origin(topic):
            return THERE if THERE in topic or topic.startswith(("in/", "problems")) else HERE

        counts = collections.Counter(
            f"{deviation.kind} from {origin(deviation.topic)} "
            f"({deviation.excuse or 'NOT ANNOUNCED'})"
            for deviation in self.deviations.values())
        kinds = sorted({caveat.split()[0].rstrip(":") for caveat in self.caveats})
        return " | ".join([
            f"{self.broker.name} {self.broker.version}", self.protocol or "no protocol",
            f"{len(self.sent)} messages", f"caveats: {', '.join(kinds) or 'none'}",
            ", ".join(f"{count} {what}" for what, count in counts.items()) or "no deviation",
            f"outages reported within {max(self.reported_after_s, default=math.nan):.1f} s"])

    def details(self):
        groups = collections.defaultdict(list)
        for deviation in self.deviations.values():
            groups[deviation.phase, deviation.kind, deviation.topic, deviation.excuse or
                   "NOT ANNOUNCED"].append(deviation.detail)
        return "\n".join([*(f"  caveat: {caveat}" for caveat in self.caveats), *(
            f"  {phase}: {len(found)} {kind} on {topic} ({excuse}): {', '.join(found[:5])}"
            for (phase, kind, topic, excuse), found in groups.items())])

    def text(self):
        return f"{self.pair.text()}\n--- {self.broker.name}\n{self.broker.text()}"


def check_contract(pair, broker, line, directory, **options):
    """Runs the contract, prints the results, closes `broker` and `line`. Returns the caveats."""
    with contextlib.closing(broker), contextlib.closing(line):
        pair.await_sync()
        with contextlib.closing(Contract(pair, broker, line, **options)) as contract:
            try:
                contract.run(directory)
            finally:
                print(f"\ncontract: {contract.summary()}\n{contract.details()}", flush=True)
            assert not contract.failures(), f"{contract.details()}\n{contract.text()}"
            return contract.caveats
