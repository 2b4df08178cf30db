"""Runs the same clients at both ends of a bridge, first with Mosquitto as the edge and then with
tandemq after the import, and compares what they and the hub see."""

import collections
import contextlib
import itertools
import shutil
import subprocess

from support.bridged import Address
from support.certificates import Authority, openssl
from support.client import Client
from support.ctl import Ctl
from support.mosquitto import Mosquitto
from support.paths import TOOLS
from support.ports import free_port
from support.wait import wait_until
from support.wire import V5, Cursor, read_properties

# `differs`: the kinds of messages that cross differently. `outage`: the kinds that are published
# while the link is down. A shape has no state topic unless it sets `notifications`.
# `note`: a text that the report must have. `server`: arguments for the certificate of the hub.
Shape = collections.namedtuple("Shape", "lines differs outage address note server",
                               defaults=((), (), "address {hub}", "", {}))
OUT_AND_IN = ("topic a/# out 1", "topic b/# in 1")
V311 = "bridge_protocol_version mqttv311"
REPORTED = {"property": "message properties are forwarded too",
            "qos2 from edge": "QoS 2 goes out as QoS 1",
            "parent": "itself is not forwarded",
            "waiting from edge": "Mosquitto dropped them"}
BROKER = ("allow_anonymous true", "set_tcp_nodelay true")
EVERYTHING = ("#", "$SYS/broker/connection/#")
RETAIN_AS_PUBLISHED = 0x08
WILL_FLAG = 0x04
ALPN = "x-amzn-mqtt-ca"


class Site:
    """A publisher and a subscriber at one broker. A payload names its kind and its site."""

    def __init__(self, name, port, stack):
        self.name, self.port = name, port
        self.publisher = stack.enter_context(Client(port))
        self.subscriber = stack.enter_context(Client(port))
        self.publisher.connect()
        self.subscriber.connect()
        self.subscriber.subscribe(("#", 2 | RETAIN_AS_PUBLISHED))
        self.received, self.fences = collections.Counter(), collections.Counter()
        self.numbers = itertools.count(1)

    def publish(self, kind, qos=1, level="/x", padding=0, **options):
        for tree in "abc":
            self.publisher.publish(tree + level, f"{kind} from {self.name}" + " " * padding, qos,
                                   **options)

    def publish_each_kind(self):
        for qos in range(3):
            self.publish(f"qos{qos}", qos)
        self.publish("parent", level="")
        self.publish("large", padding=1000)
        self.publish("property", props={"content_type": "text/plain"})
        self.publish("retained", level=f"/{self.name}", retain=True)

    def publish_in_outage(self, kind):
        if kind == "changed":
            self.publish(kind, level=f"/{self.name}", retain=True)
        else:
            self.publish(kind)

    def read(self):
        while self.subscriber.early or self.subscriber.buffer or self.subscriber.has_input():
            message = self.subscriber.take()
            if message.topic.startswith("fence/"):
                self.fences[message.topic] = int(message.payload)
            elif not message.retain:
                # Mosquitto repeats retained messages, so only the last counts.
                self.received[self.name, message.topic, message.payload.decode().strip(),
                              f"QoS {message.qos}", "content_type" in message.props] += 1

    def flush_to(self, other):
        """Waits until a message has crossed that was published after all earlier ones."""
        topic, first = f"fence/{self.name}", next(self.numbers)

        def has_crossed():
            self.publisher.publish(topic, str(next(self.numbers)), 2)
            self.read()
            other.read()
            return other.fences[topic] > first

        wait_until(has_crossed, f"a message from the {self.name} to cross")

    def outcome(self):
        retained = collections.Counter()
        with Client(self.port) as client:
            client.connect()
            client.subscribe(*EVERYTHING)
            client.publish("fence/retained", "0")
            while (message := client.take()).topic != "fence/retained":
                if message.retain:
                    retained[self.name, message.topic, message.payload.decode(), "retained"] += 1
        return self.received + retained


def tls_of(shape, directory):
    """Returns the hub's settings for a bridge with TLS, and the files that the shape may name."""
    text = "\n".join(shape.lines)
    if "bridge_ca" not in text:
        return [], {}
    authority, passwords = Authority(directory / "authority"), directory / "passwords"
    server = authority.issue("server", **shape.server)
    subprocess.run([TOOLS / "mosquitto_passwd", "-b", "-c", passwords, "plant7", "two words"],
                   check=True)
    lines = [f"certfile {server.cert}", f"keyfile {server.key}", f"password_file {passwords}"]
    files = {"ca": authority.pem, "capath": directory / "trusted"}
    if "{capath}" in text:
        files["capath"].mkdir()
        shutil.copy(authority.pem, files["capath"] / "ca.crt")
        openssl("rehash", files["capath"])
    if "{own." in text:
        files["own"] = authority.issue("plant7")
        lines += [f"cafile {authority.pem}", "require_certificate true"]
    return lines, files


