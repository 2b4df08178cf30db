#!/bin/bash
# mqtt2prometheus 0.1.7 (Debian 12, prometheus-mqtt-exporter) throws away all values of a message if one of them
# is a text.
#
# Many devices send "n/a" or "error" for a sensor that has failed. Then the metrics of all their other sensors
# stop as well, and an alert on one of them does not fire: below, the door is open. A value that is null or
# missing does no harm. `string_value_mapping` with an `error_value` for each metric helps.
# Expected before the test: the door and the energy are exported.
set -euo pipefail
folder=$(mktemp -d)
broker=
exporter=
stop() {
  for server in $exporter $broker; do kill "$server"; wait "$server" 2> /dev/null || true; done
  rm -rf "$folder"
}
trap stop EXIT
cd "$folder"
chmod 755 .
mosquitto=2.0.11-1.2+deb12u2
packages=(prometheus-mqtt-exporter=0.1.7-1+b4 "mosquitto=$mosquitto" "mosquitto-clients=$mosquitto")
mkdir -p archives/partial
# Their libraries, as far as they are missing here, and the programs themselves.
apt-get install -q -y --no-install-recommends --download-only -o Dir::Cache::archives="$folder/archives/" \
  "${packages[@]}" > /dev/null 2>&1
(cd archives && apt-get download -q "${packages[@]}" > /dev/null 2>&1)
for package in archives/*.deb; do dpkg -x "$package" root; done
LD_LIBRARY_PATH=$(find "$folder/root" -name '*.so.*' -printf '%h\n' | sort -u | tr '\n' ':')
export LD_LIBRARY_PATH

printf '%s\n' 'listener 31889 127.0.0.1' 'allow_anonymous true' > mosquitto.conf
root/usr/sbin/mosquitto -c mosquitto.conf > log 2>&1 &
broker=$!
await() { for ((i = 0; i < 100; ++i)); do "$@" > /dev/null 2>&1 && return; sleep 0.1; done; exit 1; }
publish() { root/usr/bin/mosquitto_pub -p 31889 -q 1 -t "devices/$1" -m "$2"; }
await publish none '{}'
cat > exporter.yaml <<'YAML'
mqtt:
  server: tcp://127.0.0.1:31889
  topic_path: devices/+
  qos: 1
metrics:
  - {prom_name: door_open, mqtt_name: door, help: Door, type: gauge}
  - {prom_name: energy, mqtt_name: energy, help: Energy, type: counter}
  - {prom_name: temperature, mqtt_name: temperature, help: Temperature, type: gauge}
YAML
root/usr/bin/prometheus-mqtt-exporter -config exporter.yaml -listen-address 127.0.0.1 -listen-port 31890 \
  >> log 2>&1 &
exporter=$!
exported() { curl -s 127.0.0.1:31890/metrics | grep "sensor=\"$1\""; }
ready() { publish ready '{"energy": 1}' && exported ready; }
await ready
publish number '{"door": 1, "energy": 70, "temperature": 21.5}'
publish null '{"door": 1, "energy": 70, "temperature": null}'
publish text '{"door": 1, "energy": 70, "temperature": "n/a"}'
publish end '{"energy": 1}'
await exported end
seen=$(for device in number null text; do
  echo "$device: $(exported "$device" | sed -E 's/\{.*\} ([^ ]+) .*/ \1/' | paste -sd, || true)"
done)
echo "$seen"
[ "$seen" = "number: door_open 1,energy 70,temperature 21.5
null: door_open 1,energy 70
text: " ] || { echo "The behaviour has changed."; exit 1; }
