#!/bin/bash
# lora-packet 0.9.3 (npm) leaves a placeholder instead of the integrity code (MIC) in a LoRaWAN frame without a port.
# The receiver has to drop such a frame.
#
# If a frame has no payload, it needs no port. A bare acknowledgement is such a frame, and so is one that only carries
# MAC commands in its header. The README says that fromFields() calculates the MIC if it gets the network key. It does
# so only if the frame has a port. No error is raised. A call of recalculateMIC() afterwards repairs the frame.
# Expected before the test: all frames pass verifyMIC().
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-audit --no-fund --ignore-scripts lora-packet@0.9.3 > /dev/null

cat > test.js <<'JS'
const lora = require('lora-packet')
const applicationKey = Buffer.alloc(16, 1)
const networkKey = Buffer.alloc(16, 2)
const header = { MType: 'Unconfirmed Data Down', DevAddr: Buffer.from('01020304', 'hex'), FCnt: 7, payload: '' }
const build = fields => lora.fromFields({ ...header, ...fields }, applicationKey, networkKey)
function receive (name, frame) {
  const received = lora.fromWire(frame.getPHYPayload())
  const good = lora.verifyMIC(received, networkKey)
  console.log(`${name}: ${good ? 'accepted' : 'refused, the MIC is ' + received.MIC.toString('hex')}`)
}
receive('with a payload', build({ FCtrl: { ACK: true }, payload: 'on' }))
const acknowledgement = build({ FCtrl: { ACK: true } })
receive('acknowledgement', acknowledgement)
receive('MAC command', build({ FOpts: '06' })) // DevStatusReq
lora.recalculateMIC(acknowledgement, networkKey)
receive('acknowledgement after recalculateMIC()', acknowledgement)
JS
seen=$(timeout 60 node test.js)
echo "$seen"
[ "$seen" = "with a payload: accepted
acknowledgement: refused, the MIC is eeeeeeee
MAC command: refused, the MIC is eeeeeeee
acknowledgement after recalculateMIC(): accepted" ] ||
  { echo "The behaviour has changed."; exit 1; }
