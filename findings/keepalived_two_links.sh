#!/bin/bash
# keepalived 2.3.3 (Debian 13): an instance that tracks two links leaves FAULT as soon as one of them
# returns. When the other returns, the instance becomes BACKUP, and does not remove its address.
#
# Expected from the manual: the instance stays in FAULT while any tracked link is down.
# Needs root, for a network namespace of its own.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
chmod 755 .
mkdir -p archives/partial lists/partial
touch status
site=$(apt-get update --print-uris | sed -n "s|^'\(.*/debian\)/dists/[a-z]*/InRelease.*|\1|p" | sed -n 1p)
echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $site trixie main" > trixie.list
apt=(apt-get -q -o Dir::Etc::sourcelist="$folder/trixie.list" -o Dir::Etc::sourceparts=-
  -o Dir::State::lists="$folder/lists" -o Dir::State::status="$folder/status" -o Dir::Cache="$folder")
"${apt[@]}" update > /dev/null 2>&1
"${apt[@]}" install -y --no-install-recommends --download-only keepalived=1:2.3.3-1 > /dev/null 2>&1
for package in archives/*.deb; do dpkg -x "$package" root; done
cp root/etc/keepalived/keepalived.config-opts root/usr/sbin

cat > keepalived.conf <<'CONF'
vrrp_instance one {
    interface first
    virtual_router_id 9
    track_interface {
        second
    }
    virtual_ipaddress {
        192.0.2.9/24
    }
}
CONF
cat > play <<'PLAY'
set -e
for link in first second; do
  ip link add $link up type veth peer name $link-port
  ip link set $link-port up
done
ip address add 192.0.2.1/24 dev first
holds() { ip -brief address show first | grep -q 192.0.2.9; }
await() { for ((i = 0; i < 300; ++i)); do if "$@"; then return; fi; sleep 0.05; done; exit 1; }
is() { grep 'Entering .* STATE' log | tail -n 1 | grep -q "$1"; }
libraries=$(echo root/usr/lib/*-linux-gnu)
timeout 60 "$libraries"/ld-linux* --library-path "$libraries" root/usr/sbin/keepalived --dont-fork \
  --log-console --vrrp --use-file "$PWD/keepalived.conf" --pid "$PWD/pid" --vrrp_pid "$PWD/vrrp" > log 2>&1 &
trap 'kill $!; wait' EXIT
await holds
for link in first second; do
  ip link set $link-port down
  await grep -q "$link down" log
done
await is FAULT
ip link set first-port up
await holds
echo "one link is down: has the address"
ip link set second-port up
await is BACKUP
sleep 1
if holds && is BACKUP; then echo "BACKUP: has the address"; fi
PLAY
seen=$(unshare --net bash play 2> /dev/null) || true
echo "$seen"
[ "$seen" = "one link is down: has the address
BACKUP: has the address" ] || { echo "The behaviour has changed."; exit 1; }
