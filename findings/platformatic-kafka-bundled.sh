#!/usr/bin/env bash
# One would expect: a Kafka client in plain JavaScript, which has code paths for bundlers, runs from an esbuild bundle.
# What happens: @platformatic/kafka 2.20.0 loads mnemonist through `createRequire`, which esbuild does not follow. The
#   build gives no warning, and the bundle fails at import, but only where there is no node_modules. 2.15.0 works.
# What to do: remove the local `require` from protocol/murmur2.js and ajv.js in a plugin, and run bundles elsewhere.
#   Import codecs such as `addPartitionsToTxnV3` from `@platformatic/kafka/apis`: the main entry loads them on first use
#   through a computed path, which no plugin of that kind mends. This script does not test that part.
# Source: dist/protocol/murmur2.js and dist/apis/lazy.js of the package; esbuild's documentation, "Non-analyzable imports".
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT

run_bundled() {
  mkdir -p "$folder/$1/build" "$folder/$1/image"
  cd "$folder/$1/build"
  npm install --silent --no-save --prefix . "@platformatic/kafka@$1" esbuild@0.28.2
  echo 'import { Producer } from "@platformatic/kafka"; console.log(typeof Producer);' > main.mjs
  npx esbuild main.mjs --bundle --platform=node --format=esm --log-level=warning --outfile=../image/main.mjs \
    --alias:@platformatic/wasm-utils=@platformatic/wasm-utils/bundled \
    --banner:js='import { createRequire as made } from "node:module"; const require = made(import.meta.url);'
  node ../image/main.mjs 2>&1 | grep -m 1 -E "^function|^Error" || true
}
before=$(run_bundled 2.15.0)
now=$(run_bundled 2.20.0)
printf '@platformatic/kafka 2.15.0: %s\n@platformatic/kafka 2.20.0: %s\n' "$before" "$now"
[[ $before = function && $now = *"Cannot find module 'mnemonist/lru-cache.js'"* ]] || { echo "it bundles differently now"; exit 1; }
