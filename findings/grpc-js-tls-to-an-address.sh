#!/usr/bin/env bash
# One would expect: a gRPC client reaches a TLS server by its IP address, if the server's certificate names that address.
# What happens: @grpc/grpc-js passes the address as TLS's server name, which Node 26 refuses, so every call is UNAVAILABLE.
# What to do: set `grpc.ssl_target_name_override` to any host name, and check the address in `checkServerIdentity`.
# Source: RFC 6066, section 3; Node's deprecation DEP0123; `getConnectionOptions` in grpc-js's channel-credentials.ts.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm install --silent --no-save --prefix . @grpc/grpc-js@1.14.7
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 -subj /CN=peer \
  -addext subjectAltName=IP:127.0.0.1 -keyout key.pem -out cert.pem 2> /dev/null

cat > call.cjs << 'END'
const { readFileSync } = require("node:fs");
const { checkServerIdentity } = require("node:tls");
const grpc = require("@grpc/grpc-js");
const [key, cert] = ["key.pem", "cert.pem"].map((file) => readFileSync(file));
const server = new grpc.Server();
server.bindAsync("127.0.0.1:0", grpc.ServerCredentials.createSsl(null, [{ private_key: key, cert_chain: cert }]), async (_, port) => {
  // The server has no services, so UNIMPLEMENTED shows that the call has reached it.
  const call = (verify, options) =>
    new Promise((resolve) =>
      new grpc.Client(`127.0.0.1:${port}`, grpc.credentials.createSsl(cert, null, null, verify), options)
        .makeUnaryRequest("/a/b", Buffer.from, String, "", resolve),
    );
  const plain = await call({}, {});
  const named = await call(
    { checkServerIdentity: (_, offered) => checkServerIdentity("127.0.0.1", offered) },
    { "grpc.ssl_target_name_override": "peer.invalid" },
  );
  console.log(`Node ${process.version}, grpc-js ${require("@grpc/grpc-js/package.json").version}`);
  console.log(`by address: ${plain.message}\nwith a name: ${named.message}`);
  const isAsDescribed = plain.code === grpc.status.UNAVAILABLE && /IP address/.test(plain.message);
  process.exit(isAsDescribed && named.code === grpc.status.UNIMPLEMENTED ? 0 : 1);
});
END
node call.cjs || { echo "grpc-js treats addresses differently now"; exit 1; }
