#!/bin/bash
# influx-line-protocol-parser 0.2.0 (npm) loses text with a blank, a comma or an equals sign, and shows
# its own placeholders where a name or a tag has such a character.
#
# Telegraf publishes in this format by default, so a program that reads its messages from a broker gets
# 'pump#c#' for the measurement 'pump,1', and no value at all for state="not ready".
# Expected before the test: quotes and backslashes are read as InfluxDB writes them.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-audit --no-fund --ignore-scripts influx-line-protocol-parser@0.2.0 > /dev/null

cat > test.js <<'JS'
const { parse } = require('influx-line-protocol-parser')
const lines = ['pump state="ready"', 'pump state="not ready"', 'pump state="a,b"', 'pump state="a=b"',
  'pump\\,1 rpm=900', 'pump,hall=hall\\ 3 rpm=900', 'pump count=5u']
for (const line of lines) {
  const { measurement, tags, fields } = parse(line)
  console.log(line, '->', JSON.stringify({ measurement, tags, fields }))
}
JS
seen=$(node test.js)
echo "$seen"
[ "$seen" = "$(cat <<'SEEN'
pump state="ready" -> {"measurement":"pump","tags":[],"fields":[{"state":"ready"}]}
pump state="not ready" -> {"measurement":"pump","tags":[],"fields":[{}]}
pump state="a,b" -> {"measurement":"pump","tags":[],"fields":[{},{}]}
pump state="a=b" -> {"measurement":"pump","tags":[],"fields":[{}]}
pump\,1 rpm=900 -> {"measurement":"pump#c#","tags":[{}],"fields":[{"rpm":900}]}
pump,hall=hall\ 3 rpm=900 -> {"measurement":"pump","tags":[{"hall":"hall#c#"}],"fields":[{}]}
pump count=5u -> {"measurement":"pump","tags":[],"fields":[{}]}
SEEN
)" ] || { echo "The behaviour has changed."; exit 1; }
