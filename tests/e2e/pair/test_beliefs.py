"""After an outage, a monitoring application must show each living device as online and each dead
one as offline. Devices publish "online" when they connect, and have the will "offline"."""

import itertools

import pytest

from support import wire
from support.client import unique
from support.outages import CRASH, KILL, RESTART, SWITCHOVER, Plant, Station
from support.scale import scaled
from support.wait import TIMEOUT_S

DEVICES = 200
ONLINE, OFFLINE = b"online", b"offline"
IDENTITIES = ("fixed", "persistent", "random", "empty")
FATES = (LIVES, RETURNS_LATE, DIES_EARLY, DIES_JUST_BEFORE, DIES_DURING, DIES_IN_GRACE,
         DIES_AFTER) = ("lives", "returns-late", "dies-early", "dies-just-before", "dies-during",
                        "dies-in-grace", "dies-after")
PERSISTENT = {"clean": False, "props": {"session_expiry": 3600}}


class Device(Station):
    def __init__(self, number, fate, identity, retains, version):
        super().__init__(f"{fate}/{identity}/{'retained' if retains else 'plain'}/v{version}/"
                         f"{number}", version)
        self.fate, self.identity, self.retains = fate, identity, retains
        self.topic = f"status/{self.name}"
        self.is_announced = False  # The broker has acknowledged "online" on this connection.

    def connect_packet(self):
        client_id = {"random": unique("random"), "empty": ""}.get(self.identity, self.name)
        return wire.connect(client_id, self.version,
                            will=wire.Will(self.topic, OFFLINE, 1, self.retains),
                            **(PERSISTENT if self.identity == "persistent" else {}))

    def on_connect(self, connack):
        self.publish(self.topic, ONLINE, 1, self.retains)

    def on_puback(self):
        self.is_announced = True

    def on_close(self):
        self.is_announced = False


class Monitor(Station):
    """Has a persistent session and subscribes only once, so later retained messages cannot correct
    its beliefs."""

    def __init__(self, name):
        super().__init__(name, wire.V5)
        self.beliefs = {}
        self.is_subscribed = False
        self.fence = None

    def connect_packet(self):
        return wire.connect(self.name, self.version, **PERSISTENT)

    def on_connect(self, connack):
        assert connack.session_present == self.is_subscribed
        if not self.is_subscribed:
            self.subscribe("status/#", f"fence/{self.name}")

    def on_suback(self):
        self.is_subscribed = True

    def on_message(self, message):
        if message.topic.startswith("fence/"):
            self.fence = message.payload.decode()
        else:
            self.beliefs[message.topic] = message.payload

    def catch_up(self):
        """Receives all messages that the broker has queued so far."""
        self.plant.until(lambda: self.is_connected and self.is_subscribed, f"{self.name} to return")
        fence = unique("fence")
        self.publish(f"fence/{self.name}", fence, 1)
        self.plant.until(lambda: self.fence == fence, f"{self.name} to catch up")

    def errors(self, devices):
        """Returns the wrong beliefs about `devices`."""
        return {device.name: self.beliefs.get(device.topic) for device in devices
                if self.beliefs.get(device.topic) != (ONLINE if device.is_running else OFFLINE)}


@pytest.mark.scaled
@pytest.mark.parametrize("kind, outages", [(KILL, 1), (SWITCHOVER, 1), (RESTART, 1), (CRASH, 1),
                                           (SWITCHOVER, 2)])
def test_no_living_device_ends_as_offline_and_no_dead_one_as_online(pair, daemon, kind, outages):
    """On a busy machine any device may miss the grace period. The end must be the same."""
    grace_s = scaled(2, 35)
    variants = itertools.cycle(itertools.product(FATES, IDENTITIES, (True, False),
                                                 (wire.V311, wire.V5)))
    devices = [Device(number, *next(variants)) for number in range(DEVICES)]

    def having(*fates):
        return [device for device in devices if device.fate in fates]

    def kill(fate):
        for member in having(fate):
            member.die()

    def await_announcements():
        plant.until(lambda: all(device.is_announced for device in devices if device.is_running),
                    "all running devices to be online", timeout_s=2 * TIMEOUT_S)

    def await_wills():
        plant.await_wills(sum(device.is_running for device in devices), grace_s)

    with Plant(kind, pair, daemon, f"--mqtt.will_grace_s={grace_s}") as plant:
        live = plant.add(Monitor("live"))
        live.catch_up()
        for member in devices:
            plant.add(member)
        await_announcements()
        kill(DIES_EARLY)
        await_wills()
        live.catch_up()
        assert not live.errors(devices)

        for _ in range(outages):
            plant.await_sync()
            kill(DIES_JUST_BEFORE)
            plant.outage(having(DIES_DURING, RETURNS_LATE))
            await_announcements()
        kill(DIES_IN_GRACE)
        await_wills()
        live.catch_up()
        assert not live.errors(having(RETURNS_LATE))
        for member in having(RETURNS_LATE):
            member.is_running = True
        kill(DIES_AFTER)
        await_announcements()
        await_wills()

        live.catch_up()
        assert not live.errors(devices)
        newcomer = plant.add(Monitor("newcomer"))
        retaining = [device for device in devices if device.retains]
        plant.until(lambda: len(newcomer.beliefs) >= len(retaining), "the retained messages")
        newcomer.catch_up()
        assert not newcomer.errors(retaining)
        assert len(newcomer.beliefs) == len(retaining)
