#!/bin/bash
# candied 2.2.0 (npm) decodes CAN signals in Motorola byte order wrongly, and reports multiplexed signals
# that are not in the frame.
#
# In a DBC file the start bit of a Motorola signal is its most significant bit, so the speed below is
# 0x1234 in the bytes 4 and 5. The package takes the start bit for the least significant one. Temperature is there only if Kind is 0, Pressure only if it is 1: each frame
# gives both, with the bytes of the other.
# Expected before the test: speed 4660, and one of the two multiplexed signals.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-audit --no-fund --ignore-scripts candied@2.2.0 > /dev/null

cat > truck.dbc <<'DBC'
VERSION ""

NS_ :

BS_:

BU_: ECU

BO_ 256 Motion: 8 ECU
 SG_ Intel : 0|16@1+ (1,0) [0|0] "" ECU
 SG_ Speed : 39|16@0+ (1,0) [0|0] "" ECU

BO_ 257 Sensor: 8 ECU
 SG_ Kind M : 0|8@1+ (1,0) [0|0] "" ECU
 SG_ Temperature m0 : 8|8@1+ (1,0) [0|0] "" ECU
 SG_ Pressure m1 : 8|8@1+ (1,0) [0|0] "" ECU
DBC
cat > test.js <<'JS'
const { Dbc, Can } = require('candied')
const can = new Can()
can.database = new Dbc().load(require('fs').readFileSync('truck.dbc', 'utf8'))
function show (id, bytes) {
  const signals = can.decode(can.createFrame(id, bytes)).boundSignals
  console.log([...signals].map(([name, signal]) => `${name}=${signal.value}`).join(' '))
}
show(256, [0x34, 0x12, 0, 0, 0x12, 0x34, 0, 0])
show(257, [0, 21, 0, 0, 0, 0, 0, 0])
show(257, [1, 99, 0, 0, 0, 0, 0, 0])
JS
seen=$(node test.js)
echo "$seen"
[ "$seen" = "Intel=4660 Speed=0
Kind=0 Temperature=21 Pressure=21
Kind=1 Temperature=99 Pressure=99" ] || { echo "The behaviour has changed."; exit 1; }
