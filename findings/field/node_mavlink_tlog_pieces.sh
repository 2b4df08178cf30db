#!/bin/bash
# node-mavlink 2.3.0 (npm) loses packets when it reads a telemetry log (tlog) as a stream. With the usual pieces of
# 64 KiB, 5 of 10,000 positions are missing.
#
# In a tlog, a time of 8 bytes precedes each packet. If a piece ends inside a packet, MavLinkTLogPacketSplitter drops
# the time and waits for the rest. When the rest arrives, it skips the packet because no time precedes it. The counters
# for invalid and unknown packets show little or none of the loss. If the file is one piece, nothing is lost.
# Expected before the test: 10000 positions, whatever the size of the pieces.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-audit --no-fund --ignore-scripts node-mavlink@2.3.0 \
  mavlink-mappings@1.0.21-20250824-1 > /dev/null

cat > test.js <<'JS'
const fs = require('fs')
const { common, MavLinkProtocolV2, MavLinkTLogPacketSplitter } = require('node-mavlink')
const records = []
for (let i = 0; i < 10000; ++i) {
  const time = Buffer.alloc(8)
  time.writeBigUInt64BE(1700000000000000n + BigInt(i) * 100000n)
  const position = new common.GlobalPositionInt()
  Object.assign(position, { timeBootMs: i * 100, lat: 480000000 + i, lon: 110000000, hdg: 9000 })
  records.push(time, new MavLinkProtocolV2().serialize(position, i % 256))
}
fs.writeFileSync('flight.tlog', Buffer.concat(records))
async function read (size) {
  const splitter = fs.createReadStream('flight.tlog', { highWaterMark: size * 1024 })
    .pipe(new MavLinkTLogPacketSplitter())
  const packets = await splitter.toArray()
  console.log(`pieces of ${size} KiB: ${packets.length} positions,`,
    `${splitter.invalidPackages} invalid, ${splitter.unknownPackagesCount} unknown`)
}
read(1024).then(() => read(64)).then(() => read(4))
JS
seen=$(timeout 60 node test.js)
echo "$seen"
[ "$seen" = "pieces of 1024 KiB: 10000 positions, 0 invalid, 0 unknown
pieces of 64 KiB: 9995 positions, 0 invalid, 0 unknown
pieces of 4 KiB: 9919 positions, 2 invalid, 2 unknown" ] ||
  { echo "The behaviour has changed."; exit 1; }
