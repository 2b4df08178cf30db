#!/bin/bash
# mavlink 1.0.1 (npm) reads wrong values from unsigned 64-bit fields. The time of a position turns negative after
# 35.8 minutes, and a date in 2023 becomes one in 1970.
#
# MAVLink gives many times in microseconds, counted from the start of the vehicle or from 1970. The package takes the
# low half as a signed number and adds the high half unshifted. Below 2^31 the result is right, so a short test shows
# nothing. The package prints no warning. Here node-mavlink 2.3.0 writes the messages, and reads them for comparison.
# Expected before the test: both packages read the same times.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-audit --no-fund --ignore-scripts mavlink@1.0.1 xml2js@0.6.2 node-mavlink@2.3.0 \
  mavlink-mappings@1.0.21-20250824-1 > /dev/null

cat > test.js <<'JS'
const Mavlink = require('mavlink')
const { common, MavLinkProtocolV1 } = require('node-mavlink')
const protocol = new MavLinkProtocolV1(1, 1)
const reader = new Mavlink(1, 1, 'v1.0', ['common'])
reader.on('ready', () => {
  for (const time of [2n ** 31n - 1n, 2n ** 31n, 2n ** 32n, 1700000000000000n]) {
    const frame = protocol.serialize(Object.assign(new common.GpsRawInt(), { timeUsec: time }), 0)
    const other = protocol.data(protocol.payload(frame), common.GpsRawInt).timeUsec
    reader.once('GPS_RAW_INT', (_, fields) =>
      console.log(`node-mavlink reads ${other}, mavlink reads ${fields.time_usec}`))
    reader.parse(frame)
  }
})
JS
seen=$(timeout 60 node --no-deprecation test.js)
echo "$seen"
[ "$seen" = "node-mavlink reads 2147483647, mavlink reads 2147483647
node-mavlink reads 2147483648, mavlink reads -2147483648
node-mavlink reads 4294967296, mavlink reads 1
node-mavlink reads 1700000000000000, mavlink reads 405031460" ] ||
  { echo "The behaviour has changed."; exit 1; }
