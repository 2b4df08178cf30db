#!/bin/bash
# omron-fins 0.5.0 (npm) sends wrong values when it writes several index registers of an Omron PLC at once. The first
# register gets the last value, and the others get 0.
#
# An index register (IR) has 4 bytes. The package puts each value at the start of the data, over the one before it. The
# request has the right length, so nothing shows the fault. One register alone is right, and so are words of 2 bytes.
# Expected before the test: 1,2,3 for both kinds of memory.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-audit --no-fund --ignore-scripts omron-fins@0.5.0 > /dev/null

cat > test.js <<'JS'
const fins = require('omron-fins')
const cases = [['D0', [1, 2, 3], 2], ['IR0', [1], 4], ['IR0', [1, 2, 3], 4]]
let received
const plc = require('dgram').createSocket('udp4').on('message', request => received(request))
plc.bind(0, '127.0.0.1', async () => {
  const client = fins.FinsClient(plc.address().port, '127.0.0.1', { protocol: 'udp', MODE: 'CS', timeout: 30000 })
  await new Promise(resolve => client.on('open', resolve))
  for (const [address, values, size] of cases) {
    const request = await new Promise(resolve => { received = resolve; client.write(address, values) })
    const sent = [] // The data follow the header, the command, the address and the count.
    for (let at = 18; at < request.length; at += size) sent.push(request.readUIntBE(at, size))
    console.log(`${address} = ${values} is sent as ${sent}`)
  }
  process.exit()
})
JS
seen=$(timeout 60 node test.js)
echo "$seen"
[ "$seen" = "D0 = 1,2,3 is sent as 1,2,3
IR0 = 1 is sent as 1
IR0 = 1,2,3 is sent as 3,0,0" ] ||
  { echo "The behaviour has changed."; exit 1; }
