/**
 * Bounds the calls whose answers nobody has read yet, because each answer may have megabytes. Further calls wait in
 * turn: up to 50 gateways share one certificate, and to refuse their calls would leave banks without answers.
 */
import type { EventEmitter } from "node:events";
import type { ServerHttp2Stream } from "node:http2";
import { Code, createContextKey, type HandlerContext } from "@connectrpc/connect";
import { createShares } from "../../lib/async/quota.ts";
import { type Caller, callerKey } from "./caller.ts";
import { callerGone, retryLater } from "./errors.ts";

/** The call's stream, which closes once the answer has been read, or the caller has gone. */
export const streamKey = createContextKey<ServerHttp2Stream | undefined>(undefined, { description: "stream" });

/** Places of one party for each method, and of one of its connections: one that hangs leaves room for the others. */
const mostOfParty = 16;
const mostOfConnection = 12;
/** Most calls that wait for one of these places: 40 for each of 50 gateways. */
const mostWaiting = 2_048;

/** Returns a function that does a call's work once there is a place for it. */
export function createPlaces() {
  const lines = new Map<string, Line<Caller>>();
  return async <Response>(context: HandlerContext, work: () => Promise<Response> | Response): Promise<Response> => {
    // Submissions have bounds of their own: their bytes (`budget.ts`), and the queue of payments.
    if (context.method.name === "Submit") return work();
    const stream = context.values.get(streamKey);
    if (!stream || stream.destroyed) throw callerGone();
    // Each connection has its own object.
    const caller = context.values.get(callerKey);
    const party = `${context.method.name} ${caller.kind === "certificate" ? caller.subject : ""}`;
    const line = lines.get(party) ?? createLine<Caller>(mostOfParty, mostOfConnection);
    lines.set(party, line);
    const leave = await line.enter(caller, stream);
    try {
      return await work();
    } finally {
      // Not before the work is done, or a caller could leave at once and call again.
      if (stream.destroyed) leave();
      else stream.once("close", leave);
    }
  };
}

export interface Line<Who> {
  /**
   * Resolves once there is a place, with the function that frees it; calls of one party get theirs in order. Rejects
   * when `call` closes before, or when too many wait already.
   */
  readonly enter: (who: Who, call: EventEmitter) => Promise<() => void>;
}

/** Creates `most` places, of which one party may have `ofOne` while there is no other (`lib/async/quota.ts`). */
export function createLine<Who>(most: number, ofOne: number): Line<Who> {
  const shares = createShares<Who>(most, ofOne);
  const waiting = new Set<{ readonly who: Who; readonly go: () => void }>();

  function leave(who: Who): void {
    shares.give(who, 1);
    for (const next of waiting) {
      if (!shares.take(next.who, 1)) continue;
      waiting.delete(next);
      next.go();
    }
  }

  return {
    async enter(who, call) {
      if (!shares.take(who, 1)) {
        if (waiting.size === mostWaiting)
          throw retryLater(Code.ResourceExhausted, `${mostWaiting} calls like this one wait already`, 1_000);
        const { promise, resolve, reject } = Promise.withResolvers<void>();
        const next = { who, go: resolve };
        const drop = () => {
          waiting.delete(next);
          reject(callerGone());
        };
        waiting.add(next);
        call.once("close", drop);
        await promise;
        call.off("close", drop);
      }
      return () => leave(who);
    },
  };
}
