#!/bin/bash
# node-opcua-json 2.187.26 (npm) leaves out each zero in the compact encoding of OPC UA, and cannot read the
# result itself: 0 °C comes back as null, and a whole number 0 or `false` throws an error.
#
# In this encoding a structure leaves out the fields that have the default of their type, but a Variant only a
# value that is null (OPC 10000-6, 5.4.2.17). The package is made for OPC UA over MQTT, where a machine that stands
# still or an open contact is an everyday message. Its documentation mentions the missing zeros, and says that
# decoding is unaffected.
# Expected before the test: each value comes back as it was written.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-audit --no-fund --ignore-scripts node-opcua-json@2.187.26 \
  node-opcua-variant@2.187.19 > /dev/null

cat > test.js <<'JS'
const { JsonEncodingScheme, opcuaJsonDecodeVariant, opcuaJsonEncodeVariant } = require('node-opcua-json')
const { DataType, Variant, VariantArrayType } = require('node-opcua-variant')
function relay (type, value, scheme) {
  const variant = new Variant({ dataType: DataType[type], arrayType: VariantArrayType.Scalar, value })
  const json = JSON.stringify(opcuaJsonEncodeVariant(variant, JsonEncodingScheme[scheme], []))
  try {
    return `${json} -> ${opcuaJsonDecodeVariant(JSON.parse(json), null, []).value}`
  } catch (error) {
    return `${json} -> throws`
  }
}
for (const [type, value] of [['Double', 0.5], ['Double', 0], ['Int32', 0], ['Boolean', false]]) {
  console.log(`${type} ${value}: ${relay(type, value, 'Verbose')}, ${relay(type, value, 'Compact')}`)
}
JS
seen=$(node test.js)
echo "$seen"
[ "$seen" = 'Double 0.5: {"UaType":11,"Value":0.5} -> 0.5, {"UaType":11,"Value":0.5} -> 0.5
Double 0: {"UaType":11,"Value":0} -> 0, {"UaType":11} -> null
Int32 0: {"UaType":6,"Value":0} -> 0, {"UaType":6} -> throws
Boolean false: {"UaType":1,"Value":false} -> false, {"UaType":1} -> throws' ] ||
  { echo "The behaviour has changed."; exit 1; }
