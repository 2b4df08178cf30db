#!/bin/bash
# paho_c_sub and paho_cs_sub of Paho C 1.3.12 (Debian 12) connect again after a lost connection, but do not subscribe
# again.
#
# Both ask for a clean session, so the broker has no subscription for them after that. They keep running and stay
# connected, but no message can reach them. Below, the broker closes the first connection without DISCONNECT, and
# each connection is watched until it has been quiet for 4 s.
# Expected before the test: a SUBSCRIBE on each connection.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
apt-get download -q libpaho-mqtt1.3=1.3.12-1 paho.mqtt.c-examples=1.3.12-1 > /dev/null 2>&1
for package in *.deb; do dpkg -x "$package" root; done
LD_LIBRARY_PATH=$(find "$folder/root" -name libpaho-mqtt3a.so.1 -printf '%h')
export LD_LIBRARY_PATH

cat > test.py <<'PY'
import socket, subprocess

def watch(connection):
    connection.settimeout(4)
    packets = ['CONNECT, clean' if connection.recv(1024)[9] & 2 else 'CONNECT, lasting']
    connection.sendall(b'\x20\x02\x00\x00')
    for _ in range(5):
        try:
            packet = connection.recv(1024)
        except TimeoutError:
            break
        if packet[:1] == b'\x82':
            connection.sendall(b'\x90\x03' + packet[2:4] + b'\x00')
        packets.append({b'\x82': 'SUBSCRIBE', b'': 'closed'}.get(packet[:1], packet.hex()))
    return '; '.join(packets)

for program in 'paho_c_sub', 'paho_cs_sub':
    server = socket.create_server(('127.0.0.1', 0))
    server.settimeout(15)
    command = f'root/usr/bin/{program} -t alarms -h 127.0.0.1 -p {server.getsockname()[1]} -V 311 -k 60'
    client = subprocess.Popen(command.split(), stdout=subprocess.DEVNULL)
    try:
        for number in 1, 2:
            with server.accept()[0] as connection:
                print(f'{program}, connection {number}: {watch(connection)}')
    finally:
        client.kill()
        client.wait()
PY
seen=$(timeout 120 python3 test.py)
echo "$seen"
[ "$seen" = "paho_c_sub, connection 1: CONNECT, clean; SUBSCRIBE
paho_c_sub, connection 2: CONNECT, clean
paho_cs_sub, connection 1: CONNECT, clean; SUBSCRIBE
paho_cs_sub, connection 2: CONNECT, clean" ] || { echo "The behaviour has changed."; exit 1; }
