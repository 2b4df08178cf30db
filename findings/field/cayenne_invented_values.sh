#!/bin/bash
# @crapougnax/cayennelpp 1.2.0 (npm) makes up readings when a LoRaWAN payload has a presence sensor or an accelerometer.
# It also reads sunlight as a negative number of lux.
#
# The decoder knows six of the twelve types of Cayenne LPP. For another type it prints a line, but does not skip the
# data. It takes these bytes for the next channel and type, and returns what follows as a value. Real values behind
# them can get lost. Illuminance has no sign in the format, but is read with one, so it turns negative above 32,767 lux.
# The package cayenne-lpp reads the same payloads correctly.
# Expected before the test: the values of the known types, or an error.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-audit --no-fund --ignore-scripts @crapougnax/cayennelpp@1.2.0 cayenne-lpp@1.0.2 > /dev/null

cat > test.js <<'JS'
const { LPPDecoder } = require('@crapougnax/cayennelpp')
const other = require('cayenne-lpp').decoder
const print = console.log
console.log = () => {} // "Unsupported data type"
const text = value => JSON.stringify(value).replaceAll('"', '')
for (const hex of ['016601' + '026700d7', '0171000003e80000' + '026700d7', '01659c40']) {
  const payload = Buffer.from(hex, 'hex')
  print(`cayenne-lpp: ${text(other.decode(payload))}`)
  print(`  @crapougnax/cayennelpp: ${text(new LPPDecoder(payload).getChannels())}`)
}
JS
seen=$(node test.js)
echo "$seen"
[ "$seen" = "cayenne-lpp: [{presence_1:1},{temperature_2:21.5}]
  @crapougnax/cayennelpp: {1:{analog:263.68},215:{}}
cayenne-lpp: [{accelerometer_1:{x:0,y:1,z:0}},{temperature_2:21.5}]
  @crapougnax/cayennelpp: {0:{digital:3},1:{},2:{temperature:21.5},232:{digital:0}}
cayenne-lpp: [{luminosity_1:40000}]
  @crapougnax/cayennelpp: {1:{luminosity:-25536}}" ] || { echo "The behaviour has changed."; exit 1; }
