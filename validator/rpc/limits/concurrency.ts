/**
 * Limits the calls with unread responses, because each response may have megabytes. Further calls are queued: up to 50
 * gateways share one certificate, and refusing their calls would leave banks without responses.
 */
import type { EventEmitter } from "node:events";
import type { ServerHttp2Stream } from "node:http2";
import { Code, createContextKey, type HandlerContext } from "@connectrpc/connect";
import { createQuota } from "../../../lib/async/quota.ts";
import { type Caller, callerKey, partyOf } from "../access/authorization.ts";
import { callerGone, retryLater } from "../errors.ts";

/** The call's stream, which closes once the answer has been read, or the caller has gone. */
export const streamKey = createContextKey<ServerHttp2Stream | undefined>(undefined, { description: "stream" });

/** Concurrent calls per method for one party, and for one of its connections: a hung one must not block the others. */
const maxPerParty = 16;
const maxPerConnection = 12;
/** Maximum queued calls: 40 for each of 50 gateways. */
const maxWaiting = 2_048;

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

export interface FairSemaphore<Key> {
  /**
   * Resolves with a release function once a slot is free; one party's calls are served in order. Rejects if `call`
   * closes first, or if too many are queued.
   */
  readonly acquire: (key: Key, call: EventEmitter) => Promise<() => void>;
}

/** Creates `capacity` slots, of which one party may hold `maxPerKey` while there is no other. */
export function createFairSemaphore<Key>(capacity: number, maxPerKey: number): FairSemaphore<Key> {
  const quota = createQuota<Key>(capacity, maxPerKey);
  const waiting = new Set<{ readonly key: Key; readonly grant: () => void }>();

  function release(key: Key): void {
    quota.release(key, 1);
    for (const next of waiting) {
      if (!quota.tryAcquire(next.key, 1)) continue;
      waiting.delete(next);
      next.grant();
    }
  }

  return {
    async acquire(key, call) {
      if (!quota.tryAcquire(key, 1)) {
        if (waiting.size === maxWaiting)
          throw retryLater(Code.ResourceExhausted, `${maxWaiting} calls like this one wait already`, 1_000);
        const { promise, resolve, reject } = Promise.withResolvers<void>();
        const next = { key, grant: resolve };
        const drop = () => {
          waiting.delete(next);
          reject(callerGone());
        };
        waiting.add(next);
        call.once("close", drop);
        await promise;
        call.off("close", drop);
      }
      return () => release(key);
    },
  };
}
