#!/bin/bash
# knx 2.5.4 (npm): a temperature (DPT 9) that is read from the bus and written back gets lower.
#
# The encoder cuts the mantissa off instead of rounding it, so 0.01 steps that are not exact in binary
# come out one step lower. A gateway between KNX and MQTT that sends each value back to its bus lowers it
# each time. 4,624 of the 65,534 encodings do not survive one round, and -671088.64, the lowest value of
# the type, becomes 10.24.
# Expected before the test: each value that can be read can be written.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-audit --no-fund --ignore-scripts knx@2.5.4 > /dev/null

cat > test.js <<'JS'
const dpt9 = require('knx/src/dptlib/dpt9.js')
const relay = value => dpt9.fromBuffer(dpt9.formatAPDU(value))
const rounds = [1.15]
while (rounds.length < 6) rounds.push(relay(rounds.at(-1)))
console.log(rounds.join(' '))
let changed = 0
for (let raw = 0; raw < 65536; ++raw) {
  if ((raw & 0x7fff) === 0x7fff) continue // Invalid data, by the KNX standard.
  const value = dpt9.fromBuffer(Buffer.from([raw >> 8, raw & 255]))
  if (relay(value) !== value) ++changed
}
console.log(`${changed} values change`)
console.log(`-671088.64 becomes ${relay(-671088.64)}`)
JS
seen=$(node test.js)
echo "$seen"
[ "$seen" = "1.15 1.14 1.13 1.12 1.12 1.12
4624 values change
-671088.64 becomes 10.24" ] || { echo "The behaviour has changed."; exit 1; }
