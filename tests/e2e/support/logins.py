"""Password files, and the client's side of SCRAM."""

import base64
import hashlib
import hmac
import signal
import subprocess

from support import wire
from support.client import unique
from support.wait import wait_until
from support.wire import V5

SCRAM = "SCRAM-SHA-256"
ITERATIONS = 4096
BAD_PASSWORD = {V5: 0x86}  # The older versions: return code 4.
NOT_AUTHORIZED = {V5: 0x87}  # The older versions: return code 5.
WRONG = 0x86


def digest(key, message):
    return hmac.new(key, message, hashlib.sha256).digest()


def text64(data):
    return base64.b64encode(data).decode()


def scram_line(user, password, salt=b"0123456789abcdef"):
    """An entry of our own format, computed here from RFC 5802 and not by what is tested."""
    salted = hashlib.pbkdf2_hmac("sha256", password.encode(), salt, ITERATIONS)
    stored = hashlib.sha256(digest(salted, b"Client Key")).digest()
    parts = [text64(part) for part in (salt, stored, digest(salted, b"Server Key"))]
    return f"{user}:$scram-sha-256${ITERATIONS}${'$'.join(parts)}\n"


def mosquitto_lines(directory, users):
    """The lines that Debian's mosquitto_passwd writes for (user, password, hash)."""
    path = directory / "mosquitto.passwd"
    path.touch(mode=0o600)
    for user, password, kind in users:
        subprocess.run(["mosquitto_passwd", "-H", kind, "-b", path, user, password], check=True,
                       capture_output=True)
    return path.read_text()


def written(path, text):
    path.write_text(text)
    return path


def reload(broker):
    """Sends SIGHUP, and waits until the reload has finished."""
    words = "users and rights were read again"
    said = broker.text().count(words)
    broker.process.send_signal(signal.SIGHUP)
    wait_until(lambda: broker.text().count(words) > said, "the end of the reload", broker.text)


class Scram:
    """The client's side of RFC 5802."""

    def __init__(self, user, password):
        self.password = password
        self.nonce = text64(hashlib.sha256(unique("nonce").encode()).digest())
        self.bare = f"n={user},r={self.nonce}"
        self.first = "n,," + self.bare

    def final(self, challenge):
        fields = dict(field.split("=", 1) for field in challenge.decode().split(","))
        assert fields["r"].startswith(self.nonce) and len(fields["r"]) >= len(self.nonce) + 18
        assert int(fields["i"]) >= 4096, "RFC 7677 section 4"
        salted = hashlib.pbkdf2_hmac("sha256", self.password.encode(),
                                     base64.b64decode(fields["s"]), int(fields["i"]))
        without_proof = f"c=biws,r={fields['r']}"
        message = f"{self.bare},{challenge.decode()},{without_proof}".encode()
        key = digest(salted, b"Client Key")
        signature = digest(hashlib.sha256(key).digest(), message)
        self.wanted = f"v={text64(digest(digest(salted, b'Server Key'), message))}".encode()
        return f"{without_proof},p={text64(bytes(a ^ b for a, b in zip(key, signature)))}"


def auth(reason, data, method=SCRAM):
    return wire.auth(reason, {"auth_method": method, "auth_data": data})


def begin(client, scram, method=SCRAM, client_id=None, **options):
    props = {"auth_method": method, "auth_data": scram.first}
    client.send(wire.connect(client_id or unique("scram"), props=props, **options))


def challenge_of(client):
    packet = client.expect(wire.AUTH, reason=0x18)
    assert packet.props["auth_method"] == SCRAM
    return packet.props["auth_data"]


def lets_in(broker, user, password):
    with broker.client() as client:
        client.send(wire.connect(unique("passwd"), user=user, password=password))
        reason = client.receive().reason
    assert reason in (0, WRONG), hex(reason)
    return reason == 0


def as_user(broker, user, version=V5, **options):
    return broker.connected(version, user=user, password=f"{user}-password", **options)
