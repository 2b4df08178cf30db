#!/bin/bash
# ads-client 2.1.0 (npm) sends too many bytes when it writes an array with several dimensions to a Beckhoff PLC. For
# 2 x 3 values of LREAL, it writes 384 bytes to the address of a variable that has 48.
#
# The package multiplies by the size of an element once for each dimension. If the elements have one byte or the
# array has one dimension, the length is right. The PLC here is a stand-in that records the request. It was not tested
# whether a real PLC refuses the request or overwrites what follows the variable.
# Expected before the test: each request is as long as its variable.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-audit --no-fund --ignore-scripts ads-client@2.1.0 > /dev/null

cat > test.js <<'JS'
const { Client } = require('ads-client')
const numbers = (size, values) => Buffer.concat(values.map(value => {
  const bytes = Buffer.alloc(size)
  bytes.writeUIntLE(value, 0, size)
  return bytes
}))
const u16 = (...values) => numbers(2, values)
const u32 = (...values) => numbers(4, values)
const entry = (...parts) => Buffer.concat([u32(Buffer.concat(parts).length + 4), ...parts])
const texts = (name, type) => Buffer.from(`${name}\0${type}\0\0`)
const elements = { BYTE: { size: 1, id: 17 }, INT: { size: 2, id: 2 }, LREAL: { size: 8, id: 5 } }
const variables = [['LREAL', [6]], ['BYTE', [2, 3]], ['INT', [2, 3]], ['LREAL', [2, 3]]].map(([base, lengths], i) => ({
  name: `MAIN.table${i}`, type: `ARRAY [${lengths.map(n => '1..' + n)}] OF ${base}`,
  base, lengths, size: 6 * elements[base].size, id: elements[base].id
}))
function symbol (name) {
  const { type, size, id } = variables.find(variable => variable.name === name)
  return entry(u32(0x4040, 1000, size, id, 0), u16(name.length, type.length, 0), texts(name, type))
}
function dataType (name) {
  const { base = '', lengths = [], size, id } = elements[name] ?? variables.find(variable => variable.type === name)
  return entry(u32(1, 0, 0, size, 0, id, 1), u16(name.length, base.length, 0, lengths.length, 0), texts(name, base),
    u32(...lengths.flatMap(length => [1, length])))
}
let written
const plc = require('net').createServer(socket => socket.on('data', packet => {
  const command = packet.readUInt16LE(22)
  const request = packet.subarray(38)
  let answer = u32(0)
  if (command === 3) written = request.readUInt32LE(8) // Write
  else { // ReadWrite asks for a symbol or a data type by its name.
    const name = request.subarray(16).toString().replaceAll('\0', '')
    const found = request.readUInt32LE(0) === 0xf009 ? symbol(name) : dataType(name)
    answer = Buffer.concat([u32(0, found.length), found])
  }
  socket.write(Buffer.concat([u16(0), u32(32 + answer.length), packet.subarray(14, 22), packet.subarray(6, 14),
    u16(command, 5), u32(answer.length, 0), packet.subarray(34, 38), answer]))
}))
plc.listen(0, '127.0.0.1', async () => {
  const client = new Client({
    routerAddress: '127.0.0.1', routerTcpPort: plc.address().port, targetAmsNetId: '127.0.0.1.1.1', targetAdsPort: 851,
    localAmsNetId: '127.0.0.1.1.2', localAdsPort: 32750, rawClient: true, timeoutDelay: 30000
  })
  await client.connect()
  for (const { name, type, size, lengths } of variables) {
    await client.writeValue(name, lengths.length === 1 ? [1, 2, 3, 4, 5, 6] : [[1, 2, 3], [4, 5, 6]])
    console.log(`${type} has ${size} bytes, ${written} are written`)
  }
  process.exit()
})
JS
seen=$(timeout 60 node test.js)
echo "$seen"
[ "$seen" = "ARRAY [1..6] OF LREAL has 48 bytes, 48 are written
ARRAY [1..2,1..3] OF BYTE has 6 bytes, 6 are written
ARRAY [1..2,1..3] OF INT has 12 bytes, 24 are written
ARRAY [1..2,1..3] OF LREAL has 48 bytes, 384 are written" ] ||
  { echo "The behaviour has changed."; exit 1; }
