#!/bin/bash
# Mosquitto 2.0.11 (Debian 12): a bridge with prefixes gives two kinds of topics an unexpected name.
#
#   topic alarm/# out 1
#   topic # out 1 hall/ plant1/
#   topic # out 1 "" other/
#
# 1. `hall/#` also matches the topic `hall`. The bridge adds the remote prefix but does not remove the
#    local one, so `hall` arrives as `plant1/hall`, which is also the name that `hall/hall` gets.
#    Expected before the test: `plant1`.
# 2. The first line has no prefix, and the bridge skips it when it chooses a name: `alarm/1` arrives as
#    `other/alarm/1`. Expected before the test: `alarm/1`, from the first line that matches.
# Needs root, for a network namespace of its own.
set -euo pipefail
directory=$(mktemp -d)
trap 'rm -rf "$directory"' EXIT
cd "$directory"
chmod 755 .
version=2.0.11-1.2+deb12u2
mkdir -p archives/partial
apt-get install -q -y --no-install-recommends --download-only --reinstall \
  -o Dir::Cache::archives="$directory/archives/" {mosquitto,mosquitto-clients,libmosquitto1}="$version" > /dev/null 2>&1
for package in archives/*.deb; do dpkg -x "$package" root; done
LD_LIBRARY_PATH=$(find "$directory/root" -name '*.so.*' -printf '%h\n' | sort -u | tr '\n' ':')
export LD_LIBRARY_PATH PATH="$directory/root/usr/sbin:$directory/root/usr/bin:$PATH"

printf '%s\n' 'listener 1883' 'allow_anonymous true' 'user root' > hub.conf
printf '%s\n' 'listener 1884' 'allow_anonymous true' 'user root' 'connection up' \
  'address 127.0.0.1:1883' 'notifications false' 'topic alarm/# out 1' \
  'topic # out 1 hall/ plant1/' 'topic # out 1 "" other/' > edge.conf
cat > start <<'START'
trap 'kill -KILL $(jobs -p)' EXIT
logged() {  # FILE TEXT
  for ((i = 0; i < 200; ++i)); do grep -q "$2" "$1" && return; sleep 0.1; done
  exit 1
}
ip link set lo up
mosquitto -v -c hub.conf 2> hub.log &
logged hub.log running
mosquitto_sub -h 127.0.0.1 -t '#' -F '%p->%t' -C 3 -W 30 > received &
subscriber=$!
logged hub.log SUBACK
mosquitto -v -c edge.conf 2> edge.log &
logged edge.log 'Received CONNACK'
for topic in hall hall/hall alarm/1; do mosquitto_pub -h 127.0.0.1 -p 1884 -q 1 -t $topic -m $topic; done
wait $subscriber
paste -sd' ' received
START
seen=$(unshare --net bash start 2> /dev/null) || true
echo "received: $seen"
[ "$seen" = "hall->plant1/hall hall/hall->plant1/hall alarm/1->other/alarm/1" ] ||
  { echo "The behaviour has changed."; exit 1; }
