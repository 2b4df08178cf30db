#!/bin/bash
# aedes 1.2.0 (npm), an MQTT broker for Node.js, acknowledges messages and does not deliver them to a connected
# subscriber, if a publisher has messages of QoS 1 and QoS 2 in flight together. No connection fails.
#
# The broker numbers its messages, and takes one with a lower number than the last for a duplicate. A message that
# is overtaken inside the broker is therefore dropped. Bridges and gateways mix QoS on one connection.
# Expected before the test: all 200 messages arrive, as they do with QoS 1 alone.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-audit --no-fund --ignore-scripts aedes@1.2.0 mqtt@5.17.0 > /dev/null

cat > test.mjs <<'JS'
import { createServer } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { Aedes } from 'aedes'
import mqtt from 'mqtt'
const server = createServer((await Aedes.createBroker()).handle)
await new Promise(resolve => server.listen(0, '127.0.0.1', resolve))
const url = `mqtt://127.0.0.1:${server.address().port}`
for (const levels of [[1], [1, 2]]) {
  const topic = `machine/${levels.length}`
  const arrived = new Set()
  const office = await mqtt.connectAsync(url, { clientId: topic, clean: false })
  office.on('message', (_, text) => arrived.add(String(text)))
  await office.subscribeAsync(`${topic}/#`, { qos: 1 })
  const machine = await mqtt.connectAsync(url)
  for (let first = 0; first < 200; first += 10) {
    await Promise.all(Array.from({ length: 10 }, (_, i) => {
      const qos = levels[i % levels.length]
      return machine.publishAsync(`${topic}/${qos}`, String(first + i), { qos })
    }))
  }
  await sleep(3000)
  console.log(`QoS ${levels.join(' and ')}: 200 acknowledged, ${arrived.size} arrived`)
}
process.exit()
JS
seen=$(timeout 60 node test.mjs)
echo "$seen"
grep -qx 'QoS 1: 200 acknowledged, 200 arrived' <<< "$seen" &&
  grep -Eqx 'QoS 1 and 2: 200 acknowledged, 1?[0-9]{2} arrived' <<< "$seen" ||
  { echo "The behaviour has changed."; exit 1; }
