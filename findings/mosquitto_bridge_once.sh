#!/bin/bash
# Mosquitto 2.0.11 (Debian 12): a bridge with `start_type once` never connects, and logs no error.
# The same bridge with `start_type automatic` does.
# Expected before the test: both connect when the broker starts, as mosquitto.conf(5) says.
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
printf '%s\n' 'listener 1884' 'user root' > edge.conf
for type in once automatic; do
  printf '%s\n' "connection $type" "remote_clientid $type" 'address 127.0.0.1:1883' \
    "start_type $type" 'topic t' >> edge.conf
done
cat > start <<'START'
trap 'kill -KILL $(jobs -p)' EXIT
ip link set lo up
mosquitto -c hub.conf 2> hub.log &
for ((i = 0; i < 200; ++i)); do grep -q running hub.log && break; sleep 0.1; done
timeout 35 mosquitto -c edge.conf 2> edge.log
START
unshare --net bash start 2> /dev/null || true
cat edge.log
seen=$(sed -n 's/.*New bridge connected .* as \([a-z]*\) .*/\1/p' hub.log | paste -sd' ')
echo "connected: $seen"
[ "$seen" = automatic ] || { echo "The behaviour has changed."; exit 1; }
