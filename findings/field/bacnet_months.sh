#!/bin/bash
# node-bacnet 0.2.4 (npm) is a month off in each BACnet date that it writes or reads.
#
# BACnet counts the months from 1 (ASHRAE 135, 20.2.12), JavaScript from 0, and the package copies the number.
# A time synchronization in June sets the controllers of a building to May, and the schedules for holidays
# and heating follow. The last day of January is read as 2 March. Two programs with this package notice
# nothing. bacstack 0.0.1-beta.14, from which it comes, does the same; @bacnet-js/client 3.3.2 does not.
# Expected before the test: month 6, and 31 January.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-audit --no-fund --ignore-scripts node-bacnet@0.2.4 > /dev/null

cat > test.js <<'JS'
const udp = require('dgram')
const { once } = require('events')
const Client = require('node-bacnet')
async function test () {
  const client = new Client({ port: 31478, interface: '127.0.0.1' })
  const controller = udp.createSocket('udp4')
  controller.bind(0, '127.0.0.1')
  await Promise.all([once(client, 'listening'), once(controller, 'listening')])

  client.timeSync(`127.0.0.1:${controller.address().port}`, new Date(2024, 5, 15, 12, 0, 0))
  const [request] = await once(controller, 'message')
  const date = request.indexOf(0xa4) + 1 // The tag of a date; then year, month, day and weekday.
  console.log(`writes 15 June 2024 as year ${1900 + request[date]}, month ${request[date + 1]}, ` +
    `day ${request[date + 2]}`)

  Buffer.from([2024 - 1900, 1, 31, 3]).copy(request, date)
  controller.send(request, 31478, '127.0.0.1')
  const [event] = await once(client, 'timeSync')
  console.log(`reads year 2024, month 1, day 31 as ${event.payload.value.toDateString()}`)
  process.exit()
}
test()
JS
seen=$(timeout 20 node test.js)
echo "$seen"
[ "$seen" = "writes 15 June 2024 as year 2024, month 5, day 15
reads year 2024, month 1, day 31 as Sat Mar 02 2024" ] || { echo "The behaviour has changed."; exit 1; }
