/**
 * The WebSocket over which `@kubernetes/client-node` speaks to a pod's `portforward` or `exec`. The library's own
 * socket would drop the API server's reason for a refusal, wait for ever, and end the process on an empty message.
 */
import type { IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import type { Readable } from "node:stream";
import type { KubeConfig } from "@kubernetes/client-node";
import type { WebSocketInterface } from "@kubernetes/client-node/dist/web-socket-handler.js";
import type { WebSocket } from "ws";
import { memoizeWeakly } from "../../lib/memoize.ts";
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

export interface Channel {
  readonly kind: "open";
  /** The caller terminates it. */
  readonly webSocket: WebSocket;
  /** Resolves once it has closed, with the error that closed it if there was one. */
  readonly closed: Promise<Error | undefined>;
  /** Lets the process end while the channel is open. */
  readonly unref: () => void;
  /**
   * Pauses `input` while the connection is full, because the library would queue all of it in memory. Returns a function
   * that lets it flow for good.
   */
  readonly throttle: (input: Readable) => () => void;
}

export type OpenedChannel = Channel | { readonly kind: "failed"; readonly failure: ApiFailure };

/** The library's classes take a configuration only to make a socket of their own. */
export const noKubeConfig = undefined as unknown as KubeConfig;

const maxMessageBytes = 1 << 20;

/**
 * Channels share a transport, so that each has the last good certificates while their files are being replaced. It is
 * never closed, because an upgraded connection leaves its pool, and a refused one is ended.
 */
const transportOf = memoizeWeakly((config: ApiServerConfig) => createHttpTransport(config, "swarm"));

/** `start` gives the handler to a `PortForward` or an `Exec`, and calls it. */
export async function openChannel(
  config: ApiServerConfig,
  start: (handler: WebSocketInterface) => Promise<unknown>,
): Promise<OpenedChannel> {
  let opened: OpenedChannel | undefined;
  try {
    await start({
      async connect(path, _, onMessage) {
        opened = await upgrade(config.server + path, await transportOf(config).prepare(), onMessage!);
        if (opened.kind === "failed") throw new Error(opened.failure.message);
        return opened.webSocket;
      },
    });
    return opened!;
  } catch (error) {
    return opened ?? { kind: "failed", failure: createCredentialsFailure(messageOf(error)) };
  }
}

/** `onMessage` returns false to close the socket. */
async function upgrade(
  url: string,
  { options, onStatus }: PreparedRequest,
  onMessage: (stream: number, bytes: Buffer) => boolean,
): Promise<OpenedChannel> {
  const { WebSocket } = await import("ws");
  const limits = { perMessageDeflate: false, maxPayload: maxMessageBytes };
  const webSocket = new WebSocket(url, "v4.channel.k8s.io", { ...options, ...limits });
  const { promise, resolve } = Promise.withResolvers<OpenedChannel>();
  const closed = Promise.withResolvers<Error | undefined>();
  const fail = (failure: ApiFailure) => resolve({ kind: "failed", failure });
  const timer = setTimeout(fail, requestTimeoutMs, createFailure("timeout", `no answer within ${requestTimeoutMs} ms`));
  function onError(error: Error): void {
    fail(createFailure("unreachable", messageOf(error)));
    closed.resolve(error);
    webSocket.terminate();
  }
  webSocket.on("error", onError);
  webSocket.on("close", () => closed.resolve(undefined));
  webSocket.on("message", (message: Buffer) => {
    try {
      // An empty message only keeps the connection alive.
      if (message.length > 1 && !onMessage(message[0]!, message.subarray(1))) webSocket.terminate();
    } catch (error) {
      onError(error as Error);
    }
  });
  webSocket.on("upgrade", ({ socket }: IncomingMessage) => {
    const unref = () => void socket.unref();
    const throttle = (input: Readable) => pauseWhileFull(input, socket);
    webSocket.on("open", () => resolve({ kind: "open", webSocket, closed: closed.promise, unref, throttle }));
  });
  webSocket.on("unexpected-response", async (_, response: IncomingMessage) => {
    onStatus(response.statusCode);
    const answer = await readResponse(response, maxMessageBytes);
    fail(answer.kind === "failed" ? answer.failure : createFailure("malformed", "it does not switch to WebSocket"));
  });
  const opened = await promise;
  clearTimeout(timer);
  if (opened.kind === "failed") webSocket.terminate();
  return opened;
}

function pauseWhileFull(input: Readable, socket: Socket): () => void {
  function pauseIfFull(): void {
    if (socket.writableNeedDrain) input.pause();
  }
  const release = () => void input.off("data", pauseIfFull).resume();
  input.on("data", pauseIfFull);
  socket.on("drain", () => input.resume());
  // A paused input would not notice its own end.
  socket.on("close", release);
  return release;
}
