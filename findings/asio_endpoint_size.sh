#!/bin/bash
# Asio 1.36.0 (conda-forge): the size of ip::tcp::endpoint depends on whether _FORTIFY_SOURCE is
# defined, even as 0. In Asio 1.22.1 (Debian 12), the size is always 28 bytes.
#
# So this hardening flag is part of Asio's ABI, and all objects of a program must agree on it.
# Neither the compiler nor the linker checks that. To turn fortification off for some objects, define
# the macro as 0.
set -euo pipefail
directory=$(mktemp -d)
trap 'rm -rf "$directory"' EXIT
cd "$directory"
chmod 755 .
apt-get download -q libasio-dev=1:1.22.1-1 > /dev/null 2>&1
dpkg -x libasio-dev_*.deb .
mv usr 1.22.1
micromamba create -q -y -p "$directory/1.36.0" --override-channels -c conda-forge asio=1.36.0 > /dev/null

cat > size.cpp <<'END'
#include <cstdio>
#include <asio/ip/tcp.hpp>
int main() { std::printf("%zu", sizeof(asio::ip::tcp::endpoint)); }
END
seen=$(for version in 1.22.1 1.36.0; do
         for flag in -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=0; do
           g++ -I$version/include $flag size.cpp -o size && echo "$version $flag: $(./size)"
         done
       done)
echo "$seen"
[ "$seen" = "1.22.1 -U_FORTIFY_SOURCE: 28
1.22.1 -D_FORTIFY_SOURCE=0: 28
1.36.0 -U_FORTIFY_SOURCE: 28
1.36.0 -D_FORTIFY_SOURCE=0: 128" ] || { echo "The behaviour has changed."; exit 1; }
