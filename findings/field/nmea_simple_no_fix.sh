#!/bin/bash
# nmea-simple 3.3.0 (npm) gives a vehicle without a GPS fix the position 0, 0, in the Gulf of Guinea.
#
# A receiver that has no fix leaves the fields of its sentences empty. The package reads each of them as
# the number 0: position, altitude, speed and course. The time of a GGA sentence becomes 1970-01-01.
# Only `status` and `fixType` tell such a position from a real one.
# Expected before the test: null, or no position at all.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-audit --no-fund --ignore-scripts nmea-simple@3.3.0 > /dev/null

cat > test.js <<'JS'
const { parseNmeaSentence } = require('nmea-simple')
const rmc = parseNmeaSentence('$GPRMC,,V,,,,,,,,,,N*53')
console.log(`RMC: ${rmc.status}, ${rmc.latitude}, ${rmc.longitude}, ${rmc.speedKnots} knots`)
const gga = parseNmeaSentence('$GNGGA,,,,,,0,00,99.99,,,,,,*56')
console.log(`GGA: ${gga.fixType}, ${gga.latitude}, ${gga.longitude}, ${gga.altitudeMeters} m, ` +
  gga.time.toISOString())
JS
seen=$(node test.js)
echo "$seen"
[ "$seen" = "RMC: warning, 0, 0, 0 knots
GGA: none, 0, 0, 0 m, 1970-01-01T00:00:00.000Z" ] || { echo "The behaviour has changed."; exit 1; }
