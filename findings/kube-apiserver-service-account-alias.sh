#!/usr/bin/env bash
# One would expect: a field that leaves a server-side apply leaves the object, if nobody else has set it.
# What happens: in kube-apiserver 1.34.3, a Deployment keeps `serviceAccountName` for ever. The server copies it into
#   the deprecated `serviceAccount`, which no manager owns, and after the next apply it copies that one back. So pods
#   keep an account that their manifest no longer names.
# What to do: apply both fields with the same value. Both then leave together.
# Source: kubernetes.io, "Server-Side Apply", on removing a field; the PodSpec reference calls `serviceAccount` a
#   deprecated alias.
set -euo pipefail
folder=$(mktemp -d)
servers=()
trap 'kill -9 "${servers[@]}" 2> /dev/null; wait 2> /dev/null; rm -rf "$folder"' EXIT
cd "$folder"
micromamba create --quiet --yes --prefix "$folder/env" --override-channels --channel conda-forge \
  kubernetes-server==1.34.3 kubernetes-client==1.34.3 etcd==3.4.16 openssl
PATH=$folder/env/bin:$PATH

port=$((20000 + RANDOM % 10000))
store=http://127.0.0.1:$((port + 1))
token=$(openssl rand -hex 16)
echo "$token,admin,1,system:masters" > tokens.csv
openssl genrsa -out accounts.key 2048 2> /dev/null
etcd --listen-client-urls "$store" --advertise-client-urls "$store" \
  --listen-peer-urls "http://127.0.0.1:$((port + 2))" > etcd.log 2>&1 &
servers+=($!)
kube-apiserver --etcd-servers "$store" --bind-address 127.0.0.1 --advertise-address 127.0.0.1 --secure-port "$port" \
  --endpoint-reconciler-type none --cert-dir certs --token-auth-file tokens.csv --service-account-issuer test \
  --service-account-key-file accounts.key --service-account-signing-key-file accounts.key > server.log 2>&1 &
servers+=($!)
call() {
  kubectl --server "https://127.0.0.1:$port" --certificate-authority certs/apiserver.crt --token "$token" \
    --tls-server-name kubernetes --cache-dir cache "$@"
}
for _ in $(seq 120); do call get --raw /readyz > /dev/null 2>&1 && break || sleep 0.5; done

# Applies a Deployment and prints its pods' account. Arguments: its name, and more fields of the pods' spec.
account() {
  call apply --server-side -f - -o 'jsonpath={.spec.template.spec.serviceAccountName}' << END
apiVersion: apps/v1
kind: Deployment
metadata: { name: $1, namespace: kube-system }
spec:
  selector: { matchLabels: { app: $1 } }
  template:
    metadata: { labels: { app: $1 } }
    spec: { containers: [{ name: main, image: example }]$2 }
END
}

[[ $(account one ", serviceAccountName: archiver") == archiver ]]
[[ $(account both ", serviceAccountName: archiver, serviceAccount: archiver") == archiver ]]
one=$(account one "")
both=$(account both "")
echo "The account after its removal: '$one' if one field was applied, '$both' if both were"
[[ $one == archiver && $both == "" ]]
