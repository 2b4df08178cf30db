#!/bin/bash
# Paho for Python 2.1.0 (conda-forge) reports "Normal disconnection" when a broker ends the connection with an error.
#
# In MQTT 5 a DISCONNECT may end right after its Reason Code, or have an empty list of properties (3.14.2.2.1). Paho
# ignores the code in both forms, and passes it to on_disconnect only if the packet has a property as well. A program
# then cannot tell that the broker is shutting down, or that another client has taken its id.
# Expected before the test: on_disconnect gets the broker's code, with or without properties.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
micromamba create -q -y -p "$folder/env" -c conda-forge --no-deps paho-mqtt=2.1.0 > /dev/null
PYTHONPATH=$(dirname "$(find "$folder/env" -type d -name paho)")
export PYTHONPATH

cat > test.py <<'PY'
import socket
import paho.mqtt
import paho.mqtt.client as mqtt

print('Paho', paho.mqtt.__version__)
server = socket.create_server(('127.0.0.1', 0))
endings = {'code only': b'', 'empty properties': b'\x00', 'Reason String': b'\x06\x1f\x00\x03bye'}
for code in 0x8B, 0x8E:
    for form, ending in endings.items():
        reasons = []
        client = mqtt.Client(mqtt.CallbackAPIVersion.VERSION2, 'line1', protocol=mqtt.MQTTv5)
        client.on_disconnect = lambda _client, _data, _flags, reason, _properties: reasons.append(reason)
        client.connect(*server.getsockname())
        with server.accept()[0] as connection:
            connection.recv(1024)
            connection.sendall(b'\x20\x03\x00\x00\x00' + bytes([0xE0, 1 + len(ending), code]) + ending)
            for _ in range(50):
                client.loop(0.1)
                if reasons:
                    break
        print(f'0x{code:X}, {form}: {reasons[0]}, is_failure {reasons[0].is_failure}')
PY
seen=$(timeout 60 python3 test.py)
echo "$seen"
[ "$seen" = "Paho 2.1.0
0x8B, code only: Normal disconnection, is_failure False
0x8B, empty properties: Normal disconnection, is_failure False
0x8B, Reason String: Server shutting down, is_failure True
0x8E, code only: Normal disconnection, is_failure False
0x8E, empty properties: Normal disconnection, is_failure False
0x8E, Reason String: Session taken over, is_failure True" ] || { echo "The behaviour has changed."; exit 1; }
