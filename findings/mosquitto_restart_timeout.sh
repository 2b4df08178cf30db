#!/bin/bash
# Mosquitto 2.0.11 (Debian 12): `restart_timeout` with one number has no effect on a bridge.
#
# The manual describes one number as a constant pause between connection attempts. With
# `restart_timeout 1` the bridge still uses the default backoff of 5 to 30 s. With the two numbers
# `restart_timeout 1 1` it tries again after 2 or 3 s. Expected before the test: the same pause for both.
# Needs root, for a network namespace of its own.
set -euo pipefail
directory=$(mktemp -d)
trap 'rm -rf "$directory"' EXIT
cd "$directory"
chmod 755 .
version=2.0.11-1.2+deb12u2
mkdir -p archives/partial
apt-get install -q -y --no-install-recommends --download-only --reinstall \
  -o Dir::Cache::archives="$directory/archives/" {mosquitto,libmosquitto1}="$version" > /dev/null 2>&1
for package in archives/*.deb; do dpkg -x "$package" root; done
LD_LIBRARY_PATH=$(find "$directory/root" -name '*.so.*' -printf '%h\n' | sort -u | tr '\n' ':')
export LD_LIBRARY_PATH PATH="$directory/root/usr/sbin:$directory/root/usr/bin:$PATH"

cat > start <<'START'
ip link set lo up
printf '%s\n' 'listener 1884' 'user root' 'connection up' 'address 127.0.0.1:1883' 'topic t' \
  "restart_timeout $1" > edge.conf
: > edge.log
mosquitto -c edge.conf 2>> edge.log &
broker=$!
trap 'kill -KILL $broker' EXIT
attempts() { grep 'Connecting bridge (step 1)' edge.log | cut -d: -f1; }
for ((i = 0; i < 700 && $(attempts | wc -l) < 3; ++i)); do sleep 0.1; done
mapfile -t times < <(attempts)
echo $((times[2] - times[1]))
START
one=$(unshare --net bash start 1 2> /dev/null)
two=$(unshare --net bash start '1 1' 2> /dev/null)
echo "pause with one number: $one s; with two numbers: $two s"
((one >= 5 && two >= 1 && two < 5)) || { echo "The behaviour has changed."; exit 1; }
