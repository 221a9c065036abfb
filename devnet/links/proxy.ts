/** The link from one member to another: a local port that forwards connections to the other member's port. */
import { createServer, type Server, Socket } from "node:net";
import type { Lane } from "./lane.ts";
import { pump } from "./pump.ts";

export interface ProxyOptions {
  /** Port on 127.0.0.1 that the dialling side connects to. */
  readonly port: number;
  /** Port on 127.0.0.1 that connections are forwarded to. */
  readonly target: number;
  /** Lane for the bytes of the dialling side. */
  readonly there: Lane;
  /** Lane for the answers. */
  readonly back: Lane;
}

export interface LinkProxy {
  readonly target: number;
  /** Returns the number of open connections. */
  readonly connections: () => number;
  readonly close: () => Promise<void>;
}

export type ProxyResult =
  | { readonly kind: "listening"; readonly proxy: LinkProxy }
  /** A sentence: another program has taken the port. */
  | { readonly kind: "conflict"; readonly message: string };

/** Most connections of one link. Two members keep one, and briefly two; more are a fault that costs memory. */
const mostConnections = 64;
const host = "127.0.0.1";

/**
 * Resets a connection: the kernel drops what it still holds, and both sides notice at once. A socket that is already
 * shutting down is only destroyed, because a reset then would leave it open for good, and the process with it.
 */
export function reset(socket: Socket): void {
  if (socket.writableEnded) socket.destroy();
  else socket.resetAndDestroy();
}

/** Resolves when the port is open, or cannot be opened. */
export async function openProxy({ port, target, there, back }: ProxyOptions): Promise<ProxyResult> {
  /** The forwarded sockets, by the socket that dialled. */
  const pairs = new Map<Socket, Socket>();

  function end(dialler: Socket): void {
    const reached = pairs.get(dialler);
    if (reached) reset(reached);
    reset(dialler);
    pairs.delete(dialler);
  }

  const server = createServer({ allowHalfOpen: true, pauseOnConnect: true, noDelay: true }, (dialler) => {
    dialler.on("error", () => {});
    // A cut lane could not carry the connection's first byte.
    if (there.weather().cut || pairs.size >= mostConnections) return reset(dialler);
    const reached = new Socket({ allowHalfOpen: true });
    pairs.set(dialler, reached);
    reached.on("error", () => end(dialler));
    dialler.once("close", (failed) => (failed ? end(dialler) : undefined));
    reached.once("close", (failed) => {
      if (failed) end(dialler);
      if (dialler.destroyed) pairs.delete(dialler);
    });
    dialler.once("close", () => {
      if (reached.destroyed) pairs.delete(dialler);
    });
    reached.setNoDelay(true);
    reached.connect({ host, port: target }, () => {
      // A real handshake would take one trip in each direction before the first byte.
      const handshake = there.weather().delayMs + back.weather().delayMs;
      const begin = () => {
        if (dialler.destroyed || reached.destroyed) return;
        pump({ source: dialler, sink: reached, lane: there });
        pump({ source: reached, sink: dialler, lane: back });
      };
      reached.pause();
      if (handshake > 0) setTimeout(begin, handshake);
      else begin();
    });
  });

  const stopListening = [there, back].map((lane) =>
    lane.onChange(({ cut }) => {
      if (cut) for (const dialler of [...pairs.keys()]) end(dialler);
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
        for (const dialler of [...pairs.keys()]) end(dialler);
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
