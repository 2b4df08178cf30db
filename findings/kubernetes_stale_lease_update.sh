#!/bin/bash
# kube-apiserver 1.34.3 (conda-forge) with etcd 3.4.23 (Debian 12): a PUT with an old
# resourceVersion brings a deleted Lease back.
#
# Leader election uses resourceVersion as a compare-and-swap. While the Lease exists, an old version
# gets 409. Once the Lease is deleted, the same request gets 201 and stores the stale holder, because
# a PUT may create a Lease and then ignores the version. A ConfigMap gets 404 instead. The request
# fails as it should if it also has the metadata.uid of the deleted Lease.
# Expected before the test: 404 or 409 for each stale request.
set -euo pipefail
directory=$(mktemp -d)
servers=()
stop() {
  [ "${#servers[@]}" = 0 ] || { kill -KILL "${servers[@]}"; wait 2> /dev/null; }
  rm -rf "$directory"
}
trap stop EXIT
cd "$directory"
chmod 755 .
apt-get download -q etcd-server=3.4.23-4+b4 > /dev/null 2>&1
dpkg -x etcd-server_*.deb .
micromamba create -q -y -p "$directory/kubernetes" --override-channels -c conda-forge \
  kubernetes-server=1.34.3 > /dev/null

etcd=http://127.0.0.1:32479
usr/bin/etcd --data-dir data --listen-client-urls $etcd --advertise-client-urls $etcd \
  --listen-peer-urls http://127.0.0.1:32480 > etcd.log 2>&1 &
servers+=($!)
openssl req -x509 -newkey rsa -nodes -subj /CN=api -addext subjectAltName=IP:127.0.0.1 \
  -keyout key.pem -out cert.pem 2> /dev/null
token=$(openssl rand -hex 16)
echo "$token,admin,admin,system:masters" > tokens
kubernetes/bin/kube-apiserver --etcd-servers=$etcd --secure-port=32443 --bind-address=127.0.0.1 \
  --advertise-address=127.0.0.1 --endpoint-reconciler-type=none --token-auth-file=tokens \
  --tls-cert-file=cert.pem --tls-private-key-file=key.pem --service-account-key-file=key.pem \
  --service-account-signing-key-file=key.pem --service-account-issuer=https://api > api.log 2>&1 &
servers+=($!)

call() {  # Method, path, metadata. Prints the HTTP status.
  curl -s --noproxy '*' --cacert cert.pem -o body -w '%{http_code}' -X "$1" \
    -H "Authorization: Bearer $token" -H 'Content-Type: application/json' \
    ${3:+--data "{\"metadata\": {$3}}"} "https://127.0.0.1:32443/$2" || true
}
field() { grep -m1 -o "\"$1\": *\"[^\"]*\"" body; }
for ((i = 0; i < 300; ++i)); do [ "$(call GET api/v1/namespaces/default)" = 200 ] && break; sleep 0.2; done

try() {  # The name of a kind, and the path of its objects.
  local name='"name": "one"' version uid
  call POST "$2" "$name" > /dev/null
  version=$(field resourceVersion) uid=$(field uid)
  call PUT "$2/one" "$name, $version, \"labels\": {\"changed\": \"yes\"}" > /dev/null
  echo "$1, changed meanwhile: $(call PUT "$2/one" "$name, $version")"
  call DELETE "$2/one" > /dev/null
  echo "$1, deleted, with uid: $(call PUT "$2/one" "$name, $version, $uid")"
  echo "$1, deleted, without uid: $(call PUT "$2/one" "$name, $version")"
}
seen=$(try ConfigMap api/v1/namespaces/default/configmaps
       try Lease apis/coordination.k8s.io/v1/namespaces/default/leases)
echo "$seen"
[ "$seen" = "ConfigMap, changed meanwhile: 409
ConfigMap, deleted, with uid: 404
ConfigMap, deleted, without uid: 404
Lease, changed meanwhile: 409
Lease, deleted, with uid: 409
Lease, deleted, without uid: 201" ] || { echo "The behaviour has changed."; exit 1; }
