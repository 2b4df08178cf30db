#!/bin/bash
# Two CoAP clients of npm put a block into the result twice if its datagram arrives twice: coap 1.5.0 and
# node-coap-client 2.1.0. Both report success.
#
# A device sends a large resource in numbered blocks (RFC 7959). UDP may deliver a datagram twice. A device also answers
# twice when a slow link makes the client repeat its request. Both clients append each block that arrives, whatever its
# number. The log below then has readings that were never taken. With coap, the second block is doubled as well.
# Expected before the test: the same three blocks in both cases.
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
const blocks = ['10.1 10.2 10.3 ;', '20.1 20.2 20.3 ;', '30.1 30.2 30.3 ;']
let twice
const device = dgram.createSocket('udp4').on('message', (bytes, peer) => {
  const { messageId, token, options } = parse(bytes)
  const number = options.find(option => option.name === 'Block2')?.value[0] >> 4
  if (number >= blocks.length) return
  const value = Buffer.of(number << 4 | (number < 2 ? 8 : 0)) // Number, "more", size 16.
  const payload = Buffer.from(blocks[number])
  const answer = generate({ ack: true, code: '2.05', messageId, token, options: [{ name: 'Block2', value }], payload })
  device.send(answer, peer.port, peer.address)
  if (twice && number === 0) device.send(answer, peer.port, peer.address)
})
device.bind(0, '127.0.0.1', async () => {
  const url = `coap://127.0.0.1:${device.address().port}/log`
  for (twice of [false, true]) {
    console.log(twice ? 'the first block arrives twice' : 'each block arrives once')
    const first = await new Promise(resolve => coap.request(url).on('response', resolve).end())
    console.log(`  coap: ${first.code} ${first.payload}`)
    const second = await CoapClient.request(url, 'get')
    console.log(`  node-coap-client: ${second.code} ${second.payload}`)
  }
  process.exit()
})
JS
seen=$(timeout 60 node test.js)
echo "$seen"
[ "$seen" = "each block arrives once
  coap: 2.05 10.1 10.2 10.3 ;20.1 20.2 20.3 ;30.1 30.2 30.3 ;
  node-coap-client: 2.05 10.1 10.2 10.3 ;20.1 20.2 20.3 ;30.1 30.2 30.3 ;
the first block arrives twice
  coap: 2.05 10.1 10.2 10.3 ;10.1 10.2 10.3 ;20.1 20.2 20.3 ;20.1 20.2 20.3 ;30.1 30.2 30.3 ;
  node-coap-client: 2.05 10.1 10.2 10.3 ;10.1 10.2 10.3 ;20.1 20.2 20.3 ;30.1 30.2 30.3 ;" ] ||
  { echo "The behaviour has changed."; exit 1; }
