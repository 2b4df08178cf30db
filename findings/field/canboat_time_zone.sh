#!/bin/bash
# @canboat/canboatjs 3.20.0 (npm) gets the time zone of Newfoundland wrong, in both directions.
#
# On the NMEA 2000 network of a ship, PGN 129033 gives the local time in minutes from UTC, here -210. The package
# reads it as "-4:-30:00". If a gateway sends that back, the clocks of the ship are an hour slow. Written as
# "-03:30:00", it becomes 2 h 30 min. Zones east of Greenwich and those of whole hours are right, so only the
# ferries of St. John's, or of the Marquesas, see it.
# Expected before the test: "-03:30:00", and -210 again.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-audit --no-fund --ignore-scripts @canboat/canboatjs@3.20.0 > /dev/null

cat > test.js <<'JS'
const { encodeActisense, FromPgn, toPgn } = require('@canboat/canboatjs')
const parser = new FromPgn({ useCamel: false })
function write (offset) {
  const fields = { Date: '2024.02.29', Time: '12:00:00', 'Local Offset': offset }
  return toPgn({ pgn: 129033, fields }).readInt16LE(6)
}
function read (minutes) {
  const data = Buffer.from('464d00105e0e0000', 'hex') // Date and time; the offset follows.
  data.writeInt16LE(minutes, 6)
  const message = { pgn: 129033, data, timestamp: '2024-02-29T12:00:00.000Z', prio: 3, src: 1, dst: 255 }
  return parser.parseString(encodeActisense(message)).fields['Local Offset']
}
for (const [minutes, offset] of [[330, '05:30:00'], [-300, '-05:00:00'], [-210, '-03:30:00']]) {
  console.log(`${minutes} is read as ${read(minutes)} and sent back as ${write(read(minutes))}; ` +
    `${offset} is written as ${write(offset)}`)
}
JS
seen=$(node test.js)
echo "$seen"
[ "$seen" = "330 is read as 05:30:00 and sent back as 330; 05:30:00 is written as 330
-300 is read as -5:00:00 and sent back as -300; -05:00:00 is written as -300
-210 is read as -4:-30:00 and sent back as -270; -03:30:00 is written as -150" ] ||
  { echo "The behaviour has changed."; exit 1; }
