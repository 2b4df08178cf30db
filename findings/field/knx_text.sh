#!/bin/bash
# knx 2.5.4 (npm) changes the letters of a text (DPT 16) that it reads from the bus, and leaves the zero
# bytes at its end.
#
# The type has 14 bytes, filled up with zeros, and 16.001 is ISO 8859-1. The package writes it correctly,
# but reads only 7 bits of each byte, so that "21 °C" becomes "21 0C". A comparison with a text of fewer
# than 14 letters always fails. The dots below are the zeros.
# Expected before the test: each text comes back as it was written.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-audit --no-fund --ignore-scripts knx@2.5.4 > /dev/null

cat > test.js <<'JS'
const types = require('knx/src/dptlib')
const type = types.resolve('DPT16.001')
for (const text of ['Alarm', '21 °C', 'Tür zu']) {
  const telegram = {}
  types.populateAPDU(text, telegram, 'DPT16.001')
  console.log(text, '->', types.fromBuffer(telegram.data, type).replaceAll('\0', '.'))
}
JS
seen=$(node test.js)
echo "$seen"
[ "$seen" = "Alarm -> Alarm.........
21 °C -> 21 0C.........
Tür zu -> T|r zu........" ] || { echo "The behaviour has changed."; exit 1; }
