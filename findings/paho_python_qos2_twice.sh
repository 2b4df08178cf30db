#!/bin/bash
# Paho for Python 1.6.1 and 2.1.0 deliver a QoS 2 message twice if the connection is lost before the
# PUBCOMP arrives and the first attempt to reconnect fails, as it can during a failover.
#
# If the first attempt succeeds, the client correctly resends PUBREL. After a failed attempt, it
# sends the PUBLISH again, without the DUP flag. The broker has already completed the first
# exchange, so it must treat the packet as a new message. Subscribers can detect the duplicate only
# from a sequence number in the payload.
# Expected before the test: the number of attempts makes no difference.
set -euo pipefail
directory=$(mktemp -d)
broker=
stop() {
  [ -z "$broker" ] || { kill "$broker"; wait "$broker" 2> /dev/null || true; }
  rm -rf "$directory"
}
trap stop EXIT
cd "$directory"
chmod 755 .
install() {
  micromamba create --quiet --yes --root-prefix "$directory/mamba" --prefix "$directory/$1" \
    --override-channels --channel conda-forge "${@:2}" > /dev/null
}
install broker mosquitto=2.0.20
install 2.1.0 --no-deps paho-mqtt=2.1.0
apt-get download -q python3-paho-mqtt=1.6.1-1 > /dev/null 2>&1
dpkg -x python3-paho-mqtt_*.deb 1.6.1

printf '%s\n' 'listener 31897 127.0.0.1' 'allow_anonymous true' > mosquitto.conf
broker/sbin/mosquitto -c mosquitto.conf > log 2>&1 &
broker=$!
for ((i = 0; i < 100; ++i)); do
  broker/bin/mosquitto_pub -p 31897 -t ready -n 2> /dev/null && break
  sleep 0.1
done

cat > test.py << 'END'
import contextlib, select, socket, subprocess
import paho.mqtt
import paho.mqtt.client as mqtt

with socket.socket() as closed:
    closed.bind(("127.0.0.1", 0))  # This port refuses connections.
    for failures in 0, 1:
        name = f"press-{paho.mqtt.__version__}-{failures}"
        subscriber = f"broker/bin/mosquitto_sub -p 31897 -c -i sub-{name} -q 2 -t {name}".split()
        subprocess.run([*subscriber, "-E"], check=True)
        log = []
        client = mqtt.Client(client_id=name, clean_session=False)
        client.on_log = lambda _client, _data, _level, line: log.append(line)
        client.connect("127.0.0.1", 31897)
        while not client.is_connected():
            client.loop()
        message = client.publish(name, "part", qos=2)
        while not any("Sending PUBREL" in line for line in log) or client.want_write():
            client.loop()
        select.select([client.socket()], [], [])  # The client will never read this PUBCOMP.
        log.clear()
        for _ in range(failures):
            with contextlib.suppress(ConnectionRefusedError):
                client.connect(*closed.getsockname())
        client.connect("127.0.0.1", 31897)
        while not message.is_published():
            client.loop()
        client.disconnect()
        resent = next(line for line in log if line.startswith("Sending PUB")).split()[1]
        copies = subprocess.run([*subscriber, "-W", "2"], capture_output=True).stdout.count(b"part")
        print(f"{paho.mqtt.__version__}, failed attempts {failures}: {resent}, copies {copies}")
END
seen=$(for version in 1.6.1 2.1.0; do
  PYTHONPATH=$(dirname "$(find $version -type d -name paho)") timeout 60 python3 -W ignore test.py
done)
echo "$seen"
[ "$seen" = "1.6.1, failed attempts 0: PUBREL, copies 1
1.6.1, failed attempts 1: PUBLISH, copies 2
2.1.0, failed attempts 0: PUBREL, copies 1
2.1.0, failed attempts 1: PUBLISH, copies 2" ] || { echo "The behaviour has changed."; exit 1; }
