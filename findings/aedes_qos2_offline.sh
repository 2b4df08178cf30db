#!/bin/bash
# aedes 1.2.0 (npm), an MQTT broker for Node.js, loses the first QoS 2 message that it has kept for an offline
# client, and delivers the last one twice.
#
# When the client is back, the broker sends PUBREL for the second message twice and never for the first, so the
# client does not release that one. The last one is complete, but comes again, as a new message, at the next
# connection. QoS 2 is chosen for commands and counts that must arrive exactly once. With QoS 1 all is well.
# Expected before the test: 1 to 5, and nothing afterwards.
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
const broker = await Aedes.createBroker()
const server = createServer(broker.handle)
await new Promise(resolve => server.listen(0, '127.0.0.1', resolve))
const url = `mqtt://127.0.0.1:${server.address().port}`
async function receive (clientId) {
  const client = mqtt.connect(url, { clientId, clean: false })
  const messages = []
  client.on('message', (topic, text) => messages.push(String(text)))
  await sleep(2000)
  await client.endAsync()
  return messages.join(' ') || 'nothing'
}
for (const qos of [1, 2]) {
  const topic = `machine/${qos}`
  const machine = await mqtt.connectAsync(url, { clientId: topic, clean: false })
  await machine.subscribeAsync(topic, { qos })
  await machine.endAsync()
  const office = await mqtt.connectAsync(url)
  for (let i = 1; i <= 5; ++i) await office.publishAsync(topic, String(i), { qos })
  await office.endAsync()
  console.log(`QoS ${qos}: ${await receive(topic)}, at the next connection ${await receive(topic)}`)
}
process.exit()
JS
seen=$(timeout 60 node test.mjs)
echo "$seen"
[ "$seen" = "QoS 1: 1 2 3 4 5, at the next connection nothing
QoS 2: 2 3 4 5, at the next connection 5" ] || { echo "The behaviour has changed."; exit 1; }
