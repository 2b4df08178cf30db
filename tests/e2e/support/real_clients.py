"""Other makers' clients: mosquitto_pub, mosquitto_sub and Paho."""

import queue
import subprocess

import paho.mqtt.client as paho
import pytest
from paho.mqtt.packettypes import PacketTypes
from paho.mqtt.properties import Properties
from paho.mqtt.subscribeoptions import SubscribeOptions

from support.client import TIMEOUT_S, unique
from support.wire import LOGIN, V31, V311, V5

TOOL_VERSIONS = {V31: "mqttv31", V311: "mqttv311", V5: "mqttv5"}
PAHO_VERSIONS = {V31: paho.MQTTv31, V311: paho.MQTTv311, V5: paho.MQTTv5}
QOS = pytest.mark.parametrize("qos", [0, 1, 2], ids=["QoS0", "QoS1", "QoS2"])


def login_of(broker):
    """Returns the login for `broker`, or None. An object with only a port gets the profile's."""
    return getattr(broker, "login", LOGIN)


def tool(name, broker, version, *words):
    """Returns the command line of a Mosquitto client. It logs in unless `words` name a user."""
    login = None if "-u" in words else login_of(broker)
    return [name, "-h", "127.0.0.1", "-p", str(broker.port), "-V", TOOL_VERSIONS[version],
            *(("-u", login[0], "-P", login[1]) if login else ()), *map(str, words)]


def pub(broker, version, *words, **options):
    subprocess.run(tool("mosquitto_pub", broker, version, *words), check=True, timeout=TIMEOUT_S,
                   **options)


class Sub:
    """A running mosquitto_sub. It exits on -C, or fails on -W."""

    def __init__(self, broker, version, *words):
        command = tool("mosquitto_sub", broker, version, "-d", "-W", 60, *words)
        self.process = subprocess.Popen(["stdbuf", "-oL", *command], stdout=subprocess.PIPE,
                                        stderr=subprocess.STDOUT, text=True)
        self.said = []
        for line in self.process.stdout:  # Ends with the process, or with the SUBACK.
            if line.startswith("Subscribed"):
                break
            self.said.append(line)
        else:
            raise AssertionError("mosquitto_sub ended: " + "".join(self.said))

    def lines(self):
        with self.process.stdout:
            out = self.process.stdout.read()
        assert self.process.wait(TIMEOUT_S) == 0, out[-2000:]
        return [line for line in out.splitlines() if not line.startswith(("Client ", "Subscribed"))]


def properties(kind, **values):
    made = Properties(kind)
    for name, value in values.items():
        setattr(made, name, value)
    return made


class Paho:
    """A paho client on its own thread; messages and answers arrive in queues."""

    def __init__(self, broker, version, client_id=None, keep_s=0, connect_props=None, will=None):
        self.version = version
        self.messages, self.subacks, self.ready = queue.Queue(), queue.Queue(), queue.Queue()
        name = client_id or unique("paho")
        five = {} if version == V5 else {"clean_session": not keep_s}
        self.client = paho.Client(client_id=name, protocol=PAHO_VERSIONS[version], **five)
        self.client.on_message = lambda client, user, message: self.messages.put(message)
        self.client.on_subscribe = lambda *arguments: self.subacks.put(arguments)
        self.client.on_connect = lambda client, user, flags, code, *rest: self.ready.put((flags,
                                                                                          code))
        if login := login_of(broker):
            self.client.username_pw_set(*login)
        if will:
            self.client.will_set(*will)
        options = {}
        if version == V5:
            made = properties(PacketTypes.CONNECT, SessionExpiryInterval=keep_s,
                              **(connect_props or {}))
            options = {"clean_start": not keep_s, "properties": made}
        self.client.connect("127.0.0.1", broker.port, keepalive=60, **options)
        self.client.loop_start()
        flags, code = self.ready.get(timeout=TIMEOUT_S)
        assert code == 0, f"refused: {code}"
        self.session_present = flags["session present"]

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.client.disconnect()
        self.client.loop_stop()
        self.client = None  # Closes its sockets at once: paho's select() takes none above 1023.

    def subscribe(self, topic, qos=0, **options):
        if options:
            self.client.subscribe(topic, options=SubscribeOptions(qos=qos, **options))
        else:
            self.client.subscribe(topic, qos)
        self.subacks.get(timeout=TIMEOUT_S)

    def publish(self, topic, payload, qos=0, **options):
        info = self.client.publish(topic, payload, qos, **options)
        info.wait_for_publish(TIMEOUT_S)
        assert info.is_published(), f"no acknowledgement for {topic}"

    def take(self):
        return self.messages.get(timeout=TIMEOUT_S)

    def kill(self):
        """Loses the connection without DISCONNECT."""
        self.client.loop_stop()
        self.client.socket().close()
