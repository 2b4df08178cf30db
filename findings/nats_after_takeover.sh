#!/bin/bash
# NATS 2.9.10 (Debian), as an MQTT broker, allows no second takeover of a client id right after the first. It holds the
# new connection for a second, and closes it without a CONNACK. A further attempt succeeds.
#
# A client that reconnects quickly can cause such takeovers by itself, when the server has not yet seen the old close.
# Expected before the test: each connection gets its CONNACK, as the second one does.
set -euo pipefail
folder=$(mktemp -d)
server=
trap '[ -z "$server" ] || { kill "$server"; wait "$server" || true; }; rm -rf "$folder"' EXIT
cd "$folder"
apt-get download -q nats-server=2.9.10-1+b3 > /dev/null 2>&1
dpkg -x ./*.deb root

port=$(python3 -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])')
cat > nats.conf <<CONF
server_name: far
listen: "127.0.0.1:-1"
jetstream { store_dir: "$folder" }
mqtt { listen: "127.0.0.1:$port" }
CONF
"$(find root -type f -name nats-server -perm -100)" -c nats.conf > log 2>&1 &
server=$!
for _ in $(seq 100); do grep -q 'Server is ready' log && break; sleep 0.1; done

seen=$(timeout 30 python3 - "$port" <<'PY'
import socket, sys

def connect(name):
    one = socket.create_connection(("127.0.0.1", int(sys.argv[1])))
    one.sendall(b"\x10\x10\x00\x04MQTT\x04\x02\x00\x3c\x00\x04pump")
    print(f"{name}:", "CONNACK" if one.recv(4) == b"\x20\x02\x00\x00" else "closed")
    return one

first = connect("first")
second = connect("takeover")
connect("second takeover")
connect("again")
PY
)
echo "$seen"
[ "$seen" = $'first: CONNACK\ntakeover: CONNACK\nsecond takeover: closed\nagain: CONNACK' ] ||
  { echo "The behaviour has changed."; exit 1; }
