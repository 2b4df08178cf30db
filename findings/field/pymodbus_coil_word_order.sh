#!/bin/bash
# pymodbus 3.0.0 (Debian 12) ignores the word order when it decodes a number from coils. 1000 comes back as 65536000.
#
# BinaryPayloadDecoder.fromCoils() takes the argument `wordorder`, as fromRegisters() does, but does not use it.
# BinaryPayloadBuilder does use it for coils. So the package cannot read what it has written with the low word first.
# Expected before the test: 1000 in all four cases.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
chmod 755 .
packages=(python3-pymodbus=3.0.0-7)
mkdir -p archives/partial
# What they need, as far as it is missing here, and the packages themselves.
apt-get install -q -y --no-install-recommends --download-only -o Dir::Cache::archives="$folder/archives/" \
  "${packages[@]}" > /dev/null 2>&1
(cd archives && apt-get download -q "${packages[@]}" > /dev/null 2>&1)
for package in archives/*.deb; do dpkg -x "$package" root; done
export PYTHONPATH=$folder/root/usr/lib/python3/dist-packages:/usr/lib/python3/dist-packages

cat > test.py <<'PY'
from pymodbus.constants import Endian
from pymodbus.payload import BinaryPayloadBuilder, BinaryPayloadDecoder

for name, words in ('high word first', Endian.Big), ('low word first', Endian.Little):
    order = {'byteorder': Endian.Big, 'wordorder': words}
    builder = BinaryPayloadBuilder(**order)
    builder.add_32bit_uint(1000)
    registers = BinaryPayloadDecoder.fromRegisters(builder.to_registers(), **order).decode_32bit_uint()
    coils = BinaryPayloadDecoder.fromCoils(builder.to_coils(), **order).decode_32bit_uint()
    print(f'{name}: {registers} from registers, {coils} from coils')
PY
seen=$(timeout 60 python3 test.py)
echo "$seen"
[ "$seen" = "high word first: 1000 from registers, 1000 from coils
low word first: 1000 from registers, 65536000 from coils" ] || { echo "The behaviour has changed."; exit 1; }
