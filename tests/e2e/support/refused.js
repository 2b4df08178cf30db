// MQTT.js publishes one message that the broker refuses and then ten others, QoS 1, without waiting.
// Words: the port, the topic that is refused, the topic of the others.
'use strict'
const mqtt = require('mqtt')

const [port, forbidden, topic] = process.argv.slice(2)
const client = mqtt.connect(`mqtt://127.0.0.1:${port}`, { protocolVersion: 4, reconnectPeriod: 100 })
client.publish(forbidden, 'x', { qos: 1 })
for (let i = 0; i < 10; ++i) {
  client.publish(topic, String(i), { qos: 1 }, error => {
    if (error) throw error
    if (i === 9) client.end()
  })
}
setTimeout(() => process.exit(1), 20000).unref()
