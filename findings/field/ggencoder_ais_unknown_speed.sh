#!/bin/bash
# ggencoder 1.0.10 (npm) gives the speed of a ship that does not know it as 102.3 knots, its course as
# 360 and its heading as 511 degrees, and calls the message valid.
#
# These are the codes of AIS for "not available" (ITU-R M.1371, position report). Transponders without a
# compass send them all the time, so an alarm for speed goes off in a harbour where nothing moves.
# Expected before the test: what is not available is left out, or null.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-audit --no-fund --ignore-scripts ggencoder@1.0.10 > /dev/null

cat > test.js <<'JS'
const { AisDecode } = require('ggencoder')
const reports = {
  'under way': '!AIVDM,1,1,,A,142O55hP0u:l8p1db=@2lR<D0000,0*03',
  'position only': '!AIVDM,1,1,,A,142O55hP?w:l8p1db=@>4?vD0000,0*7D'
}
for (const [what, line] of Object.entries(reports)) {
  const { valid, lon, lat, sog, cog, hdg } = new AisDecode(line)
  console.log(`${what}: valid ${valid}, ${lon} ${lat}, speed ${sog}, course ${cog}, heading ${hdg}`)
}
JS
seen=$(node test.js)
echo "$seen"
[ "$seen" = "under way: valid true, 151.2 -33.8, speed 6.1, course 72.2, heading 70
position only: valid true, 151.2 -33.8, speed 102.3, course 360, heading 511" ] ||
  { echo "The behaviour has changed."; exit 1; }
