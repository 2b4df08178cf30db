"""The content of each tests/data/release-*: how it is created, and how it is checked.

Old samples are never rewritten, so check_messages() must keep accepting them. No session, message
or account in a sample expires.
"""

import contextlib

from support import wire
from support.admin_http import ADMIN_HTTP
from support.client import Client
from support.daemon import Daemon
from support.sessions import await_away
from support.tokens import Key, key_set, token_options

LOGIN = ("line4", "sample password")
ACCOUNT = {"user": "olga", "password": "sample account password"}
RULES = "user line4\ntopic readwrite plant/#\ntopic deny plant/secret/#\n"
FOREVER = 0xFFFF_FFFF  # Seconds.
PERSISTENT = {"clean": False, "props": {"session_expiry": FOREVER}}
PROPERTIES = {"content_type": "text/plain", "response_topic": "plant/reply",
              "correlation_data": b"\x00\xff", "user_property": [("unit", "bar")]}
BINARY = bytes(range(256))
OPEN_ID = 77  # The packet identifier of a QoS 2 PUBLISH that awaits its PUBREL.
NOT_AUTHORIZED = 0x87
# One half is in the tables and in the backup, the other only in the WAL and its archive.
HALVES = ("early", "late")
PREVIEW = "release-b985cefe"  # This sample lacks the content of leave_additions().
IMPORTED_LOGIN = ("imported", "right")
IMPORTED_HASH = "$2b$04$abcdefghijklmnopqrstuuFmEfrkTQnczNzw475xE2VhDrK1uwJiC"


def bridge_text(port):
    return f"[west]\naddress = mqtt://127.0.0.1:{port}\ntopic = plant/+/bridged out 1\n"


class SampleBroker(Daemon):
    """A broker that is started by the caller, after its directory has been filled."""

    def __init__(self):
        # During a grace period, the return of a client would cancel its will.
        super().__init__(["--auth.anonymous=false", "--mqtt.will_grace_s=0", ADMIN_HTTP])
        self.options.append(f"--audit.destination={self.directory / 'audit.log'}")
        self.key = Key(self.directory, "HS256")

    def begin(self):
        """Does not start the process."""

    def accept_tokens(self):
        keys = key_set(self.directory / "keys.json", self.key)
        self.options += [option for option in token_options(keys) if option not in self.options]

    def start_with(self, *options):
        self.options += options
        self.start()


@contextlib.contextmanager
def visit(broker, client_id, login=LOGIN, **options):
    with Client(broker.port, login=login) as client:
        client.session_present = client.connect(client_id, **options).session_present
        yield client


def leave_messages(broker, half):
    """Leaves queued, in-flight, retained and bridged messages, QoS 2 state and a delayed will."""
    top = f"plant/{half}"
    with visit(broker, f"{half}-away", **PERSISTENT) as away:
        away.subscribe((f"{top}/queue/#", 2), props={"subscription_id": 5})
        away.disconnect()
    with visit(broker, f"{half}-member", **PERSISTENT) as member:
        member.subscribe((f"$share/workers/{top}/jobs", 1))
        member.disconnect()
    with (visit(broker, f"{half}-busy", **PERSISTENT) as busy,
          visit(broker, f"{half}-sender", **PERSISTENT) as sender):
        busy.subscribe((f"{top}/flight", 2))
        sender.publish(f"{top}/flight", "released", 2)
        busy.send(wire.ack(wire.PUBREC, busy.expect(wire.PUBLISH).packet_id))
        busy.expect(wire.PUBREL)
        sender.publish(f"{top}/flight", "unacknowledged", 1)
        busy.expect(wire.PUBLISH)
        sender.publish(f"{top}/queue/text", "first", 1, props=PROPERTIES)
        sender.publish(f"{top}/queue/binary", BINARY, 2)
        sender.publish(f"{top}/jobs", "job", 1)
        sender.publish(f"{top}/bridged", half, 1)
        sender.publish(f"{top}/state", "running", 1, retain=True, props=PROPERTIES)
        sender.send(wire.publish(f"{top}/queue/open", "once", 2, OPEN_ID))
        sender.expect(wire.PUBREC, packet_id=OPEN_ID)
    will = wire.Will(f"{top}/will", b"gone", 1, props={"will_delay": FOREVER})
    with visit(broker, f"{half}-mortal", will=will, **PERSISTENT) as mortal:
        mortal.drop()
    for name in ("busy", "sender", "mortal"):
        await_away(broker, f"{half}-{name}")


