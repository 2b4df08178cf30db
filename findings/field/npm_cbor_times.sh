#!/bin/bash
# Three CBOR packages of npm change the time of a message: cbor-sync 1.0.4 reads a date of this year as one of
# January 1970, and borc 3.0.0 and @stablelib/cbor 2.0.4 lose the milliseconds.
#
# Tag 1 is a time in seconds, also with a fraction (RFC 8949, 3.4.2). cbor-sync takes it for milliseconds. borc
# rounds to seconds when it writes, so some measurements come from the future. @stablelib/cbor cuts the milliseconds
# off. Events within a second lose their order.
# Expected before the test: all read and write the same time as the package cbor.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-audit --no-fund --ignore-scripts cbor@10.0.12 cbor-sync@1.0.4 borc@3.0.0 \
  @stablelib/cbor@2.0.4 > /dev/null

cat > test.js <<'JS'
const cbor = require('cbor')
const time = new Date('2024-02-29T12:00:00.600Z')
for (const name of ['cbor-sync', 'borc', '@stablelib/cbor']) {
  const { encode, decode } = require(name)
  const written = cbor.decodeFirstSync(Buffer.from(encode(time)))
  console.log(`${name}: reads ${decode(cbor.encode(time)).toISOString()}, writes ${written.toISOString()}`)
}
JS
seen=$(node test.js)
echo "$seen"
[ "$seen" = "cbor-sync: reads 1970-01-20T18:46:48.000Z, writes 2024-02-29T12:00:00.600Z
borc: reads 2024-02-29T12:00:00.600Z, writes 2024-02-29T12:00:01.000Z
@stablelib/cbor: reads 2024-02-29T12:00:00.600Z, writes 2024-02-29T12:00:00.000Z" ] ||
  { echo "The behaviour has changed."; exit 1; }
