#!/bin/bash
# ais-stream-decoder 2.1.2 (npm) gives a wrong rate of turn for a ship that turns right, and none for a ship that turns
# left.
#
# AIS sends 4.733 times the square root of the degrees a minute, with the sign of the turn. A decoder has to divide and
# square. The package divides and takes the root again. A hard turn then looks like a slight one. A negative field has
# no root and becomes null, which is also the package's value for "not available".
# Expected before the test: the degrees a minute, or the field as it was sent.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-audit --no-fund --ignore-scripts ais-stream-decoder@2.1.2 > /dev/null

cat > test.js <<'JS'
const exported = require('ais-stream-decoder')
const Decoder = exported.default ?? exported
function report (turn) { // Type 1: an invented ship at 54 N, 10 E with 10 knots.
  const fields = [[1, 6], [0, 2], [211000000, 30], [0, 4], [turn & 255, 8], [100, 10], [0, 1], [6000000, 28],
    [32400000, 27], [900, 12], [90, 9], [0, 6], [0, 25]]
  const bits = fields.map(([value, size]) => value.toString(2).padStart(size, 0)).join('')
  const text = String.fromCharCode(...bits.match(/.{6}/g).map(six => parseInt(six, 2)).map(n => n + (n < 40 ? 48 : 56)))
  const body = `AIVDM,1,1,,A,${text},0`
  return `!${body}*${Buffer.from(body).reduce((a, b) => a ^ b).toString(16).toUpperCase().padStart(2, 0)}`
}
const turns = [15, 52, 126, -52]
const decoder = new Decoder()
let next = 0
decoder.on('data', text => {
  const turn = turns[next++]
  const meant = Math.round(Math.sign(turn) * (turn / 4.733) ** 2)
  console.log(`field ${turn}, ${meant} degrees a minute: ${JSON.parse(text).rateOfTurn?.toFixed(1) ?? null}`)
})
for (const turn of turns) decoder.write(report(turn))
JS
seen=$(timeout 60 node test.js)
echo "$seen"
[ "$seen" = "field 15, 10 degrees a minute: 1.8
field 52, 121 degrees a minute: 3.3
field 126, 709 degrees a minute: 5.2
field -52, -121 degrees a minute: null" ] ||
  { echo "The behaviour has changed."; exit 1; }
