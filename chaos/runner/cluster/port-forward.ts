/** Connects to a pod's port through the API server, so that no other address of the cluster has to be reachable. */
import { randomUUID } from "node:crypto";
import { connect, createServer, type Socket } from "node:net";
import { join } from "node:path";
import { type KubeConfig, PortForward } from "@kubernetes/client-node";

export interface PodPort {
  readonly pod: string;
  readonly port: number;
}

/**
 * Accepts data at once, and is closed when the connection to the pod fails or ends. It uses a socket in `directory`,
 * not a JavaScript stream: over such a stream HTTP/2 loses answers that arrive together with their end.
 */
export function forwardPort(config: KubeConfig, namespace: string, to: PodPort, directory: string): Socket {
  const path = join(directory, `${randomUUID()}.sock`);
  const server = createServer((local) => {
    server.close();
    pipeToPod(config, namespace, to, local);
  });
  // The connecting side gets the same error.
  server.on("error", () => {});
  server.listen(path);
  return connect(path);
}

function pipeToPod(config: KubeConfig, namespace: string, { pod, port }: PodPort, local: Socket): void {
  const end = () => local.destroy();
  local.on("error", end);
  new PortForward(config).portForward(namespace, pod, [port], local, null, local).then((opened) => {
    // `opened` is only a function when retries are requested, which is not the case here.
    const remote = typeof opened === "function" ? opened() : opened;
    if (remote === null || local.destroyed) return void remote?.close();
    remote.onerror = end;
    remote.onclose = end;
    local.once("close", () => remote.close());
  }, end);
}
