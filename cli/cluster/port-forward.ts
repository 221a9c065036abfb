/** Forwards a pod's port to this machine through the API server, like `kubectl port-forward`. */
import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { WebSocketHandler } from "@kubernetes/client-node/dist/web-socket-handler.js";
import type { ClusterAccess } from "./select-api-server.ts";

export interface ForwardedPort {
  /** Port on this machine's loopback address. */
  readonly port: number;
  /** Closes every connection. */
  readonly close: () => void;
}

/** Number of the stream with the pod's data; the next stream has the kubelet's reason when a connection fails. */
const dataStream = 0;

/** Opens a separate channel for each connection. Throws the API server's reason when it refuses one. */
export async function forwardPort(
  { config, namespace }: Pick<ClusterAccess, "config" | "namespace">,
  pod: string,
  port: number,
): Promise<ForwardedPort> {
  const path = `/api/v1/namespaces/${namespace}/pods/${pod}/portforward?ports=${port}`;
  const handler = new WebSocketHandler(config);
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    sockets.add(socket);
    socket.on("error", () => {});
    socket.on("close", () => sockets.delete(socket));
    pipeToChannel(socket).catch(() => socket.destroy());
  });

  async function pipeToChannel(socket: Socket): Promise<void> {
    const begun = new Set<number>();
    const channel = await handler.connect(path, null, (stream, bytes) => {
      // The first two bytes of a stream are the port's number.
      const payload = begun.has(stream) ? bytes : bytes.subarray(2);
      begun.add(stream);
      if (payload.length > 0 && stream === dataStream) socket.write(payload);
      return payload.length === 0 || stream === dataStream;
    });
    channel.onclose = () => socket.end();
    // An open channel keeps the command from ending.
    if (socket.destroyed) return channel.close();
    socket.once("close", () => channel.close());
    WebSocketHandler.handleStandardInput(channel, socket, dataStream);
  }

  (await handler.connect(path, null, () => true)).close();
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    port: (server.address() as AddressInfo).port,
    close() {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}
