#!/usr/bin/env bash
# One would expect: applying an unchanged custom resource again writes nothing, so its resourceVersion stays.
# What happens: in kube-apiserver 1.34.3, if the CRD has the status subresource and a default for `status`, the second
# server-side apply gets a new resourceVersion, although both answers are otherwise identical. The third does not.
# Without that default the version stays.
# What to do: compare `metadata.generation`, or only versions after the first update.
# Source: kubernetes.io, "Extend the Kubernetes API with CustomResourceDefinitions": a POST ignores `status`, and
# defaults that are applied on reading are stored only by an update.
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

# Prints the versions after three equal applies. Arguments: a kind in lower case, and more of its status' schema.
versions() {
  call apply -f - > /dev/null << END
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: $1s.bank.example }
spec:
  group: bank.example
  scope: Cluster
  names: { kind: ${1^}, plural: $1s }
  versions:
    - name: v1
      served: true
      storage: true
      subresources: { status: {} }
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec: { type: object, properties: { seats: { type: integer } } }
            status: { type: object, properties: { phase: { type: string } }$2 }
END
  call wait --for condition=Established "crd/$1s.bank.example" > /dev/null
  for _ in 1 2 3; do
    echo "{ apiVersion: bank.example/v1, kind: ${1^}, metadata: { name: a }, spec: { seats: 4 } }" | sed '1i ---' |
      call apply --server-side -f - -o 'jsonpath={.metadata.resourceVersion} '
  done
  echo
}

read -r first second third < <(versions plain "")
echo "without a default status: $first $second $third"
[[ -n $first && $first == "$second" && $second == "$third" ]]
read -r first second third < <(versions defaulted ", default: { phase: Pending }")
echo "with a default status: $first $second $third"
[[ $first != "$second" && $second == "$third" ]]
