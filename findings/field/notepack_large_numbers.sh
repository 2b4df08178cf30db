#!/bin/bash
# notepack.io 3.0.1 (npm, MessagePack) changes whole numbers that need more than 64 bits, without an
# error: 2^64 comes back as 0, and -1e19 as a positive number.
#
# It writes each whole number as an integer and cuts off what does not fit. MessagePack has floating
# point numbers for them, which other libraries use.
# Expected before the test: a number that is no 64-bit integer is written as a floating point number.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-audit --no-fund --ignore-scripts notepack.io@3.0.1 > /dev/null

cat > test.js <<'JS'
const { encode, decode } = require('notepack.io')
for (const value of [1.8e19, 2 ** 64, 6.02e23, -1e19]) console.log(value, '->', decode(encode(value)))
JS
seen=$(node test.js)
echo "$seen"
[ "$seen" = "18000000000000000000 -> 18000000000000000000
18446744073709552000 -> 0
6.02e+23 -> 8953898562488369000
-10000000000000000000 -> 8446744073709552000" ] || { echo "The behaviour has changed."; exit 1; }
