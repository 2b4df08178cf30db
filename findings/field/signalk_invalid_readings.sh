#!/bin/bash
# @signalk/nmea0183-signalk 3.20.1 (npm) passes on a position and an engine speed that the instrument has marked as
# invalid.
#
# The status V in a sentence of NMEA 0183 means that its data are not valid. The package drops such sentences of the
# types GLL and ROT. It ignores the status in RMC and RPM. The position of a receiver without a fix then counts as the
# present one. An engine whose sensor has failed is reported as standing still.
# Expected before the test: nothing, or null, for all four sentences.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-audit --no-fund --ignore-scripts @signalk/nmea0183-signalk@3.20.1 > /dev/null

cat > test.js <<'JS'
const exported = require('@signalk/nmea0183-signalk')
const parser = new (exported.default ?? exported)()
for (const [body, name] of [
  ['GPGLL,5400.000,N,01000.000,E,120000,V,N', 'position'],
  ['GPRMC,120000,V,5400.000,N,01000.000,E,5.0,84.4,010324,,,N', 'position'],
  ['IIROT,30,V', 'rateOfTurn'],
  ['IIRPM,E,1,,,V', 'revolutions']
]) {
  const sum = Buffer.from(body).reduce((a, b) => a ^ b).toString(16).toUpperCase().padStart(2, 0)
  const found = parser.parse(`$${body}*${sum}`)?.updates[0].values.find(({ path }) => path.endsWith(name))
  const text = found ? `${name} ${JSON.stringify(found.value).replaceAll('"', '')}` : 'nothing'
  console.log(`${body.slice(2, 5)}: ${text}`)
}
JS
seen=$(timeout 60 node test.js)
echo "$seen"
[ "$seen" = "GLL: nothing
RMC: position {latitude:54,longitude:10}
ROT: nothing
RPM: revolutions 0" ] ||
  { echo "The behaviour has changed."; exit 1; }
