#!/bin/bash
# mbpoll 1.4.11 (Debian 12) writes to another Modbus register if the register's number has a leading zero. It reports
# success.
#
# Register lists often fill numbers with zeros. mbpoll reads such a number as octal, so 0100 is register 64. It stops
# without an error at a digit 8 or 9, so 0108 is register 8. Its help and its manual page do not mention octal numbers.
# Expected before the test: the registers 100 and 108, or an error.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
chmod 755 .
packages=(mbpoll=1.4.11+dfsg-2)
mkdir -p archives/partial
# What they need, as far as it is missing here, and the packages themselves.
apt-get install -q -y --no-install-recommends --download-only -o Dir::Cache::archives="$folder/archives/" \
  "${packages[@]}" > /dev/null 2>&1
(cd archives && apt-get download -q "${packages[@]}" > /dev/null 2>&1)
for package in archives/*.deb; do dpkg -x "$package" root; done
LD_LIBRARY_PATH=$(find "$folder/root" -name '*.so.*' -printf '%h\n' | sort -u | tr '\n' ':')
export LD_LIBRARY_PATH

cat > test.py <<'PY'
import socket
import subprocess

device = socket.create_server(('127.0.0.1', 0))
device.settimeout(10)
for number in '100', '0100', '0108':
    command = f'root/usr/bin/mbpoll -0 -1 -p {device.getsockname()[1]} -r {number} 127.0.0.1 5'
    with subprocess.Popen(command.split(), stdout=subprocess.DEVNULL) as mbpoll, device.accept()[0] as connection:
        request = connection.recv(12, socket.MSG_WAITALL)
        connection.sendall(request)  # A device confirms the write of one register with the same bytes.
        print(f'-r {number} writes register {int.from_bytes(request[8:10], "big")}, exit code {mbpoll.wait()}')
PY
seen=$(timeout 60 python3 test.py)
echo "$seen"
[ "$seen" = "-r 100 writes register 100, exit code 0
-r 0100 writes register 64, exit code 0
-r 0108 writes register 8, exit code 0" ] || { echo "The behaviour has changed."; exit 1; }
