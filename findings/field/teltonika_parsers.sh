#!/bin/bash
# Two parsers of npm for the trackers of Teltonika get a field wrong: teltonika-parser 0.0.15 the key of the
# driver, and complete-teltonika-parser 0.3.4 the altitude.
#
# Codec 8 sends the driver's key (iButton, I/O element 78) as a whole number of 8 bytes. teltonika-parser takes it
# for a floating point number, which is nearly zero here, so no driver is recognised. The altitude is a signed
# number. complete-teltonika-parser puts a truck 12 m below sea level, in a polder, at 65,524 m.
# Expected before the test: -12 m and the key 0102030405060708 from both.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-audit --no-fund --ignore-scripts teltonika-parser@0.0.15 \
  complete-teltonika-parser@0.3.4 > /dev/null

cat > test.js <<'JS'
const Parser = require('teltonika-parser')
const { ProtocolParser } = require('complete-teltonika-parser')
const packet = ['00000000 0000002a 08 01', // Length, codec, number of records
  '0000018bcfe56800 00', // Time, priority
  '02faf080 1f4d9a80 fff4 005a 09 0032', // Longitude, latitude, altitude, angle, satellites, speed
  '00 01 00 00 00 01 4e 0102030405060708', // One I/O element, which has 8 bytes
  '01 0000fecc'].join('').replaceAll(' ', '')

const [first] = new Parser(Buffer.from(packet, 'hex')).getAvl().records
console.log(`teltonika-parser: ${first.gps.altitude} m, key ${first.ioElements[0].value}`)
const [second] = new ProtocolParser(packet).Content.AVL_Datas
const key = BigInt(second.IOelement.Elements[78]).toString(16).padStart(16, '0')
console.log(`complete-teltonika-parser: ${second.GPSelement.Altitude} m, key ${key}`)
JS
seen=$(node test.js)
echo "$seen"
[ "$seen" = "teltonika-parser: -12 m, key 8.20788039913184e-304
complete-teltonika-parser: 65524 m, key 0102030405060708" ] || { echo "The behaviour has changed."; exit 1; }
