"""Bridges of Mosquitto in ten shapes: the same messages cross with Mosquitto as the edge and with
tandemq after the import, or the report of the import names the difference."""

import collections
import contextlib
import itertools
import subprocess

import pytest

from support.bridged import Address
from support.certificates import Authority
from support.client import Client
from support.ctl import Ctl
from support.mosquitto import Mosquitto
from support.paths import TOOLS
from support.ports import free_port
from support.wait import wait_until

# `differs`: the kinds of messages that cross differently. `outage`: the kinds that are published
# while the link is down. A shape has no state topic unless it sets `notifications`.
Shape = collections.namedtuple("Shape", "lines differs outage", defaults=((), ()))
OUT_AND_IN = ("topic a/# out 1", "topic b/# in 1")
V311 = "bridge_protocol_version mqttv311"
SHAPES = {
    "plain": Shape(OUT_AND_IN, ["property"], ["waiting"]),
    "comments": Shape(("topic a/# OUT 2 # up", "topic b/# In # QoS 0", 'topic c/x Both 1 "" # c',
                       "keepalive_interval 30 # seconds"), ["property"]),
    "prefixes": Shape(("topic # out 1 a/ plant/", "topic # in 2 hub/ b/", "topic c/# out 1",
                       'topic "" out 1 c/x single'), ["property", "parent"]),
    "tls": Shape((*OUT_AND_IN, "bridge_cafile {ca}", "bridge_tls_version tlsv1.2",
                  "remote_username plant7", "remote_password two words"), ["property"]),
    "both": Shape(("topic a/# both 2", "topic b/# both 0", V311)),
    "clean_session": Shape((*OUT_AND_IN, V311, "cleansession true"), ["waiting from edge"],
                           ["waiting"]),
    "mqtt5": Shape(("topic a/# both 2", "bridge_protocol_version mqttv50", "notifications true"),
                   ["qos2 from edge"], ["waiting"]),
    "cloud": Shape((*OUT_AND_IN, V311, "bridge_outgoing_retain false",
                    "bridge_max_packet_size 500")),
    "mqtt31": Shape((*OUT_AND_IN, "bridge_protocol_version mqttv31", "try_private false")),
    "state": Shape(("topic a/# out 0", "topic b/# in 0", V311, "notifications true",
                    "notification_topic link/up"), [], ["changed"]),
}
REPORTED = {"property": "message properties are forwarded too",
            "qos2 from edge": "QoS 2 goes out as QoS 1",
            "parent": "itself is not forwarded",
            "waiting from edge": "Mosquitto dropped them"}
BROKER = ("allow_anonymous true", "set_tcp_nodelay true")
EVERYTHING = ("#", "$SYS/broker/connection/#")
RETAIN_AS_PUBLISHED = 0x08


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
            one = self.subscriber.take()
            if one.topic.startswith("fence/"):
                self.fences[one.topic] = int(one.payload)
            elif not one.retain:  # Mosquitto repeats retained messages, so only the last counts.
                self.received[self.name, one.topic, one.payload.decode().strip(),
                              f"QoS {one.qos}", "content_type" in one.props] += 1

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
            while (one := client.take()).topic != "fence/retained":
                if one.retain:
                    retained[self.name, one.topic, one.payload.decode(), "retained"] += 1
        return self.received + retained


def hub_lines(directory, port, authority):
    """The bridge has a listener of its own, with TLS and a password if there is an authority."""
    lines = ["per_listener_settings true", *BROKER, f"listener {port} 127.0.0.1"]
    if not authority:
        return [*lines, "allow_anonymous true"]
    server, passwords = authority.issue("server"), directory / "passwords"
    subprocess.run([TOOLS / "mosquitto_passwd", "-b", "-c", passwords, "plant7", "two words"],
                   check=True)
    return [*lines, f"certfile {server.cert}", f"keyfile {server.key}",
            f"password_file {passwords}"]


@contextlib.contextmanager
def played(shape, directory, port, authority, start_edge):
    """Publishes each kind of message at a new hub and at the edge, whose bridge connects to `port`.
    Yields a function that returns the messages that both sites have received and retained."""
    with contextlib.ExitStack() as stack:
        directory.mkdir()
        bridge_listener = collections.namedtuple("Listener", "port")(free_port())
        broker = Mosquitto(directory, *hub_lines(directory, bridge_listener.port, authority))
        stack.callback(broker.kill)
        hub = Site("hub", broker.port, stack)
        hub.publish("earlier", level="/earlier", retain=True)
        link = Address(bridge_listener, port)
        stack.callback(lambda: link.close())  # An outage replaces the link.
        edge = Site("edge", start_edge(stack).port, stack)

        def flush():
            for one, other in ((edge, hub), (hub, edge)) * 2:  # The second round brings echoes.
                one.flush_to(other)

        def outcome():
            flush()
            return hub.outcome() + edge.outcome()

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


@pytest.mark.parametrize("name", SHAPES)
def test_the_same_messages_cross_or_the_report_names_the_difference(daemon, tmp_path, name):
    shape, port = SHAPES[name], free_port()
    authority = Authority(tmp_path / "authority") if name == "tls" else None
    remark = " # the hub" if name == "comments" else ""
    lines = [*BROKER, "connection site", f"address 127.0.0.1:{port}{remark}",
             "restart_timeout 1 1", "notifications false",
             *(line.format(ca=authority and authority.pem) for line in shape.lines),
             "topic fence/edge out 2", "topic fence/hub in 2"]

    def start_mosquitto(stack):
        edge = Mosquitto(tmp_path, *lines)
        stack.callback(edge.kill)
        return edge

    with played(shape, tmp_path / "before", port, authority, start_mosquitto) as outcome:
        before = outcome()
    for here, there in (("hub", "edge"), ("edge", "hub")):
        assert any(one[0] == here and one[2] == f"qos1 from {there}" for one in before), before

    done = Ctl(tmp_path / "no.sock").run("import", "mosquitto", "--no-db",
                                         f"--conf={tmp_path / 'mosquitto.conf'}",
                                         f"--out={tmp_path / 'moved.conf'}")
    report = done.stderr.decode()
    assert done.returncode == 0 and "LEFT OUT" not in report, report
    for kind in shape.differs:
        assert REPORTED[kind] in report, report

    with played(shape, tmp_path / "after", port, authority,
                lambda _: daemon(f"--bridge.file={tmp_path / 'moved.bridges'}")) as outcome:
        after = collections.Counter()

        def differs_as_reported():
            nonlocal after
            after = outcome()
            payloads = {one[2] for one in (before - after) + (after - before)}
            return set(shape.differs) == {
                next(filter(payload.startswith, shape.differs), payload) for payload in payloads}

        # Retained messages may still be on their way after a fence has crossed.
        wait_until(differs_as_reported, "the outcome of Mosquitto",
                   lambda: f"only before: {before - after}\nonly after: {after - before}\n{report}")
