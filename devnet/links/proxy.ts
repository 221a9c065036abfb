/** The link from one member to another: a local port that forwards connections to the other member's port. */
import { createServer, type Server, Socket } from "node:net";
import { pumpSocket } from "./socket-pump.ts";
import type { Lane } from "./traffic-shaper.ts";

export interface ProxyOptions {
  /** Port on 127.0.0.1 that the dialling side connects to. */
  readonly port: number;
  /** Port on 127.0.0.1 that connections are forwarded to. */
  readonly target: number;
  /** Lane for the bytes of the dialling side. */
  readonly outbound: Lane;
  /** Lane for the answers. */
  readonly inbound: Lane;
}

export interface LinkProxy {
  readonly target: number;
  /** Returns the number of open connections. */
  readonly connections: () => number;
  readonly close: () => Promise<void>;
}

export type ProxyResult =
  | { readonly kind: "listening"; readonly proxy: LinkProxy }
  /** Another program uses the port. */
  | { readonly kind: "conflict"; readonly message: string };

/** Per link. Two members keep one connection, and briefly two; more are a fault that costs memory. */
const maxConnections = 64;
const host = "127.0.0.1";

/**
 * Resets a connection: the kernel drops what it still holds, and both sides notice at once. A socket that is already
 * shutting down is only destroyed, because a reset then would leave it open for good, and the process with it.
 */
export function resetSocket(socket: Socket): void {
  if (socket.writableEnded) socket.destroy();
  else socket.resetAndDestroy();
}

/** Resolves when the port is open, or cannot be opened. */
export async function openProxy({ port, target, outbound, inbound }: ProxyOptions): Promise<ProxyResult> {
  /** The forwarded sockets, by the socket that dialled. */
  const pairs = new Map<Socket, Socket>();

  function resetPair(dialler: Socket): void {
    const upstream = pairs.get(dialler);
    if (upstream) resetSocket(upstream);
    resetSocket(dialler);
    pairs.delete(dialler);
  }

  const server = createServer({ allowHalfOpen: true, pauseOnConnect: true, noDelay: true }, (dialler) => {
    dialler.on("error", () => {});
    // A cut lane could not carry the connection's first byte.
    if (outbound.conditions().cut || pairs.size >= maxConnections) return resetSocket(dialler);
    const upstream = new Socket({ allowHalfOpen: true });
    pairs.set(dialler, upstream);
    upstream.on("error", () => resetPair(dialler));
    dialler.once("close", (failed) => (failed ? resetPair(dialler) : undefined));
    upstream.once("close", (failed) => {
      if (failed) resetPair(dialler);
      if (dialler.destroyed) pairs.delete(dialler);
    });
    dialler.once("close", () => {
      if (upstream.destroyed) pairs.delete(dialler);
    });
    upstream.setNoDelay(true);
    upstream.connect({ host, port: target }, () => {
      // A real handshake would take one trip in each direction before the first byte.
      const handshakeMs = outbound.conditions().delayMs + inbound.conditions().delayMs;
      const begin = () => {
        if (dialler.destroyed || upstream.destroyed) return;
        pumpSocket({ source: dialler, sink: upstream, lane: outbound });
        pumpSocket({ source: upstream, sink: dialler, lane: inbound });
      };
      upstream.pause();
      if (handshakeMs > 0) setTimeout(begin, handshakeMs);
      else begin();
    });
  });

  const stopListening = [outbound, inbound].map((lane) =>
    lane.onChange(({ cut }) => {
      if (cut) for (const dialler of [...pairs.keys()]) resetPair(dialler);
    }),
  );

  const listening = await listen(server, port);
  if (listening !== "") {
    for (const stop of stopListening) stop();
    return { kind: "conflict", message: listening };
  }
  return {
    kind: "listening",
    proxy: {
      target,
      connections: () => pairs.size,
      async close() {
        for (const stop of stopListening) stop();
        const closed = Promise.withResolvers<void>();
        server.close(() => closed.resolve());
        for (const dialler of [...pairs.keys()]) resetPair(dialler);
        await closed.promise;
      },
    },
  };
}

/** Opens the port; returns why it cannot, or "". */
function listen(server: Server, port: number): Promise<string> {
  const { promise, resolve } = Promise.withResolvers<string>();
  server.once("error", (error: NodeJS.ErrnoException) =>
    resolve(error.code === "EADDRINUSE" ? "another program listens there" : error.message),
  );
  server.listen({ port, host, exclusive: true }, () => resolve(""));
  return promise;
}
