#!/bin/bash
# collectd 5.12.0 (Debian 12) ends each message that it publishes over MQTT with a zero byte.
#
# The payload looks like `1700000000.000:21.5`, so a program splits it at the colon. JavaScript makes NaN of
# the number, Python raises an error, a comparison with a text fails, and a text column of PostgreSQL refuses
# it. Terminals do not show the byte, and the manual page does not mention it.
# Expected before the test: the payload ends with the value.
set -euo pipefail
folder=$(mktemp -d)
broker=
collectd=
stop() {
  for server in $collectd $broker; do kill "$server"; wait "$server" 2> /dev/null || true; done
  rm -rf "$folder"
}
trap stop EXIT
cd "$folder"
chmod 755 .
collectd_version=5.12.0-14 mosquitto_version=2.0.11-1.2+deb12u2
packages=("collectd-core=$collectd_version" "mosquitto=$mosquitto_version" "mosquitto-clients=$mosquitto_version")
mkdir -p archives/partial
# Their libraries, as far as they are missing here, and the programs themselves.
apt-get install -q -y --no-install-recommends --download-only -o Dir::Cache::archives="$folder/archives/" \
  "${packages[@]}" > /dev/null 2>&1
(cd archives && apt-get download -q "${packages[@]}" > /dev/null 2>&1)
for package in archives/*.deb; do dpkg -x "$package" root; done
LD_LIBRARY_PATH=$(find "$folder/root" -name '*.so.*' -printf '%h\n' | sort -u | tr '\n' ':')
export LD_LIBRARY_PATH

printf '%s\n' 'listener 31887 127.0.0.1' 'allow_anonymous true' > mosquitto.conf
root/usr/sbin/mosquitto -c mosquitto.conf > log 2>&1 &
broker=$!
for ((i = 0; i < 100; ++i)); do root/usr/bin/mosquitto_pub -p 31887 -t ready -n 2> /dev/null && break; sleep 0.1; done
cat > collectd.conf <<CONF
Hostname "gateway"
FQDNLookup false
Interval 1
BaseDir "$folder"
PIDFile "$folder/pid"
PluginDir "$folder/root/usr/lib/collectd"
TypesDB "$folder/root/usr/share/collectd/types.db"
LoadPlugin uptime
LoadPlugin mqtt
<Plugin mqtt>
  <Publish "broker">
    Host "127.0.0.1"
    Port 31887
  </Publish>
</Plugin>
CONF
root/usr/sbin/collectd -f -C collectd.conf >> log 2>&1 &
collectd=$!
root/usr/bin/mosquitto_sub -p 31887 -t 'collectd/gateway/uptime/uptime' -C 1 -W 20 -N > payload
seen="text: $(tr -d '\0' < payload | sed -E 's/[0-9]+/N/g')
last byte: $(tail -c 1 payload | od -An -tu1 | tr -d ' ')"
echo "$seen"
[ "$seen" = "text: N.N:N
last byte: 0" ] || { echo "The behaviour has changed."; exit 1; }
