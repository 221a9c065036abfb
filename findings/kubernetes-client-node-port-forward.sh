#!/usr/bin/env bash
# One would expect: `PortForward` of @kubernetes/client-node takes Node streams, and so honours their backpressure.
# What happens: it does so in neither direction. It reads all of its input while the API server reads nothing, and it
# goes on writing to an output that has asked it to wait. What is not delivered yet stays in the process's memory.
# What to do: pause the input while the WebSocket's connection is full, and the WebSocket while the output is.
# Source: nodejs.org, "Stream", on buffering; `handleStandardInput` in the library's web-socket-handler.ts.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
npm init -y > /dev/null
npm install --silent --no-audit --no-fund @kubernetes/client-node@2.0.1 ws@8.23.0

cat > forward.mjs << 'END'
import assert from "node:assert/strict";
import { once } from "node:events";
import { PassThrough, Writable } from "node:stream";
import { KubeConfig, PortForward } from "@kubernetes/client-node";
import { WebSocketServer } from "ws";

const megabyte = 1 << 20;
const megabytes = 64;
const server = new WebSocketServer({ host: "127.0.0.1", port: 0 });
await once(server, "listening");
const config = new KubeConfig();
const cluster = { name: "a", server: `http://127.0.0.1:${server.address().port}`, skipTLSVerify: true };
config.loadFromClusterAndUser(cluster, { name: "a" });

const input = new PassThrough();
const output = new Writable({ write() {} });
const accepted = once(server, "connection");
const client = await new PortForward(config).portForward("default", "pod", [80], output, null, input);
const [kubelet] = await accepted;

kubelet.pause();
for (let i = 0; i < megabytes; i++) await new Promise((done) => input.write(Buffer.alloc(megabyte), done));
console.log(`2.0.1 took ${megabytes} MiB for a server that reads nothing, and holds ${client.bufferedAmount >> 20} MiB`);
assert(client.bufferedAmount > (megabytes / 2) * megabyte);

// The first message of a stream names the port. Each begins with the stream's number, which is 0 for data.
kubelet.send(Buffer.of(0, 80, 0));
for (let i = 0; i < megabytes; i++) kubelet.send(Buffer.alloc(1 + megabyte));
kubelet.ping();
await once(client, "ping");
console.log(`it wrote ${output.writableLength >> 20} MiB to an output that takes nothing`);
assert.equal(output.writableLength, megabytes * megabyte);
process.exit(0);
END
timeout 60 node forward.mjs
