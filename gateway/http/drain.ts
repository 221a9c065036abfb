/** Drains a server: in-flight requests complete, with `connection: close` so that their clients reconnect. */
import { setMaxListeners } from "node:events";
import type { Server, ServerResponse } from "node:http";

export interface Drain {
  /** Aborted to end long polls and streams. */
  readonly stopping: AbortSignal;
  /**
   * Stops accepting connections and resolves when the last one has closed. `flushed` resolves when long polls and
   * streams have nothing left to wait for. When `grace` aborts they are ended anyway, and soon afterwards all
   * connections are cut.
   */
  end(grace: AbortSignal, flushed?: Promise<void>): Promise<void>;
}

/** Time for ending streams to send their last entries. */
const FINAL_FLUSH_MS = 1_000;

export function createDrain(server: Server): Drain {
  const stopping = new AbortController();
  setMaxListeners(0, stopping.signal);
  let isEnding = false;
  const inFlight = new Set<ServerResponse>();
  const setConnectionClose = (response: ServerResponse) => {
    if (!response.headersSent) response.setHeader("connection", "close");
  };

  server.prependListener("request", (_, response) => {
    inFlight.add(response);
    if (isEnding) setConnectionClose(response);
    response.on("close", () => {
      inFlight.delete(response);
      // A response whose headers were sent before the stop lacks `connection: close`, so close its idle connection.
      if (isEnding) server.closeIdleConnections();
    });
  });

  return {
    stopping: stopping.signal,
    async end(grace, flushed) {
      isEnding = true;
      const closed = new Promise<void>((resolve) => server.close(() => resolve()));
      for (const answer of inFlight) setConnectionClose(answer);
      const onGraceExpired = () => {
        stopping.abort();
        setTimeout(() => server.closeAllConnections(), FINAL_FLUSH_MS).unref();
      };
      grace.addEventListener("abort", onGraceExpired, { once: true });
      await flushed;
      stopping.abort();
      await closed;
    },
  };
}
