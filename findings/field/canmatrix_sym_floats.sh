#!/bin/bash
# canmatrix 0.9.5 (Debian 12) turns a floating point signal into a whole number when it converts a DBC file to the SYM
# format of PCAN. A flow of 21.5 is then read as 1101791232.
#
# A DBC file marks a float with SIG_VALTYPE_. The signal's own line has a sign as well, here "-". The writer of SYM
# looks at the sign first and writes "signed" in place of "float". It gives no warning. A float with "+" is kept.
# Expected before the test: 21.5 for both signals from both files.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
chmod 755 .
packages=(python3-canmatrix=0.9.5~github-3)
mkdir -p archives/partial
# What they need, as far as it is missing here, and the packages themselves.
apt-get install -q -y --no-install-recommends --download-only -o Dir::Cache::archives="$folder/archives/" \
  "${packages[@]}" > /dev/null 2>&1
(cd archives && apt-get download -q "${packages[@]}" > /dev/null 2>&1)
for package in archives/*.deb; do dpkg -x "$package" root; done
export PYTHONPATH=$folder/root/usr/lib/python3/dist-packages:/usr/lib/python3/dist-packages

cat > pump.dbc <<'DBC'
VERSION ""

NS_ :

BS_:

BU_: ECU

BO_ 256 Pump: 8 ECU
 SG_ Flow : 0|32@1- (1,0) [-100|100] "" ECU
 SG_ Level : 32|32@1+ (1,0) [0|100] "" ECU

SIG_VALTYPE_ 256 Flow : 1;
SIG_VALTYPE_ 256 Level : 1;
DBC
cat > test.py <<'PY'
import logging
import struct

logging.disable(logging.WARNING)  # The import lists the formats whose libraries are missing.
import canmatrix.formats as formats
logging.disable(logging.NOTSET)

formats.dumpp(formats.loadp('pump.dbc'), 'pump.sym')
for name in 'pump.dbc', 'pump.sym':
    signals = formats.loadp_flat(name).frames[0].decode(struct.pack('<ff', 21.5, 21.5))
    print(name, *(f'{key}={signal.phys_value}' for key, signal in signals.items()))
PY
seen=$(timeout 60 python3 test.py 2>&1)
echo "$seen"
[ "$seen" = "pump.dbc Flow=21.5 Level=21.5
pump.sym Flow=1101791232 Level=21.5" ] || { echo "The behaviour has changed."; exit 1; }
