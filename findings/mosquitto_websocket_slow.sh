#!/bin/bash
# Mosquitto 2.0.11 (Debian 12) sends a large message to a WebSocket client at about 40 KB a second, even on loopback.
#
# An otherwise idle broker needs about 5 s for 200,000 bytes. The same message reaches a TCP client in milliseconds.
# The client here only reads from its socket, so the delay is the broker's. A bridge that fetches large messages from
# such a Mosquitto should use mqtt:// or mqtts://.
# Expected before the test: WebSocket is about as fast as TCP.
set -euo pipefail
folder=$(mktemp -d)
broker=
stop() {
  [ -z "$broker" ] || { kill "$broker"; wait "$broker" 2> /dev/null || true; }
  rm -rf "$folder"
}
trap stop EXIT
cd "$folder"
chmod 755 .
mosquitto=2.0.11-1.2+deb12u2
packages=("mosquitto=$mosquitto" "mosquitto-clients=$mosquitto")
mkdir -p archives/partial
# Their libraries, as far as they are missing here, and the packages themselves.
apt-get install -q -y --no-install-recommends --download-only -o Dir::Cache::archives="$folder/archives/" \
  "${packages[@]}" > /dev/null 2>&1
(cd archives && apt-get download -q "${packages[@]}" > /dev/null 2>&1)
for package in archives/*.deb; do dpkg -x "$package" root; done
LD_LIBRARY_PATH=$(find "$folder/root" -name '*.so.*' -printf '%h\n' | sort -u | tr '\n' ':')
export LD_LIBRARY_PATH

printf '%s\n' 'listener 31871 127.0.0.1' 'allow_anonymous true' 'listener 31872 127.0.0.1' 'protocol websockets' \
  'socket_domain ipv4' > mosquitto.conf
root/usr/sbin/mosquitto -c mosquitto.conf > log 2>&1 &
broker=$!
for ((i = 0; i < 100; ++i)); do root/usr/bin/mosquitto_pub -p 31871 -t ready -n 2> /dev/null && break; sleep 0.1; done
head -c 200000 /dev/zero | root/usr/bin/mosquitto_pub -p 31871 -t large -r -q 1 -s

python3 - <<'END'
import os, socket, sys, time

def seconds_to_fetch(port, websocket):
    link = socket.create_connection(("127.0.0.1", port), 60)

    def send(packet):
        if websocket:
            mask = os.urandom(4)
            packet = bytes([0x82, 0x80 | len(packet), *mask, *(b ^ mask[i % 4] for i, b in enumerate(packet))])
        link.sendall(packet)

    if websocket:
        link.sendall(b"GET /mqtt HTTP/1.1\r\nHost: localhost\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
                     b"Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Version: 13\r\n"
                     b"Sec-WebSocket-Protocol: mqtt\r\n\r\n")
        assert link.recv(4096).startswith(b"HTTP/1.1 101")
    send(b"\x10\x0c\0\4MQTT\4\2\0\x3c\0\0")  # CONNECT
    link.recv(4096)
    began, received = time.monotonic(), 0
    send(b"\x82\x0a\0\1\0\5large\0")  # SUBSCRIBE
    while received < 200_000:
        part = link.recv(65536)
        assert part
        received += len(part)
    return time.monotonic() - began

tcp, websocket = seconds_to_fetch(31871, False), seconds_to_fetch(31872, True)
print(f"200,000 bytes: TCP {tcp:.3f} s, WebSocket {websocket:.3f} s")
if websocket < max(2, 5 * tcp):
    sys.exit("The behaviour has changed.")
END
