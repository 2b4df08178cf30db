#!/bin/bash
# ntfy 2.21.0: a message of the documented maximum size is refused, and a template changes its data.
#
# The manual allows 4,096 bytes, but a body of exactly that size already counts as an attachment. A
# server without attachments, which is the default, responds with status 400. A sender that cuts long
# texts to the documented limit therefore loses all of them. Cut them to 4,095 bytes.
# A template turns a backslash and an "n" into a line break even inside the values that it inserts,
# as in the path C:\new. A plain body keeps them.
# Expected before the test: 4,096 bytes are accepted, and inserted values are unchanged.
# The script needs micromamba.
set -euo pipefail
folder=$(mktemp -d)
server=
stop() {
  [ -z "$server" ] || { kill "$server"; wait "$server" 2> /dev/null || true; }
  rm -rf "$folder"
}
trap stop EXIT
cd "$folder"
micromamba create -q -y -p "$folder/env" -c conda-forge ntfy=2.21.0 > /dev/null

address=127.0.0.1:32586
env/bin/ntfy serve --listen-http $address > log 2>&1 &
server=$!
for ((i = 0; i < 100; ++i)); do curl -sf $address/v1/health > /dev/null && break; sleep 0.1; done

status_for() {
  head -c "$1" /dev/zero | tr '\0' x | curl -s -o /dev/null -w '%{http_code}' -d @- $address/topic
}
message_of() { curl -s "$@" $address/topic | grep -o '"message":"[^"]*"'; }
seen="4095 bytes: $(status_for 4095)
4096 bytes: $(status_for 4096)
plain: $(message_of -d 'C:\new')
template: $(message_of -H 'Template: yes' -H 'Message: {{.path}}' -d '{"path":"C:\\new"}')"
echo "$seen"
[ "$seen" = '4095 bytes: 200
4096 bytes: 400
plain: "message":"C:\\new"
template: "message":"C:\new"' ] || { echo "The behaviour has changed."; exit 1; }
