#!/bin/bash
# sparkplug-client 3.2.4 (npm) gives each connection of an edge node the same number.
#
# The number bdSeq is in the birth certificate (NBIRTH) and in the last will (NDEATH). It has to be one higher with
# each connection [tck-id-topics-nbirth-bdseq-increment], so that a host can ignore the NDEATH of a connection that
# has been replaced. MQTT keeps the order of messages within a topic only, and these are two topics. With this
# client a late NDEATH always fits, and the host shows a line as offline that works.
# Expected before the test: 0, 1, 2.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-audit --no-fund --ignore-scripts sparkplug-client@3.2.4 > /dev/null

cat > test.js <<'JS'
const net = require('net')
const packets = require('mqtt-packet')
const sparkplug = require('sparkplug-client')
const { decodePayload } = require('sparkplug-payload').get('spBv1.0')
const number = payload => decodePayload(payload).metrics.find(metric => metric.name === 'bdSeq').value
let connections = 0
const server = net.createServer(socket => { // Accepts the node and ends the connection after its NBIRTH.
  const parser = packets.parser()
  let will
  parser.on('packet', packet => {
    if (packet.cmd === 'connect') {
      will = packet.will
      socket.write(packets.generate({ cmd: 'connack', returnCode: 0, sessionPresent: false }))
    }
    if (packet.cmd !== 'publish') return
    console.log(`connection ${++connections}: NBIRTH ${number(packet.payload)}, NDEATH ${number(will.payload)}`)
    if (connections === 3) process.exit()
    socket.destroy()
  })
  socket.on('data', bytes => parser.parse(bytes))
  socket.on('error', () => {})
})
server.listen(0, '127.0.0.1', () => {
  const node = sparkplug.newClient({ serverUrl: `mqtt://127.0.0.1:${server.address().port}`, username: 'line1',
    password: 'secret', groupId: 'plant', edgeNode: 'line1', clientId: 'line1', reconnectPeriod: 100 })
  node.on('birth', () => node.publishNodeBirth({ timestamp: Date.now(), metrics: [] }))
})
JS
seen=$(timeout 20 node test.js)
echo "$seen"
[ "$seen" = "connection 1: NBIRTH 0, NDEATH 0
connection 2: NBIRTH 0, NDEATH 0
connection 3: NBIRTH 0, NDEATH 0" ] || { echo "The behaviour has changed."; exit 1; }
