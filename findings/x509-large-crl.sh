#!/usr/bin/env bash
# One would expect: @peculiar/x509 reads the revocation list of an ordinary authority, with a few thousand entries.
# What happens: it throws at a list of 2,000 entries and about 70 kB, because its parser stops at 10,000 elements.
# What to do: pass `berOptions.maxNodes`. The whole list is then decoded in one step, so keep large ones off a server's thread.
# Source: `berOptions` in the types of @peculiar/asn1-schema, and DEFAULT_MAX_NODES in asn1js.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm init -y > /dev/null
npm install --silent --no-audit --no-fund @peculiar/x509@2.2.0 reflect-metadata@0.2.2

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=authority -keyout ca.key -out ca.crt 2> /dev/null
printf '[ca]\ndefault_ca = own\n[own]\ndatabase = index\ndefault_md = sha256\ndefault_crl_days = 1\n' > ca.cnf
for count in 1000 2000; do
  seq $count | awk '{ printf "R\t400101000000Z\t250101000000Z,superseded\t7F%06X\tunknown\t/CN=%d\n", $1, $1 }' > index
  openssl ca -config ca.cnf -gencrl -keyfile ca.key -cert ca.crt 2> /dev/null | openssl crl -outform DER -out $count.der
done

cat > read.mjs << 'END'
import "reflect-metadata";
import { readFileSync } from "node:fs";
import { X509Crl } from "@peculiar/x509";
function read(count, options) {
  const bytes = readFileSync(`${count}.der`);
  try {
    return `${bytes.length} bytes: ${new X509Crl(bytes, options).entries.length} entries`;
  } catch (error) {
    return `${bytes.length} bytes: ${error.message}`;
  }
}
const large = read(2000);
console.log(`@peculiar/x509 2.2.0, ${read(1000)}`);
console.log(`@peculiar/x509 2.2.0, ${large}`);
console.log(`With maxNodes, ${read(2000, { berOptions: { maxNodes: 100_000 } })}`);
if (large.endsWith("entries")) {
  console.log("It reads the larger list now");
  process.exitCode = 1;
}
END
node read.mjs
