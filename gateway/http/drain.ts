/** Stops a server gracefully: requests under way are answered, and their clients are told to connect anew. */
import type { Server, ServerResponse } from "node:http";

export interface Drain {
  /** Aborted to end responses that would otherwise last as long as their reader likes. */
  readonly stopping: AbortSignal;
  /**
   * Accepts no new connections and resolves when the last one has ended. `told` resolves when readers of such responses
   * have nothing left to wait for. When `grace` aborts, they are sent away all the same, and soon after it all are cut.
   */
  end(grace: AbortSignal, told?: Promise<void>): Promise<void>;
}

/** Time in which readers that are sent away get their last entries, ms. */
const LAST_MS = 1_000;

export function createDrain(server: Server): Drain {
  const stopping = new AbortController();
  let isEnding = false;
  const answers = new Set<ServerResponse>();
  const isLast = (response: ServerResponse) => {
    if (!response.headersSent) response.setHeader("connection", "close");
  };

  server.prependListener("request", (_, response) => {
    answers.add(response);
    if (isEnding) isLast(response);
    response.once("close", () => {
      answers.delete(response);
      // A client whose headers were sent before the stop was not told to reconnect, so its idle connection is closed.
      if (isEnding) server.closeIdleConnections();
    });
  });

  return {
    stopping: stopping.signal,
    async end(grace, told) {
      isEnding = true;
      const closed = new Promise<void>((resolve) => server.close(() => resolve()));
      for (const answer of answers) isLast(answer);
      const late = () => {
        stopping.abort();
        setTimeout(() => server.closeAllConnections(), LAST_MS).unref();
      };
      grace.addEventListener("abort", late, { once: true });
      await told;
      stopping.abort();
      await closed;
    },
  };
}
