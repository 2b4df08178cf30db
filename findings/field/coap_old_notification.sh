#!/bin/bash
# node-coap-client 2.1.0 (npm) reports an old state of an observed resource as the newest if two notifications change
# places on the way.
#
# Each notification has a number in its Observe option, so that a client can tell which is newer (RFC 7641, 3.4). The
# package ignores the number. It does not give it to the callback either, so the application cannot check it. A gateway
# then says "open" of a closed door until the next notification. The package coap drops the old one.
# Expected before the test: "closed" is the last state with both clients.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-audit --no-fund --ignore-scripts \
  coap@1.5.0 coap-packet@1.1.1 node-coap-client@2.1.0 > /dev/null

cat > test.js <<'JS'
const dgram = require('dgram')
const coap = require('coap')
const { generate, parse } = require('coap-packet')
const { CoapClient } = require('node-coap-client')
const device = dgram.createSocket('udp4').on('message', (bytes, peer) => {
  const { messageId, token } = parse(bytes)
  // The door is unlocked (1), opened (2) and closed (3). Number 3 overtakes number 2.
  for (const [number, state] of [[1, 'unlocked'], [3, 'closed'], [2, 'open']]) {
    const head = number === 1 ? { ack: true, messageId } : { messageId: 1000 + number }
    const options = [{ name: 'Observe', value: Buffer.of(number) }]
    const packet = generate({ ...head, code: '2.05', token, options, payload: Buffer.from(state) })
    device.send(packet, peer.port, peer.address)
  }
})
device.bind(0, '127.0.0.1', async () => {
  const port = device.address().port
  const [first, second] = [[], []]
  let fields
  coap.request({ hostname: '127.0.0.1', port, pathname: '/door', observe: true })
    .on('response', stream => stream.on('data', state => first.push(state))).end()
  await CoapClient.observe(`coap://127.0.0.1:${port}/door`, 'get', answer => {
    second.push(answer.payload)
    fields = Object.keys(answer)
  })
  setTimeout(() => {
    console.log(`coap: ${first.join(', ')}`)
    console.log(`node-coap-client: ${second.join(', ')}; the callback gets ${fields.join(', ')}`)
    process.exit()
  }, 2000)
})
JS
seen=$(timeout 60 node test.js)
echo "$seen"
[ "$seen" = "coap: unlocked, closed
node-coap-client: unlocked, closed, open; the callback gets code, format, payload" ] ||
  { echo "The behaviour has changed."; exit 1; }
