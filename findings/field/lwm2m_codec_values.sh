#!/bin/bash
# lwm2m-codec 0.1.1 (npm) reads a temperature of 21.5 as 2.8359375 if the device sends it with 8 bytes. From JSON it
# keeps only the first value of a resource that has several.
#
# A float in the TLV format of LwM2M has 4 or 8 bytes, as its length field says (OMA LwM2M 1.0, appendix C). The package
# always reads 4. The wrong number looks plausible and rises with the right one. The resource Error Code (/3/0/11) has
# an instance for each fault of a device. Below, the second fault is missing. Neither case raises an error.
# Expected before the test: the same temperatures with both lengths, and both error codes.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-audit --no-fund --ignore-scripts lwm2m-codec@0.1.1 > /dev/null

cat > test.js <<'JS'
const codec = require('lwm2m-codec')
for (const degrees of [21.5, 80, -18]) {
  // Resource 5700 (Sensor Value) of the object 3303 (Temperature).
  const short = Buffer.from('e4164400000000', 'hex')
  short.writeFloatBE(degrees, 3)
  const long = Buffer.from('e81644080000000000000000', 'hex')
  long.writeDoubleBE(degrees, 4)
  const read = bytes => codec.decode('tlv', '/3303/0', bytes).sensorValue
  console.log(`${degrees}: with 4 bytes ${read(short)}, with 8 bytes ${read(long)}`)
}
const faults = JSON.stringify({ bn: '/3/0/', e: [{ n: '11/0', v: 1 }, { n: '11/1', v: 5 }] })
console.log(`error codes 1 and 5: ${Object.values(codec.decode('json', '/3/0', faults).errCode).join(' and ')}`)
JS
seen=$(node test.js)
echo "$seen"
[ "$seen" = "21.5: with 4 bytes 21.5, with 8 bytes 2.8359375
80: with 4 bytes 80, with 8 bytes 3.3125
-18: with 4 bytes -18, with 8 bytes -2.78125
error codes 1 and 5: 1" ] || { echo "The behaviour has changed."; exit 1; }
