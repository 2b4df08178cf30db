#!/bin/bash
# Mosquitto 2.0.11 (Debian 12): a bridge sends QoS 1 messages out of order if they are published while it
# looks up the name of the other broker.
#
# One client publishes 1 and 2 during the lookup, 3 and 4 between the TCP connection and its CONNACK, and
# 5 afterwards. The other broker receives 3 4 1 2 5.
# Expected before the test: 1 2 3 4 5, the order of publication.
# Needs root, for a network namespace of its own with a name server that waits.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
chmod 755 .
version=2.0.11-1.2+deb12u2
mkdir -p archives/partial
apt-get install -q -y --no-install-recommends --download-only --reinstall \
  -o Dir::Cache::archives="$folder/archives/" {mosquitto,mosquitto-clients,libmosquitto1}="$version" > /dev/null 2>&1
for package in archives/*.deb; do dpkg -x "$package" root; done
LD_LIBRARY_PATH=$(find "$folder/root" -name '*.so.*' -printf '%h\n' | sort -u | tr '\n' ':')
export LD_LIBRARY_PATH PATH="$folder/root/usr/sbin:$folder/root/usr/bin:$PATH"

printf '%s\n' 'listener 1883' 'allow_anonymous true' 'user root' > hub.conf
printf '%s\n' 'listener 1884' 'allow_anonymous true' 'user root' 'connection up' \
  'address hub.test:1883' 'restart_timeout 2' 'topic t out 1' > edge.conf
echo 'nameserver 127.0.0.1' > resolv.conf
# Every name is 127.0.0.1. No response leaves while the file `slow` exists.
cat > names.py <<'PYTHON'
import os, socket, time
server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
server.bind(("127.0.0.1", 53))
print("ready", flush=True)
while True:
    query, client = server.recvfrom(512)
    while os.path.exists("slow"):
        time.sleep(0.02)
    question = query[12:query.index(b"\0", 12) + 5]
    wants_ipv4 = question[-4:-2] == b"\0\1"
    record = bytes.fromhex("c00c 0001 0001 00000000 0004 7f000001") * wants_ipv4
    counts = bytes([0, 1, 0, wants_ipv4, 0, 0, 0, 0])
    server.sendto(query[:2] + b"\x81\x80" + counts + question + record, client)
PYTHON
cat > start <<'START'
trap 'kill -KILL $(jobs -p)' EXIT
logged() {  # FILE TEXT COUNT
  for ((i = 0; i < 200; ++i)); do [ "$(grep -c "$2" "$1")" -ge "$3" ] && return; sleep 0.1; done
  exit 1
}
publish() { for n; do mosquitto_pub -h 127.0.0.1 -p 1884 -i device -t t -q 1 -m "$n"; done; }
ip link set lo up
mount --bind resolv.conf /etc/resolv.conf
python3 names.py > names.log &
logged names.log ready 1
mosquitto -v -c edge.conf 2> edge.log &
logged edge.log 'Error creating bridge' 1  # The first attempt finds no broker.
touch slow
mosquitto -v -c hub.conf 2> hub.log &
hub=$!
logged hub.log running 1
mosquitto_sub -h 127.0.0.1 -t t -q 1 -C 5 -W 30 > received &
subscriber=$!
logged hub.log SUBACK 1
logged edge.log 'step 1' 2
publish 1 2
kill -STOP $hub
rm slow
logged edge.log 'sending CONNECT' 2
publish 3 4
kill -CONT $hub
logged edge.log 'Received CONNACK' 1
publish 5
wait $subscriber
paste -sd' ' received
START
seen=$(unshare --mount --net bash start 2> /dev/null) || true
echo "received: $seen"
[ "$seen" = "3 4 1 2 5" ] || { echo "The behaviour has changed."; exit 1; }
