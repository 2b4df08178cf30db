#!/bin/bash
# Mosquitto 2.0.11 and 2.0.20 deliver QoS 2 messages twice after a clean restart with persistence,
# if more than 20 were in flight to a client or over a bridge.
#
# An MQTT 5 subscriber with a Receive Maximum of 100 has received PUBREL for 30 messages when the
# broker restarts. The broker then resends PUBREL for the first 20, and PUBLISH for the other 10.
# The subscriber has already released those packet IDs, so it must treat the messages as new.
# With `max_inflight_messages 100`, the broker resends only PUBREL.
# Expected before the test: a PUBLISH is never resent after its PUBREL [MQTT-4.3.3-6].
set -euo pipefail
directory=$(mktemp -d)
trap 'rm -rf "$directory"' EXIT
cd "$directory"
package=mosquitto=2.0.11-1.2+deb12u2
mkdir -p archives/partial
apt-get install -q -y --no-install-recommends --download-only \
  -o Dir::Cache::archives="$directory/archives/" "$package" > /dev/null 2>&1
(cd archives && apt-get download -q "$package" > /dev/null 2>&1)
for archive in archives/*.deb; do dpkg -x "$archive" debian; done
libraries=$(find "$directory/debian" -name '*.so.*' -printf '%h\n' | sort -u | tr '\n' ':')
micromamba create -q -y -p "$directory/conda" --override-channels -c conda-forge \
  mosquitto=2.0.20 > /dev/null

cat > test.py <<'PYTHON'
import collections, contextlib, getpass, socket, subprocess, sys, tempfile, time

PORT, COUNT = 31893, 30
PUBLISH, PUBREC, PUBREL, SUBSCRIBE = 3, 5, 6, 8
store = tempfile.mkdtemp(dir=".")
with open("mosquitto.conf", "w") as conf:
    conf.write(f"listener {PORT} 127.0.0.1\nallow_anonymous true\nuser {getpass.getuser()}\n"
               f"persistence true\npersistence_location {store}/\n"
               f"max_inflight_messages {sys.argv[2]}\n")


@contextlib.contextmanager
def broker():
    with subprocess.Popen([sys.argv[1], "-c", "mosquitto.conf"], stderr=subprocess.DEVNULL) as process:
        try:
            yield
        finally:
            process.terminate()


class Client:
    def __init__(self, name):
        for _ in range(100):
            with contextlib.suppress(ConnectionRefusedError):
                self.socket = socket.create_connection(("127.0.0.1", PORT), timeout=10)
                break
            time.sleep(0.1)
        self.input = self.socket.makefile("rb")
        # The session expires after an hour, and the Receive Maximum is 100.
        self.send(0x10, b"\0\4MQTT\5\0\0\0" + b"\x08\x11\0\0\x0e\x10\x21\0\x64" + b"\0\1" + name)
        self.read()

    def send(self, first_byte, body):
        self.socket.sendall(bytes([first_byte, len(body)]) + body)

    def read(self):
        first_byte, length = self.input.read(2)
        return first_byte >> 4, self.input.read(length)


with broker():
    subscriber, publisher = Client(b"s"), Client(b"p")
    subscriber.send(SUBSCRIBE << 4 | 2, b"\0\1\0" + b"\0\1t\2")
    subscriber.read()
    for number in range(1, COUNT + 1):
        publisher.send(PUBLISH << 4 | 4, b"\0\1t" + bytes([0, number, 0]) + b"%d" % number)
        publisher.read()
        publisher.send(PUBREL << 4 | 2, bytes([0, number]))
        publisher.read()
        subscriber.send(PUBREC << 4, subscriber.read()[1][3:5])
        assert subscriber.read()[0] == PUBREL
with broker():
    subscriber = Client(b"s")
    resent = collections.Counter(subscriber.read()[0] for _ in range(COUNT))
print(f"{resent[PUBREL]} PUBREL, {resent[PUBLISH]} PUBLISH")
PYTHON
seen=$(for limit in 20 100; do  # The default is 20.
  echo -n "2.0.11, $limit: "
  LD_LIBRARY_PATH=$libraries timeout 60 python3 test.py debian/usr/sbin/mosquitto "$limit"
  echo -n "2.0.20, $limit: "
  timeout 60 python3 test.py conda/sbin/mosquitto "$limit"
done)
echo "$seen"
[ "$seen" = "2.0.11, 20: 20 PUBREL, 10 PUBLISH
2.0.20, 20: 20 PUBREL, 10 PUBLISH
2.0.11, 100: 30 PUBREL, 0 PUBLISH
2.0.20, 100: 30 PUBREL, 0 PUBLISH" ] || { echo "The behaviour has changed."; exit 1; }
