#!/bin/bash
# time-aware-polyline 0.2.2 (npm) sends a vehicle back in time when a GPS receiver gives more than whole seconds.
#
# The package packs the track of a vehicle, with the time of each point, into a short text. It stores the seconds
# from point to point, and where half a second or more is left over, they become negative. In the second track
# below, a point 10.5 s after the first comes out 11 s before it, and all later ones are 21 s early. With times in
# milliseconds this happens at every other point and adds up. The documentation names no such limit.
# Expected before the test: times that are at most a second off.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-audit --no-fund --ignore-scripts time-aware-polyline@0.2.2 > /dev/null

cat > test.js <<'JS'
const { TimeAwareEncoder } = require('time-aware-polyline')
const encoder = new TimeAwareEncoder()
function relay (...times) {
  const track = times.map((time, i) => [52.5, 13.4 + i / 1000, `2024-02-29T${time}Z`])
  const points = encoder.decodeTimeAwarePolyline(encoder.encodeTimeAwarePolyline(track))
  console.log(times.join(' '), '->', points.map(([, , time]) => time.slice(11, 19)).join(' '))
}
relay('12:00:00', '12:00:10', '12:00:20', '12:30:00')
relay('12:00:00', '12:00:10.5', '12:00:20.5', '12:30:00.5')
relay('12:00:00.1', '12:00:09.9', '12:00:20.6', '12:30:00.2')
JS
seen=$(node test.js)
echo "$seen"
[ "$seen" = "12:00:00 12:00:10 12:00:20 12:30:00 -> 12:00:00 12:00:10 12:00:20 12:30:00
12:00:00 12:00:10.5 12:00:20.5 12:30:00.5 -> 12:00:00 11:59:49 11:59:59 12:29:39
12:00:00.1 12:00:09.9 12:00:20.6 12:30:00.2 -> 12:00:00 11:59:50 11:59:39 11:29:59" ] ||
  { echo "The behaviour has changed."; exit 1; }