def check_messages(broker, half):
    """Checks that the broker delivers everything that leave_messages() has left for clients."""
    top = f"plant/{half}"
    with visit(broker, f"{half}-sender", **PERSISTENT) as sender:
        assert sender.session_present
        sender.send(wire.publish(f"{top}/queue/open", "once", 2, OPEN_ID, dup=True))
        sender.expect(wire.PUBREC, packet_id=OPEN_ID)
        sender.send(wire.ack(wire.PUBREL, OPEN_ID))
        sender.expect(wire.PUBCOMP, packet_id=OPEN_ID, reason=0)
        sender.publish(f"{top}/queue/new", "last", 1)
        assert sender.publish("plant/secret/recipe", "x", 1).reason == NOT_AUTHORIZED
    with visit(broker, f"{half}-away", **PERSISTENT) as away:
        away.take("first", topic=f"{top}/queue/text", qos=1,
                  props={**PROPERTIES, "subscription_id": [5]})
        away.take(BINARY, qos=2)
        away.take("once", qos=2)
        away.take("last")  # The repeated PUBLISH would have come before it.
    with visit(broker, f"{half}-busy", **PERSISTENT) as busy:
        busy.expect(wire.PUBREL)
        busy.take("unacknowledged", dup=True)
    with visit(broker, f"{half}-member", **PERSISTENT) as member:
        member.take("job")
    with visit(broker, f"{half}-watcher") as watcher:
        watcher.subscribe((f"{top}/state", 1), (f"{top}/will", 1))
        watcher.take("running", retain=True, props=PROPERTIES)
        with visit(broker, f"{half}-mortal"):  # A clean start ends the session, so its will is due.
            watcher.take("gone", topic=f"{top}/will")


def token_login(broker, topics):
    """Returns the login of a user whom only the token allows to read `topics`."""
    return "ann", broker.key.token(acl={"sub": [topics]})


def leave_additions(broker, half):
    """Leaves the data that version 1.0 has added: a $queue subscription, a session with the topic
    rules of its token, and a published will, which is marked as one."""
    top = f"plant/{half}"
    with visit(broker, f"{half}-worker", **PERSISTENT) as worker:
        worker.subscribe((f"$queue/{top}/tasks", 1))
        worker.disconnect()
    with visit(broker, f"{half}-bearer", token_login(broker, f"{top}/orders"),
               **PERSISTENT) as bearer:
        bearer.subscribe((f"{top}/orders", 1))
        bearer.disconnect()
    with visit(broker, f"{half}-observer") as observer:
        observer.subscribe((f"{top}/tasks", 1))
        with visit(broker, f"{half}-lost", will=wire.Will(f"{top}/tasks", b"search", 1)) as lost:
            lost.drop()
        observer.take("search")


def check_additions(broker, half):
    """Checks the data of leave_additions(), and the user with a bcrypt hash."""
    top = f"plant/{half}"
    with visit(broker, f"{half}-worker", **PERSISTENT) as worker:
        worker.take("search", topic=f"{top}/tasks")
    with visit(broker, f"{half}-office") as office:  # Only the stored rules allow the delivery.
        office.publish(f"{top}/orders", "order", 1)
    with visit(broker, f"{half}-bearer", token_login(broker, f"{top}/orders"),
               **PERSISTENT) as bearer:
        bearer.take("order")
    with visit(broker, f"{half}-imported", IMPORTED_LOGIN) as imported:
        imported.ping()
