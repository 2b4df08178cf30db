#!/bin/bash
# node-opcua-json 2.187.26 (npm) turns a missing sample in an array of measurements into 0.
#
# NaN stands for a sample that could not be measured. OPC UA writes it as the text "NaN" in JSON, and infinity
# as "Infinity" (OPC 10000-6, 5.4.2.4). The package leaves both to JSON.stringify(), which writes null, and
# reads null as 0. A vibration or pressure curve that is sent over MQTT has drops to 0 where it had gaps, and
# other programs refuse the null.
# Expected before the test: "NaN" and "Infinity", and the same values after reading.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-audit --no-fund --ignore-scripts node-opcua-json@2.187.26 \
  node-opcua-variant@2.187.19 > /dev/null

cat > test.js <<'JS'
const { JsonEncodingScheme, opcuaJsonDecodeVariant, opcuaJsonEncodeVariant } = require('node-opcua-json')
const { DataType, Variant, VariantArrayType } = require('node-opcua-variant')
const value = new Float64Array([4.5, NaN, 4.7, Infinity])
const curve = new Variant({ dataType: DataType.Double, arrayType: VariantArrayType.Array, value })
for (const scheme of ['DeprecatedReversible', 'Verbose', 'Compact']) {
  const json = JSON.stringify(opcuaJsonEncodeVariant(curve, JsonEncodingScheme[scheme], []))
  console.log(json, '->', opcuaJsonDecodeVariant(JSON.parse(json), null, []).value.join(' '))
}
JS
seen=$(node test.js)
echo "$seen"
[ "$seen" = '{"Type":11,"Body":[4.5,null,4.7,null]} -> 4.5 0 4.7 0
{"UaType":11,"Value":[4.5,null,4.7,null]} -> 4.5 0 4.7 0
{"UaType":11,"Value":[4.5,null,4.7,null]} -> 4.5 0 4.7 0' ] || { echo "The behaviour has changed."; exit 1; }
