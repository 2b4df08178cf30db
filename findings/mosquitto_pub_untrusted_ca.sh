#!/bin/bash
# mosquitto_pub 2.0.20 prints only "Error: Protocol error" if it does not trust the broker's
# certificate and the broker needs a moment to reply, as it does on any real network. The message
# suggests an MQTT problem. With -d, the client also prints the cause. Version 2.0.21 (Debian 13)
# behaves in the same way; version 2.0.11 (Debian 12) prints "A TLS error occurred".
# Expected before the test: the error message mentions TLS or the certificate.
set -euo pipefail
directory=$(mktemp -d)
trap 'rm -rf "$directory"' EXIT
cd "$directory"
micromamba create --quiet --yes --root-prefix "$directory/mamba" --prefix "$directory/env" \
  --override-channels --channel conda-forge mosquitto=2.0.20 > /dev/null

for name in broker other; do
  openssl req -x509 -newkey rsa:2048 -nodes -subj "/CN=$name" \
    -addext subjectAltName=IP:127.0.0.1 -keyout $name.key -out $name.pem 2> /dev/null
done

python3 - << 'END'
import contextlib, socket, ssl, subprocess, sys, time

context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain("broker.pem", "broker.key")
server = socket.create_server(("127.0.0.1", 0))
server.settimeout(10)


def publish(*options):
    client = subprocess.Popen(
        ["env/bin/mosquitto_pub", "-h", "127.0.0.1", "-p", str(server.getsockname()[1]),
         "--cafile", "other.pem", "-t", "t", "-m", "m", *options],
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    with server.accept()[0] as connection, contextlib.suppress(ssl.SSLError):
        time.sleep(0.2)  # The latency of the network.
        context.wrap_socket(connection, server_side=True)
    return client.communicate(timeout=10)[0].strip()


plain, debug = publish(), publish("-d")
print(f"without -d:\n{plain}\nwith -d:\n{debug}")
if plain != "Error: Protocol error" or "certificate verify failed" not in debug:
    sys.exit("The behaviour has changed.")
END
