// MQTT.js with default settings subscribes once, and prints each payload.
// Arguments: the module, the URL with the login, the protocol version (4 or 5), the topic.
'use strict'
const [name, url, version, topic] = process.argv.slice(2)
const client = require(name).connect(url, { protocolVersion: Number(version) })
client.on('error', error => console.log(String(error)))
client.once('connect', () => client.subscribe(topic))
client.on('message', (_, payload) => console.log(payload.toString()))
