#!/bin/bash
# nodes7 0.3.18 (npm) clears the other bits of a byte in a Siemens PLC when it writes an array of bits. It reports no
# error.
#
# The address DB1,X0.2.2 names two bits, 0.2 and 0.3. The package sends a whole byte for them, with zeros in the other
# six places. These bits often belong to other machines or commands. A single bit is written as a bit, and its
# neighbours stay. The README shows an array of eight bits that fills a byte, and does not warn of others.
# Expected before the test: 11001101, or an error.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-audit --no-fund --ignore-scripts nodes7@0.3.18 > /dev/null

cat > test.js <<'JS'
const net = require('net')
const NodeS7 = require('nodes7')
let memory // One byte of a data block.
const hex = text => Buffer.from(text, 'hex')
const packet = body => Buffer.concat([Buffer.of(3, 0, 0, body.length + 4), body])
// A PLC that knows the connection request, the setup and the write of one bit or one byte.
const plc = net.createServer(socket => socket.on('data', request => {
  if (request[5] === 0xe0) return socket.write(packet(hex('11d00002000100c0010ac1020100c2020101')))
  const answer = rest => socket.write(packet(hex('02f08032030000' + request.toString('hex', 11, 13) + rest)))
  if (request[17] === 0xf0) return answer('000800000000' + 'f0000001000100f0')
  const [size, bit, value] = [request[22], request[30] & 7, request[35]]
  memory = size === 1 ? memory & ~(1 << bit) | value << bit : value
  console.log(`  the PLC is told to write one ${size === 1 ? 'bit' : 'byte'}`)
  answer('000200010000' + '0501ff')
}))
plc.listen(0, '127.0.0.1', () => {
  const client = new NodeS7({ silent: true })
  client.initiateConnection({ host: '127.0.0.1', port: plc.address().port, rack: 0, slot: 1 }, async () => {
    for (const [address, value] of [['DB1,X0.2', true], ['DB1,X0.2.2', [true, true]]]) {
      memory = 0b11000001
      console.log(`${address} = ${value}`)
      const bad = await new Promise(resolve => client.writeItems(address, value, resolve))
      console.log(`  11000001 becomes ${memory.toString(2).padStart(8, 0)}, error: ${bad}`)
    }
    process.exit()
  })
})
JS
seen=$(timeout 60 node test.js)
echo "$seen"
[ "$seen" = "DB1,X0.2 = true
  the PLC is told to write one bit
  11000001 becomes 11000101, error: false
DB1,X0.2.2 = true,true
  the PLC is told to write one byte
  11000001 becomes 00001100, error: false" ] ||
  { echo "The behaviour has changed."; exit 1; }
