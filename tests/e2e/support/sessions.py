"""Persistent sessions, for every version of MQTT."""

from support.client import Client
from support.wire import V31, V5


def keep(version, seconds=100):
    return {"clean": False, **({"props": {"session_expiry": seconds}} if version == V5 else {})}


def resume(broker, version, name, present=True):
    client = Client(broker.port, version)
    assert client.connect(name, **keep(version)).session_present == (present and version != V31)
    return client


def leave_subscribed(one, version, name, topic, qos=2):
    """A session that is away, with a subscription."""
    with resume(one, version, name, present=False) as client:
        client.subscribe((topic, qos))
        client.disconnect()


def settle(one):
    """What the broker took before is committed when this is acknowledged: it is later in the log,
    and an acknowledgement by a subscriber does not wait for its own commit."""
    with one.connected() as client:
        client.publish("settled", b"x", 1, retain=True)
