/** Opens a WebSocket to a pod's `portforward` or `exec` through the API server, with the user's credentials. */
import type { IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import {
  type ApiFailure,
  createCredentialsFailure,
  createFailure,
  messageOf,
  readResponse,
} from "../../operator/kube/api-client.ts";
import { createHttpTransport, type PreparedRequest } from "../../operator/kube/http-transport.ts";
import type { ApiServerConfig } from "../../operator/kube/kube-config.ts";
import { requestTimeoutMs } from "./api-reads.ts";

export type OpenedChannel =
  | {
      readonly kind: "open";
      /** Reads and writes whole messages, whose first byte is the number of a stream. The caller destroys it. */
      readonly channel: Duplex;
      /** Lets the process end while the channel is open. */
      readonly unref: () => void;
    }
  | { readonly kind: "failed"; readonly failure: ApiFailure };

const maxMessageBytes = 1 << 20;

/** `path` has its query. */
export async function openChannel(config: ApiServerConfig, path: string): Promise<OpenedChannel> {
  const transport = createHttpTransport(config, "swarm");
  try {
    return await upgrade(config.server + path, await transport.prepare());
  } catch (error) {
    return { kind: "failed", failure: createCredentialsFailure(messageOf(error)) };
  } finally {
    // An upgraded connection no longer belongs to the transport.
    transport.close();
  }
}

async function upgrade(url: string, { options, onStatus }: PreparedRequest): Promise<OpenedChannel> {
  const { createWebSocketStream, WebSocket } = await import("ws");
  const limits = { perMessageDeflate: false, maxPayload: maxMessageBytes };
  const webSocket = new WebSocket(url, "v4.channel.k8s.io", { ...options, ...limits });
  const channel = createWebSocketStream(webSocket, { readableObjectMode: true });
  const { promise, resolve } = Promise.withResolvers<OpenedChannel>();
  const fail = (failure: ApiFailure) => resolve({ kind: "failed", failure });
  const timer = setTimeout(fail, requestTimeoutMs, createFailure("timeout", `no answer within ${requestTimeoutMs} ms`));
  let connection: Socket | undefined;
  channel.on("error", (error) => fail(createFailure("unreachable", messageOf(error))));
  webSocket.on("upgrade", ({ socket }: IncomingMessage) => {
    connection = socket;
  });
  webSocket.on("open", () => resolve({ kind: "open", channel, unref: () => connection?.unref() }));
  webSocket.on("unexpected-response", async (_, response: IncomingMessage) => {
    onStatus(response.statusCode);
    const answer = await readResponse(response, maxMessageBytes);
    fail(answer.kind === "failed" ? answer.failure : createFailure("malformed", "it does not switch to WebSocket"));
  });
  const opened = await promise;
  clearTimeout(timer);
  if (opened.kind === "failed") channel.destroy();
  return opened;
}