def greeting_of(shape, sent):
    """Returns the fields of the CONNECT at the start of `sent`, or of TLS whether it has ALPN."""
    cursor = Cursor(sent)
    if cursor.take(1) != b"\x10":
        return {"alpn": ALPN.encode() in sent}
    cursor = Cursor(cursor.take(cursor.varint()))
    cursor.binary()
    level, flags = cursor.take(2)
    fields = {"keep alive": cursor.take(2)}
    if any(line.startswith("bridge_protocol_version") for line in shape.lines):
        fields["level"] = level
    if level == V5:
        read_properties(cursor)
    fields["client id"] = cursor.binary()
    if flags & WILL_FLAG:
        if level == V5:
            read_properties(cursor)
        fields["will"] = cursor.binary(), cursor.binary()
    return {**fields, "login": cursor.rest()}


@contextlib.contextmanager
def played(shape, directory, port, tls, start_edge):
    """Publishes each kind of message at a new hub and at the edge, whose bridge connects to `port`.
    Yields a function that returns the messages that both sites have received and retained."""
    with contextlib.ExitStack() as stack:
        directory.mkdir()
        bridge_listener = collections.namedtuple("Listener", "port")(free_port())
        broker = Mosquitto(directory, "per_listener_settings true", *BROKER,
                           f"listener {bridge_listener.port} 127.0.0.1",
                           *(tls or ["allow_anonymous true"]))
        stack.callback(broker.kill)
        hub = Site("hub", broker.port, stack)
        hub.publish("earlier", level="/earlier", retain=True)
        link = Address(bridge_listener, port)
        stack.callback(lambda: link.close())  # An outage replaces the link.
        edge = Site("edge", start_edge(stack).port, stack)

        def flush():
            for source, target in ((edge, hub), (hub, edge)) * 2:  # The second round brings echoes.
                source.flush_to(target)

        def outcome():
            flush()
            greeting = greeting_of(shape, link.connects()[-1])
            return hub.outcome() + edge.outcome() + collections.Counter(
                ("hub", "greeting", *field) for field in greeting.items())

        flush()
        hub.publish_each_kind()
        edge.publish_each_kind()
        if shape.outage:
            flush()
            link.close()
            for site, kind in itertools.product((hub, edge), shape.outage):
                site.publish_in_outage(kind)
            link = Address(bridge_listener, port)
        yield outcome


def compare_with_mosquitto(daemon, tmp_path, shape):
    """Checks that the same messages cross, or that the report names the difference."""
    port = free_port()
    tls, files = tls_of(shape, tmp_path)
    lines = [*BROKER, "connection site", shape.address.format(hub=f"127.0.0.1:{port}"),
             "restart_timeout 1 1", "notifications false",
             *(line.format(**files) for line in shape.lines),
             "topic fence/edge out 2", "topic fence/hub in 2"]

    def start_mosquitto(stack):
        edge = Mosquitto(tmp_path, *lines)
        stack.callback(edge.kill)
        return edge

    with played(shape, tmp_path / "before", port, tls, start_mosquitto) as outcome:
        before = outcome()
    for here, there in (("hub", "edge"), ("edge", "hub")):
        assert any(delivery[0] == here and delivery[2] == f"qos1 from {there}"
                   for delivery in before), before

    done = Ctl(tmp_path / "no.sock").run("import", "mosquitto", "--no-db",
                                         f"--conf={tmp_path / 'mosquitto.conf'}",
                                         f"--out={tmp_path / 'moved.conf'}")
    report = done.stderr.decode()
    assert done.returncode == 0 and shape.note in report, report
    if "bridge_insecure true" in lines:  # Follow the advice of the report.
        file = tmp_path / "moved.bridges"
        file.write_text(file.read_text().replace("?ca=", "?server_name=server&ca="))
    else:
        assert "LEFT OUT" not in report, report
    for kind in shape.differs:
        assert REPORTED[kind] in report, report

    with played(shape, tmp_path / "after", port, tls,
                lambda _: daemon(f"--bridge.file={tmp_path / 'moved.bridges'}")) as outcome:
        after = collections.Counter()

        def differs_as_reported():
            nonlocal after
            after = outcome()
            payloads = {delivery[2] for delivery in (before - after) + (after - before)}
            return set(shape.differs) == {
                next(filter(payload.startswith, shape.differs), payload) for payload in payloads}

        # Retained messages may still be on their way after a fence has crossed.
        wait_until(differs_as_reported, "the outcome of Mosquitto",
                   lambda: f"only before: {before - after}\nonly after: {after - before}\n{report}")
