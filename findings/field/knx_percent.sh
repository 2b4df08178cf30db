#!/bin/bash
# knx 2.5.4 and knxultimate 5.4.0 (npm) read a KNX percentage of DPT 8.010 a hundred times too large, and write
# it a hundred times too small.
#
# The type counts hundredths of a percent, from -327.68 to 327.67 % (KNX standard, 3/7/2), so 12.5 % is 1250 on
# the bus. The packages name the unit "%" and give the 1250 as it is. A written 12.5 arrives as 0.12 %. The
# percentages of other types, such as a humidity (DPT 9.007), are right, so only some devices of a building
# are wrong.
# Expected before the test: 12.5 % in both directions.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-audit --no-fund --ignore-scripts knx@2.5.4 knxultimate@5.4.0 > /dev/null

cat > test.js <<'JS'
const packages = { knx: require('knx/src/dptlib'), knxultimate: require('knxultimate').dptlib }
for (const [name, types] of Object.entries(packages)) {
  for (const id of ['DPT8.010', 'DPT9.007']) {
    const type = types.resolve(id)
    const telegram = {}
    types.populateAPDU(12.5, telegram, id)
    console.log(`${name} ${id}: 04e2 is ${types.fromBuffer(Buffer.from('04e2', 'hex'), type)} ` +
      `${type.subtype.unit}, 12.5 is ${telegram.data.toString('hex')}`)
  }
}
JS
seen=$(node test.js)
echo "$seen"
[ "$seen" = "knx DPT8.010: 04e2 is 1250 %, 12.5 is 000c
knx DPT9.007: 04e2 is 12.5 %, 12.5 is 04e2
knxultimate DPT8.010: 04e2 is 1250 %, 12.5 is 000c
knxultimate DPT9.007: 04e2 is 12.5 %, 12.5 is 04e2" ] || { echo "The behaviour has changed."; exit 1; }
