#!/bin/bash
# Paho C 1.3.12 (Debian 12) connects with MQTT 3.1.1, but comes back with MQTT 3.1 after its first lost connection.
#
# This is the asynchronous client with automaticReconnect and MQTTVersion left at its default, which is meant to fall
# back to 3.1 only if 3.1.1 fails. Here the broker accepts every CONNECT, and closes the first connection after a
# second. A client that sets MQTTVersion to MQTTVERSION_3_1_1 keeps its version.
# Expected before the test: the client comes back with the version that it had.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
apt-get download -q libpaho-mqtt1.3=1.3.12-1 libpaho-mqtt-dev=1.3.12-1 > /dev/null 2>&1
for package in *.deb; do dpkg -x "$package" root; done
LD_LIBRARY_PATH=$(find "$folder/root" -name libpaho-mqtt3a.so.1 -printf '%h')
export LD_LIBRARY_PATH

cat > client.c <<'C'
#include <MQTTAsync.h>
#include <string.h>
#include <unistd.h>

int main(int argc, char** argv) {
  MQTTAsync client;
  MQTTAsync_connectOptions options = MQTTAsync_connectOptions_initializer;
  options.automaticReconnect = 1;
  if (strcmp(argv[2], "default") != 0) options.MQTTVersion = MQTTVERSION_3_1_1;
  MQTTAsync_create(&client, argv[1], "line1", MQTTCLIENT_PERSISTENCE_NONE, NULL);
  MQTTAsync_connect(client, &options);
  sleep(40);
}
C
gcc client.c -o client -Iroot/usr/include -L"$LD_LIBRARY_PATH" -lpaho-mqtt3a

cat > test.py <<'PY'
import socket, subprocess, time

for setting in 'default', 'MQTTVERSION_3_1_1':
    server = socket.create_server(('127.0.0.1', 0))
    server.settimeout(15)
    client = subprocess.Popen(['./client', f'tcp://127.0.0.1:{server.getsockname()[1]}', setting])
    versions = []
    try:
        for _ in range(2):
            with server.accept()[0] as connection:
                connect = connection.recv(1024)
                end = 4 + connect[3]  # The protocol level follows the protocol name.
                versions.append(f'{connect[4:end].decode()} level {connect[end]}')
                connection.sendall(b'\x20\x02\x00\x00')
                time.sleep(1)
    finally:
        client.kill()
        client.wait()
    print(f'{setting}:', ', then '.join(versions))
PY
seen=$(timeout 90 python3 test.py)
echo "$seen"
[ "$seen" = "default: MQTT level 4, then MQIsdp level 3
MQTTVERSION_3_1_1: MQTT level 4, then MQTT level 4" ] || { echo "The behaviour has changed."; exit 1; }
