import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { createServer as createHttpServer } from "node:http";
import { createServer, type Server, type Socket } from "node:net";
import { buffer } from "node:stream/consumers";
import { setTimeout } from "node:timers/promises";
import { expect, onTestFinished, test, vi } from "vitest";
import { WebSocket, WebSocketServer } from "ws";
import { findFreePort, listenLocally } from "../../lib/testing/free-port.ts";
import { plainConfig } from "../../operator/kube/kube-config.ts";
import { servePortForwarding } from "../../testkit/control-plane/port-forward-server.ts";
import { portOf } from "./pod-dialer.ts";
import { forwardPort, probeForward } from "./port-forward.ts";

function listen(server: Server): Promise<number> {
  onTestFinished(() => void server.close());
  return listenLocally(server);
}

const clusterAt = (port: number) => ({ config: plainConfig(`http://127.0.0.1:${port}`), namespace: "default" });

async function forwardTo(port: number): Promise<Socket> {
  const api = createHttpServer();
  servePortForwarding(api);
  return forwardPort(clusterAt(await listen(api)), { pod: "gateway-0", port });
}

test("bytes written at once arrive, and so does all of an answer that comes with the end", async () => {
  const sent = randomBytes(1 << 20);
  const echo = createServer((socket) =>
    socket.on("data", (bytes) => (socket.bytesRead < sent.length ? socket.write(bytes) : socket.end(bytes))),
  );
  const near = await forwardTo(await listen(echo));
  near.write(sent);
  expect((await buffer(near)).equals(sent)).toBe(true);
});

/** Writes to an API server that does not read, until a write is held up. */
async function fillForward() {
  const api = createHttpServer();
  const accepted = new Promise<WebSocket>((resolve) =>
    api.on("upgrade", (request, socket, head) =>
      new WebSocketServer({ noServer: true }).handleUpgrade(request, socket, head, resolve),
    ),
  );
  const near = forwardPort(clusterAt(await listen(api)), { pod: "gateway-0", port: 8443 });
  onTestFinished(() => void near.destroy());
  const server = await accepted;
  server.pause();

  // This is far more than the kernel's buffers hold.
  const maxMegabytes = 128;
  let heldUp: Promise<unknown> | undefined;
  for (let megabytes = 0; megabytes < maxMegabytes && heldUp === undefined; megabytes++) {
    const written = new Promise((resolve) => near.write(Buffer.alloc(1 << 20), resolve));
    // No event says that a write is held up. A busy host can only make this test pass wrongly, and never fail.
    if ((await Promise.race([written, setTimeout(1_000, "held up")])) === "held up") heldUp = written;
  }
  expect(heldUp).toBeDefined();
  return { near, server, heldUp };
}

test("an API server that does not read holds up the writer, instead of filling the program's memory", async () => {
  const { server, heldUp } = await fillForward();
  server.resume();
  await heldUp;
});

test("a writer that gives up while it is held up closes the connection to the API server", async () => {
  const { near } = await fillForward();
  // A server that does not read cannot see the end, so the test watches the client's side.
  const terminate = vi.spyOn(WebSocket.prototype, "terminate");
  onTestFinished(() => terminate.mockRestore());
  near.destroy();
  await expect.poll(() => terminate, { timeout: 30_000 }).toHaveBeenCalled();
});

test("closing the socket closes the connection to the pod", async () => {
  const pod = createServer();
  const accepted = once(pod, "connection");
  const near = await forwardTo(await listen(pod));
  const [far] = await accepted;
  near.destroy();
  await once(far.resume(), "close");
});

test("the socket fails with the kubelet's reason", async () => {
  const [error] = await once(await forwardTo(await findFreePort()), "error");
  expect(error.message).toMatch(/^gateway-0: error forwarding port \d+: connect ECONNREFUSED/);
});

test("the socket and the probe fail with the API server's reason", async () => {
  const message = 'User "ann" cannot create resource "pods/portforward"';
  const api = createHttpServer((_, response) => response.writeHead(403).end(JSON.stringify({ message })));
  const cluster = clusterAt(await listen(api));
  const to = { pod: "gateway-0", port: 8443 };
  expect(await probeForward(cluster, to)).toMatchObject({ kind: "refused", status: 403, message });
  const [error] = await once(forwardPort(cluster, to), "error");
  expect(error.message).toBe(`gateway-0: ${message}`);
});

test("the port is that of the validator's container, also behind an injected proxy", () => {
  const container = (name: string, containerPort: number) => ({ name, ports: [{ name: "rpc", containerPort }] });
  const pod = {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "a", uid: "a", resourceVersion: "1", labels: { "app.kubernetes.io/component": "validator" } },
    spec: { containers: [container("proxy", 15_001), container("validator", 7_101)] },
    status: { podIP: "fd00::7" },
  };
  expect(portOf({ isDevnet: false }, pod, "rpc")).toBe(7_101);
});
