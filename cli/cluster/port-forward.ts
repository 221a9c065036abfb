/** Connects to a pod's port through the API server, like `kubectl port-forward`, but opens no port on this machine. */
import { randomUUID } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { connect, createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PassThrough, type Readable, Writable } from "node:stream";
import type { ApiFailure } from "../../operator/kube/api-client.ts";
import { loadFromLibrary } from "../../operator/kube/client-library.ts";
import { type Channel, noKubeConfig, openChannel } from "./pod-channel.ts";
import type { ClusterAccess } from "./select-api-server.ts";

type Cluster = Pick<ClusterAccess, "config" | "namespace">;

export interface PodPort {
  readonly pod: string;
  readonly port: number;
}

type Listener = (bytes: Buffer) => void;

/** Sends `input` to the pod. `onData` gets the pod's bytes, and `onReason` the kubelet's when the connection fails. */
async function openForward(
  { config, namespace }: Cluster,
  { pod, port }: PodPort,
  input: Readable,
  onData: Listener,
  onReason: Listener,
) {
  const { PortForward } = await loadFromLibrary(() => import("@kubernetes/client-node/dist/portforward.js"));
  return openChannel(config, (handler) => {
    const forward = new PortForward(noKubeConfig, true, handler);
    // The library puts names into the path as they are.
    return forward.portForward(
      encodeURIComponent(namespace),
      encodeURIComponent(pod),
      [port],
      writeTo(onData),
      writeTo(onReason),
      input,
    );
  });
}

/** The library writes an empty chunk when a stream begins. */
const writeTo = (listener: Listener) =>
  new Writable({
    write(bytes: Buffer, _, done) {
      if (bytes.length > 0) listener(bytes);
      done();
    },
  });

/** Returns why the API server does not forward the port; undefined if it does. */
export async function probeForward(cluster: Cluster, to: PodPort): Promise<ApiFailure | undefined> {
  const opened = await openForward(
    cluster,
    to,
    new PassThrough(),
    () => {},
    () => {},
  );
  if (opened.kind === "failed") return opened.failure;
  opened.webSocket.terminate();
  return undefined;
}

/**
 * Returns a socket that accepts data at once. It fails with the API server's or the kubelet's reason. Only this socket
 * keeps the process alive.
 */
export function forwardPort(cluster: Cluster, to: PodPort): Socket {
  const near = openSocketPair((far) => {
    void carry(cluster, to, near, far);
  });
  return near;
}

/** `near` is the caller's end of the socket pair. What arrives at `far` goes to the pod, and the reverse. */
async function carry(cluster: Cluster, to: PodPort, near: Socket, far: Socket): Promise<void> {
  const fail = (reason: string) => near.destroy(new Error(`${to.pod}: ${reason}`));
  let channel: Channel | undefined;
  let hasData = false;
  function onData(bytes: Buffer): void {
    if (!far.writable) return;
    hasData = true;
    // The library would go on reading from the pod, however slowly the caller takes the bytes.
    if (!far.write(bytes)) channel?.webSocket.pause();
  }
  function onReason(reason: Buffer): void {
    // After data, failing would discard what has not been read yet.
    if (hasData) far.end();
    else fail(reason.toString());
  }
  const farClosed = new Promise((resolve) => far.once("close", resolve));
  const opened = await openForward(cluster, to, far, onData, onReason);
  if (opened.kind === "failed") {
    fail(opened.failure.message);
    return void far.destroy();
  }
  channel = opened;
  opened.unref();
  // Once the caller has gone, little is left to read, and `far` closes only after it has been read.
  if (!near.destroyed) near.once("close", opened.throttle(far));
  far.on("drain", () => opened.webSocket.resume());
  void farClosed.then(() => opened.webSocket.terminate());
  const error = await opened.closed;
  if (error) far.destroy();
  else far.end();
}

/**
 * Returns one end of a connection that only this user can open, and calls `onFar` with the other. A JavaScript stream
 * would not do: over one, HTTP/2 loses answers that arrive together with their end.
 */
function openSocketPair(onFar: (far: Socket) => void): Socket {
  const folder = mkdtempSync(join(tmpdir(), "swarm-"));
  const path = process.platform === "win32" ? `\\\\.\\pipe\\${randomUUID()}` : join(folder, "pair");
  const server = createServer((far) => {
    server.close();
    onFar(far.on("error", () => {}).unref());
  });
  // The connecting side gets the same error.
  server.on("error", () => {});
  server.listen(path).unref();
  const near = connect(path).once("close", () => server.close());
  // Both calls reach the system at once, so nothing is left behind however the process ends.
  rmSync(folder, { recursive: true });
  return near;
}
