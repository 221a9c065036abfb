/**
 * Limits the calls with unread responses, because each response may have megabytes. Further calls are queued: up to 50
 * gateways share one certificate, and refusing their calls would leave banks without responses.
 */
import type { ServerHttp2Stream } from "node:http2";
import { createContextKey, type HandlerContext } from "@connectrpc/connect";
import { type Caller, callerKey, partyOf } from "../access/authorization.ts";
import { callerGone } from "../errors.ts";
import { createFairSemaphore, type FairSemaphore } from "../fair-semaphore.ts";

/** The call's stream, which closes once the answer has been read, or the caller has gone. */
export const streamKey = createContextKey<ServerHttp2Stream | undefined>(undefined, { description: "stream" });

/** Concurrent calls per method for one party, and for one of its connections: a hung one must not block the others. */
const maxPerParty = 16;
const maxPerConnection = 12;

/** Returns a function that runs a call's work once a slot is free. */
export function createConcurrencyLimiter() {
  const semaphores = new Map<string, FairSemaphore<Caller>>();
  return async <Response>(context: HandlerContext, work: () => Promise<Response> | Response): Promise<Response> => {
    // Submissions have limits of their own: their bytes (`memory-budget.ts`), and the payment queue.
    if (context.method.name === "Submit") return work();
    const stream = context.values.get(streamKey);
    if (!stream || stream.destroyed) throw callerGone();
    // Each connection has its own object.
    const caller = context.values.get(callerKey);
    const party = `${context.method.name} ${partyOf(caller)}`;
    const semaphore = semaphores.get(party) ?? createFairSemaphore<Caller>(maxPerParty, maxPerConnection);
    semaphores.set(party, semaphore);
    const release = await semaphore.acquire(caller, stream);
    try {
      return await work();
    } finally {
      // Not before the work is done, or a caller could leave at once and call again.
      if (stream.destroyed) release();
      else stream.once("close", release);
    }
  };
}
