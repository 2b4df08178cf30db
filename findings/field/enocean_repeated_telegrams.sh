#!/bin/bash
# enocean-js 0.1.0 (npm) cannot decode the telegram of a rocker switch or a window handle that has come through a
# repeater.
#
# The lower four bits of the status byte count the repeaters (EnOcean Radio Protocol 1). Two of the upper bits tell
# which layout the data of a switch has. The package compares the whole byte, finds no layout, and returns undefined.
# A switch thus works beside the gateway and fails in a far room. A temperature sensor works from there, because its
# profile does not depend on the status.
# Expected before the test: the same values with and without a repeater.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-audit --no-fund --ignore-scripts enocean-js@0.1.0 > /dev/null

cat > test.js <<'JS'
const { RadioERP1 } = require('enocean-js')
const print = console.log
console.log = () => {} // The package prints the payload when it finds no layout.
const devices = [
  ['switch', 'f6-02-01', 0xf6, '30', 0x30, values => values.EB.description],
  ['handle', 'f6-10-00', 0xf6, 'f0', 0x20, values => values.WIN.description],
  ['temperature', 'a5-02-05', 0xa5, '00006608', 0x00, values => values.TMP.value.toFixed(1)]]
for (const [name, profile, rorg, payload, status, show] of devices) {
  const results = [0, 1, 2].map(repeaters => {
    const values = RadioERP1.from({ rorg, payload, id: '01020304', status: status + repeaters }).decode(profile)
    return values ? show(values) : 'undefined'
  })
  print(`${name} after 0, 1 and 2 repeaters: ${results.join(', ')}`)
}
JS
seen=$(node test.js)
echo "$seen"
[ "$seen" = "switch after 0, 1 and 2 repeaters: pressed, undefined, undefined
handle after 0, 1 and 2 repeaters: down, undefined, undefined
temperature after 0, 1 and 2 repeaters: 24.0, 24.0, 24.0" ] || { echo "The behaviour has changed."; exit 1; }
