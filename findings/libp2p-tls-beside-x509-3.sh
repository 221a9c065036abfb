#!/usr/bin/env bash
# One would expect: an application can use @peculiar/x509 3 for its own certificates beside @libp2p/tls, which brings version 2.
# What happens: importing @libp2p/tls throws. npm installs several copies of @peculiar/asn1-schema, each with a registry
# of its own, and a class that one copy has registered is unknown to the next.
# What to do: use the major version of @peculiar/x509 that @libp2p/tls depends on, so that there is one copy.
# Source: the dependencies of @libp2p/tls 3.1.20, and `schemaStorage` in @peculiar/asn1-schema.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT

load() {
  mkdir "$folder/$1"
  cd "$folder/$1"
  npm init -y > /dev/null
  npm install --silent --no-audit --no-fund @libp2p/tls@3.1.20 "@peculiar/x509@$1"
  node -e 'import("@libp2p/tls").then(() => console.log("loads"), (error) => console.log(error.message))'
}

same=$(load 2.2.0)
newer=$(load 3.2.0)
echo "@libp2p/tls 3.1.20 beside @peculiar/x509 2.2.0: $same"
echo "@libp2p/tls 3.1.20 beside @peculiar/x509 3.2.0: $newer"
[ "$same" = loads ] && [[ $newer == "Cannot get schema for"* ]]
