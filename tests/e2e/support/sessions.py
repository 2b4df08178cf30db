"""Persistent sessions, for every version of MQTT."""

import time

from support.client import Client
from support.wait import wait_until
from support.wire import V31, V5


def keep(version, seconds=100):
    return {"clean": False, **({"props": {"session_expiry": seconds}} if version == V5 else {})}


def resume(broker, version, name, present=True):
    client = Client(broker.port, version)
    assert client.connect(name, **keep(version)).session_present == (present and version != V31)
    return client


def leave_subscribed(broker, version, name, topic, qos=2):
    """A session that is away, with a subscription."""
    with resume(broker, version, name, present=False) as client:
        client.subscribe((topic, qos))
        client.disconnect()


def await_away(broker, name):
    """Waits until the broker has seen the end of the session's connection. With network threads, a
    later packet of another client can overtake that end."""
    wait_until(lambda: not broker.ask("clients show", client=name)["connected"],
               f"{name} to be away")


def expect_time_left(message, expiry_s, since, waited_s=0):
    """Checks the Message Expiry Interval of a message that was published with `expiry_s` after the
    monotonic time `since`, and has been in the broker for at least `waited_s`."""
    passed_s = time.monotonic() - since
    assert expiry_s - passed_s - 1 <= message.props["message_expiry"] <= expiry_s - waited_s


def settle(broker):
    """Waits until all that the broker has received is committed, by publishing a later message.
    This is needed because a subscriber's acknowledgement does not wait for its commit."""
    with broker.connected() as client:
        client.publish("settled", b"x", 1, retain=True)
