#!/usr/bin/env bash
# One would expect: a request takes any TLS socket that an agent's `createConnection` hands to its callback, such as one
#   inside a proxy's tunnel, however soon the server answers the greeting.
# What happens: if the server's part of the handshake is already waiting when the request takes the socket, Node 26.15.1
#   fails the request with "socket hang up". A near server and a busy client are enough, so it looks like a flaky proxy.
# What to do: let the socket count as `connecting` until the request has it, and emit "connect" then.
# Source: https://nodejs.org/api/http.html#agentcreateconnectionoptions-callback, which names no such condition.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
echo '{}' > package.json
npm install --silent --no-audit --no-fund node@26.15.1
openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=localhost -addext subjectAltName=DNS:localhost \
  -keyout key.pem -out cert.pem 2> /dev/null

cat > show.mjs << 'END'
import { once } from "node:events";
import { readFileSync } from "node:fs";
import http from "node:http";
import https from "node:https";
import tls from "node:tls";
import { isMainThread, parentPort, Worker } from "node:worker_threads";

const [key, cert] = [readFileSync("key.pem"), readFileSync("cert.pem")];
const block = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);

function ask(port, busyMs, prepare = (socket) => socket) {
  const agent = new https.Agent();
  agent.createConnection = (_, done) => {
    const tunnel = http.request({ host: "127.0.0.1", port, method: "CONNECT", path: "localhost:443" }).end();
    tunnel.on("connect", (_, socket) =>
      setImmediate(() => {
        const secure = prepare(tls.connect({ socket, servername: "localhost", ca: cert }));
        block(busyMs);
        done(null, secure);
      }),
    );
  };
  return once(https.get("https://localhost", { agent }), "response").then(
    ([response]) => response.resume().statusCode,
    (error) => error.message,
  );
}

function asConnecting(socket) {
  setImmediate(() => Object.assign(socket, { connecting: false }).emit("connect"));
  return Object.assign(socket, { connecting: true });
}

if (isMainThread) {
  const [port] = await once(new Worker(import.meta.filename), "message");
  console.log(`slow server: ${await ask(port, 0)}`);
  console.log(`slow client: ${await ask(port, 1_000)}`);
  console.log(`slow client, socket still connecting: ${await ask(port, 1_000, asConnecting)}`);
  process.exit();
}
const server = https.createServer({ key, cert }, (_, response) => response.end());
const proxy = http.createServer().on("connect", (_, socket) => {
  socket.on("error", () => {}).write("HTTP/1.1 200 OK\r\n\r\n");
  block(200);
  server.emit("connection", socket);
});
proxy.listen(0, "127.0.0.1", () => parentPort.postMessage(proxy.address().port));
END

node_modules/.bin/node --version
seen=$(node_modules/.bin/node show.mjs)
echo "$seen"
[ "$seen" = "slow server: 200
slow client: socket hang up
slow client, socket still connecting: 200" ]
