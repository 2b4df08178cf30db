#!/bin/bash
# u8-mqtt 0.6.7 (npm) gives a message for one topic to the handlers of topics that only look alike.
#
# In MQTT `motor/a` and `motor/A` are two topics, and so are `hall` and `hall/` (4.7.3). The client makes a
# regular expression of each topic. It ignores the case of letters and a slash at the end, and takes a dot for
# any character. With a subscription to `motor/a/speed` and one to `motor/A/speed`, each handler gets the speeds
# of both motors.
# Expected before the test: each handler gets the messages of its own topic.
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
version=2.0.11-1.2+deb12u2
mkdir -p archives/partial
# Its libraries, as far as they are missing here, and Mosquitto itself.
apt-get install -q -y --no-install-recommends --download-only -o Dir::Cache::archives="$folder/archives/" \
  "mosquitto=$version" > /dev/null 2>&1
(cd archives && apt-get download -q "mosquitto=$version" > /dev/null 2>&1)
for package in archives/*.deb; do dpkg -x "$package" root; done
LD_LIBRARY_PATH=$(find "$folder/root" -name '*.so.*' -printf '%h\n' | sort -u | tr '\n' ':')
export LD_LIBRARY_PATH
npm install --silent --no-audit --no-fund --ignore-scripts u8-mqtt@0.6.7 > /dev/null

printf '%s\n' 'listener 31888 127.0.0.1' 'allow_anonymous true' > mosquitto.conf
root/usr/sbin/mosquitto -c mosquitto.conf > log 2>&1 &
broker=$!
for ((i = 0; i < 100; ++i)); do grep -q running log && break; sleep 0.1; done
cat > test.mjs <<'JS'
import createClient from 'u8-mqtt'
const topics = ['motor/a/speed', 'motor/A/speed', 'line/1.5', 'line/105', 'hall', 'hall/']
const handlers = new Map(topics.map(topic => [topic, []]))
const client = createClient().with_tcp('tcp://127.0.0.1:31888')
await client.connect()
const end = new Promise(resolve => client.subscribe_topic('end', resolve))
for (const topic of topics) {
  await client.subscribe_topic(topic, packet => handlers.get(topic).push(packet.topic))
}
for (const topic of [...topics, 'end']) await client.publish({ topic, payload: '1', qos: 1 })
await end
for (const [topic, received] of handlers) console.log(`${topic} gets ${received.join(' ')}`)
process.exit()
JS
seen=$(timeout 20 node test.mjs | grep gets) # Without the log of the client.
echo "$seen"
[ "$seen" = "motor/a/speed gets motor/a/speed motor/A/speed
motor/A/speed gets motor/a/speed motor/A/speed
line/1.5 gets line/1.5 line/105
line/105 gets line/105
hall gets hall hall/
hall/ gets hall hall/" ] || { echo "The behaviour has changed."; exit 1; }
