/** Forwards a port through an API server that only opens channels, and reads the first byte of each frame. */
import { createHash } from "node:crypto";
import { once } from "node:events";
import { createServer, type Server } from "node:http";
import { connect, type Socket } from "node:net";
import type { Duplex } from "node:stream";
import { afterEach, beforeEach, expect, test } from "vitest";
import { listenLocally } from "../../lib/testing/free-port.ts";
import { KubeConfig } from "../../operator/kube/kube-config.ts";
import { forwardPort } from "./port-forward.ts";

/** First byte of a frame with data, and of one that closes the channel (RFC 6455). */
const frames = { data: 0x82, close: 0x88 };

let server: Server;
let channels: Duplex[];
let forwarded: Awaited<ReturnType<typeof forwardPort>>;

beforeEach(async () => {
  channels = [];
  server = createServer();
  server.on("upgrade", ({ headers }, channel: Duplex) => {
    channels.push(channel);
    channel.on("error", () => {});
    const key = `${headers["sec-websocket-key"]}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`;
    const accept = createHash("sha1").update(key).digest("base64");
    channel.write("HTTP/1.1 101 Switching Protocols\r\nupgrade: websocket\r\nconnection: upgrade\r\n");
    channel.write(`sec-websocket-accept: ${accept}\r\nsec-websocket-protocol: v4.channel.k8s.io\r\n\r\n`);
  });
  const port = await listenLocally(server);
  const config = new KubeConfig();
  const cluster = { name: "test", server: `http://127.0.0.1:${port}`, skipTLSVerify: true };
  config.loadFromClusterAndUser(cluster, { name: "tester" });
  forwarded = await forwardPort({ config, namespace: "default" }, "gateway-0", 8443);
});
afterEach(() => {
  for (const channel of channels) channel.destroy();
  server.close();
});

/** Connects to the forwarded port; resolves with the channel that was opened for it. */
async function join(): Promise<{ readonly near: Socket; readonly channel: Duplex }> {
  const opened = once(server, "upgrade");
  const near = connect(forwarded.port, "127.0.0.1").on("error", () => {});
  const [, channel] = await opened;
  return { near, channel };
}

async function nextFrame(channel: Duplex): Promise<number> {
  const [frame] = await once(channel, "data");
  return frame[0];
}

test("closing leaves no channel open, which would keep the command from exiting", async () => {
  const used = await join();
  used.near.write("GET");
  expect(await nextFrame(used.channel)).toBe(frames.data);
  const fresh = await join();
  const last = [used, fresh].map(({ channel }) => nextFrame(channel));
  forwarded.close();
  expect(await Promise.all(last)).toEqual([frames.close, frames.close]);
});
