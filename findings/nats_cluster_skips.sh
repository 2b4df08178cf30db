#!/bin/bash
# NATS 2.9.10 (Debian), as an MQTT broker with three servers, loses a few acknowledged QoS 1 messages although no server
# or connection fails. One connected subscriber with a persistent session never receives a message that another does
# receive. The message is not repeated after ack_wait either, because it has been removed from the stream.
#
# The loss depends on timing, so the script publishes batches of 3,000 messages until it occurs, at most 20 of them.
# Expected before the test: a message that a majority of the servers has stored reaches every subscriber.
set -euo pipefail
folder=$(mktemp -d)
servers=()
trap '[ ${#servers[@]} = 0 ] || { kill -9 "${servers[@]}"; wait; } 2> /dev/null; rm -rf "$folder"' EXIT
cd "$folder"
apt-get download -q nats-server=2.9.10-1+b3 > /dev/null 2>&1
dpkg -x ./*.deb root

read -r mqtt http a b c < <(python3 -c 'import socket
print(*[s.getsockname()[1] for s in [socket.create_server(("127.0.0.1", 0)) for _ in range(5)]])')
for port in "$a" "$b" "$c"; do
  cat > "$port.conf" <<CONF
server_name: n$port
listen: "127.0.0.1:-1"
jetstream { store_dir: "$folder/$port" }
cluster { name: plant, listen: "127.0.0.1:$port", routes: [nats://127.0.0.1:$a, nats://127.0.0.1:$b, nats://127.0.0.1:$c] }
CONF
done
echo "http: \"127.0.0.1:$http\", mqtt { listen: \"127.0.0.1:$mqtt\", stream_replicas: 3, ack_wait: \"2s\" }" >> "$a.conf"
for port in "$a" "$b" "$c"; do
  root/usr/sbin/nats-server -c "$port.conf" >> log 2>&1 &
  servers+=($!)
done

timeout 300 python3 - "$mqtt" "$http" <<'PY' || { echo "The behaviour has changed."; exit 1; }
import asyncio, http.client, json, sys

PUBLISHERS, EACH, SUBSCRIBERS = 30, 100, 4

def packet(first, body):
    return bytes([first, len(body)]) + body

async def read(reader):
    first, length = await reader.readexactly(2)
    return first, await reader.readexactly(length)

async def connect(name, flags):
    while True:  # The cluster refuses clients until it has elected its leaders.
        try:
            reader, writer = await asyncio.open_connection("127.0.0.1", int(sys.argv[1]))
            writer.write(packet(0x10, b"\0\4MQTT\4" + bytes([flags, 0, 0, 0, len(name)]) + name.encode()))
            if await read(reader) == (0x20, b"\0\0"):
                return reader, writer
        except (OSError, EOFError):
            await asyncio.sleep(0.2)

async def receive(reader, writer, received):
    while True:
        _, body = await read(reader)
        received.add(body[5:].decode())
        writer.write(packet(0x40, body[3:5]))

async def publish(reader, writer, prefix, acknowledged):
    for number in range(EACH):
        writer.write(packet(0x32, b"\0\1t\0\1" + f"{prefix}-{number}".encode()))
        assert await read(reader) == (0x40, b"\0\1")
        acknowledged.add(f"{prefix}-{number}")

def stored():
    monitor = http.client.HTTPConnection("127.0.0.1", int(sys.argv[2]))
    monitor.request("GET", "/jsz?streams=true")
    streams = json.load(monitor.getresponse())["account_details"][0]["stream_detail"]
    return next(stream["state"]["messages"] for stream in streams if stream["name"] == "$MQTT_msgs")

async def main():
    received, acknowledged, tasks = [set() for _ in range(SUBSCRIBERS)], set(), []
    for index, messages in enumerate(received):
        reader, writer = await connect(f"subscriber{index}", 0)
        writer.write(packet(0x82, b"\0\1\0\1t\1"))
        assert await read(reader) == (0x90, b"\0\1\1")
        tasks.append(asyncio.create_task(receive(reader, writer, messages)))
    publishers = [await connect(f"publisher{index}", 2) for index in range(PUBLISHERS)]
    for batch in range(20):
        await asyncio.gather(*(publish(*publisher, f"{batch}-{index}", acknowledged)
                               for index, publisher in enumerate(publishers)))
        for _ in range(100):  # Five times ack_wait.
            missing = [acknowledged - messages for messages in received]
            if not any(missing):
                break
            await asyncio.sleep(0.1)
        else:
            assert not any(task.done() for task in tasks), "a subscriber was disconnected"
            print("acknowledged:", len(acknowledged))
            print("missing at each subscriber after 10 s:", [len(messages) for messages in missing])
            print("missing at all of them:", len(set.intersection(*missing)))
            print("messages left in the stream:", left := stored())
            return left != 0
    return "Every message arrived."

sys.exit(asyncio.run(main()))
PY
