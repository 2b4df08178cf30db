// MQTT.js in Node-RED's version publishes 0, 1, 2, ... with QoS 2 and a persistent session, and
// reconnects by itself. At the end of stdin it waits for all PUBCOMPs and prints its counts as JSON.
// Arguments: the URL with the login, the protocol version (4 or 5), the topic.
'use strict'
const mqtt = require('mqtt-of-node-red')

const WINDOW = 10
const [url, version, topic] = process.argv.slice(2)
const client = mqtt.connect(url, {
  protocolVersion: Number(version),
  clientId: 'node-red',
  clean: false,
  reconnectPeriod: 200,
  autoAssignTopicAlias: true,
  properties: { sessionExpiryInterval: 3600 }
})
const sent = new Set()
let published = 0
let completed = 0
let repeatedWithoutDup = 0
let ending = false

function publish () {
  client.publish(topic, String(published++), { qos: 2 }, error => {
    if (error) throw error
    ++completed
    if (!ending) return publish()
    if (completed < published) return
    client.end(() => console.log(JSON.stringify({ published, repeatedWithoutDup })))
  })
}

client.on('packetsend', ({ cmd, payload, dup }) => {
  if (cmd !== 'publish') return
  if (sent.has(String(payload)) && !dup) ++repeatedWithoutDup
  sent.add(String(payload))
})
client.on('error', error => console.error(String(error))) // Expected while the broker is down.
client.once('connect', () => { for (let i = 0; i < WINDOW; ++i) publish() })
process.stdin.on('end', () => { ending = true }).resume()
