/** Connects to a pod's port through the API server, like `kubectl port-forward`, but opens no port on this machine. */
import { randomUUID } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { connect, createServer, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import type { ApiFailure } from "../../operator/kube/api-client.ts";
import { pods } from "../../operator/kube/kinds.ts";
import { pathOf } from "../../operator/kube/object-types-and-accessors.ts";
import { openChannel } from "./pod-channel.ts";
import type { ClusterAccess } from "./select-api-server.ts";

type Cluster = Pick<ClusterAccess, "config" | "namespace">;

export interface PodPort {
  readonly pod: string;
  readonly port: number;
}

/** Number of the stream with the pod's data. The next one has the kubelet's reason when the connection fails. */
const dataStream = 0;
/** The kubelet begins each stream with the port's number. */
const portBytes = 2;

const openForward = ({ config, namespace }: Cluster, { pod, port }: PodPort) =>
  openChannel(config, `${pathOf(pods, namespace, pod, "portforward")}?ports=${port}`);

/** Returns why the API server does not forward the port; undefined if it does. */
export async function probeForward(cluster: Cluster, to: PodPort): Promise<ApiFailure | undefined> {
  const opened = await openForward(cluster, to);
  if (opened.kind === "failed") return opened.failure;
  opened.channel.destroy();
  return undefined;
}

/**
 * Returns a socket that accepts data at once. It fails with the API server's or the kubelet's reason. Only this socket
 * keeps the process alive.
 */
export function forwardPort(cluster: Cluster, to: PodPort): Socket {
  const near = openSocketPair((far) => {
    void carry(cluster, to, far, (reason) => near.destroy(new Error(`${to.pod}: ${reason}`)));
  });
  return near;
}

async function carry(cluster: Cluster, to: PodPort, far: Socket, fail: (reason: string) => void): Promise<void> {
  const opened = await openForward(cluster, to);
  if (opened.kind === "failed") {
    fail(opened.failure.message);
    return void far.destroy();
  }
  const { channel, unref } = opened;
  unref();
  // The protocol cannot close one direction alone.
  const end = () => channel.destroy();
  pipeline(far, toMessages, channel, { end: false }).then(end, end);
  const fromPod = (messages: AsyncIterable<Buffer>) => fromMessages(messages, fail);
  await pipeline(channel, fromPod, far).catch(() => far.destroy());
}

async function* toMessages(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  for await (const chunk of chunks) yield Buffer.concat([Buffer.of(dataStream), chunk]);
}

async function* fromMessages(messages: AsyncIterable<Buffer>, fail: (reason: string) => void): AsyncGenerator<Buffer> {
  const begun = new Set<number | undefined>();
  let hasData = false;
  for await (const message of messages) {
    // An empty message only keeps the connection alive.
    if (message.length <= 1) continue;
    const [stream] = message;
    const payload = message.subarray(begun.has(stream) ? 1 : 1 + portBytes);
    begun.add(stream);
    if (payload.length === 0) continue;
    // After data, failing would discard what has not been read yet.
    if (stream !== dataStream) return hasData ? undefined : fail(payload.toString());
    hasData = true;
    yield payload;
  }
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
