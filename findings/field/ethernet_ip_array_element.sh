#!/bin/bash
# st-ethernet-ip 2.7.5 (npm) makes no write request for a group of tags in which one element of an array was changed.
# It also shows the new number as the value in the PLC.
#
# After a read, `value` and `controller_value` of a tag are the same array. `tag.value[1] = 99` changes both.
# writeTagGroup() sends only the tags in which the two differ, so the setpoint does not reach the Allen-Bradley PLC.
# Another read separates the arrays, and the next write of the group then sends it. scan() reads before it writes, so
# it hides the fault. The test gives the tag a PLC's answer and counts the requests that writeTagGroup() would send.
# Expected before the test: one request in both cases, and controller_value 10,20,30 until it is sent.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-audit --no-fund --ignore-scripts st-ethernet-ip@2.7.5 > /dev/null

cat > test.js <<'JS'
const { Tag, TagGroup } = require('st-ethernet-ip')
const answer = () => Buffer.from('c400' + '0a000000' + '14000000' + '1e000000', 'hex') // DINT: 10, 20, 30.
async function change (name, how) {
  const tag = new Tag('Setpoints', null, null, 0, 1, 3)
  const group = new TagGroup()
  group.add(tag)
  tag.parseReadMessageResponse(answer())
  how(tag)
  await new Promise(resolve => setTimeout(resolve, 50))
  const requests = group.generateWriteMessageRequests().length
  console.log(`${name}: write requests ${requests}, controller_value ${tag.controller_value}`)
  if (requests) return
  tag.parseReadMessageResponse(answer())
  console.log(`  after the next read: value ${tag.value}, controller_value ${tag.controller_value}, ` +
    `write requests ${group.generateWriteMessageRequests().length}`)
}
change('a new array', tag => { tag.value = [10, 99, 30] })
  .then(() => change('one element', tag => { tag.value[1] = 99 }))
JS
seen=$(timeout 60 node test.js)
echo "$seen"
[ "$seen" = "a new array: write requests 1, controller_value 10,20,30
one element: write requests 0, controller_value 10,99,30
  after the next read: value 10,99,30, controller_value 10,20,30, write requests 1" ] ||
  { echo "The behaviour has changed."; exit 1; }
