#!/bin/bash
# smartmeter-obis 4.0.0 (npm, with open-sml 1.0.4) loses all values of an electricity meter once it has counted
# 429,496.7 kWh.
#
# A meter may leave out the leading zeros of a number in SML (BSI TR-03109-1, SML, 6.2.3), so the reading in
# tenths of a watt-hour then grows from four to five bytes. The package reads unsigned numbers of 1, 2, 3, 4
# and 8 bytes only. It ends in an error for the whole message, so the power is missing as well. A factory gets
# there years after the installation.
# Expected before the test: 429496.7296 kWh, whether or not the zeros are sent.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-audit --no-fund --ignore-scripts smartmeter-obis@4.0.0 open-sml@1.0.4 > /dev/null

cat > test.js <<'JS'
const SmlProtocol = require('smartmeter-obis/lib/protocols/SmlProtocol')
const bytes = hex => Buffer.from(hex.replaceAll(' ', ''), 'hex')
function checksum (data) { // CRC-16/X-25
  let crc = 0xffff
  for (const byte of data) {
    crc ^= byte
    for (let i = 0; i < 8; ++i) crc = crc & 1 ? crc >>> 1 ^ 0x8408 : crc >>> 1
  }
  return Buffer.from([~crc & 255, ~crc >> 8 & 255])
}
function message (transaction, body) {
  const start = bytes(`76 02${transaction} 6200 6200 72 ${body}`)
  return Buffer.concat([start, bytes('63'), checksum(start), bytes('00')])
}
function file (energy) {
  const values = `72 77 070100010800ff 01 01 621e 52ff ${energy} 01 77 070100100700ff 01 01 621b 5200 530164 01`
  const messages = [message('01', '630101 76 01 01 0201 030102 01 01'),
    message('02', `630701 77 01 030102 01 01 ${values} 01 01`), message('03', '630201 71 01')]
  const start = Buffer.concat([bytes('1b1b1b1b 01010101'), ...messages])
  const fill = (4 - start.length % 4) % 4
  const whole = Buffer.concat([start, Buffer.alloc(fill), bytes(`1b1b1b1b 1a 0${fill}`)])
  return Buffer.concat([whole, checksum(whole)])
}
for (const energy of ['65 ffffffff', '69 0000000100000000', '66 0100000000']) {
  const report = (error, values) => console.log(energy, '->', error ? 'no values'
    : Object.values(values).map(value => value.valueToString()).join(', '))
  new SmlProtocol({ protocolSmlInputEncoding: 'binary', debug: 0 }, report).handleMessage(file(energy))
}
JS
seen=$(node test.js)
echo "$seen"
[ "$seen" = "65 ffffffff -> 429496.7295 kWh, 356 W
69 0000000100000000 -> 429496.7296 kWh, 356 W
66 0100000000 -> no values" ] || { echo "The behaviour has changed."; exit 1; }
