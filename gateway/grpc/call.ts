/** What the parts of the gRPC transport share about one call. */

import { setTimeout as delay } from "node:timers/promises";
import { Code, ConnectError } from "@connectrpc/connect";
import type { SpanContext } from "@opentelemetry/api";
import type { Logger } from "pino";
import { type Refusal, reauthenticate } from "../api/authentication.ts";
import type { Exchange } from "../api/exchange.ts";
import { yieldToEventLoop } from "../runtime/fair-cpu-scheduler.ts";
import type { ResponseWriter } from "./response-writer.ts";

export interface Call {
  readonly exchange: Exchange;
  readonly log: Logger;
  /** Aborted, with a `ConnectError`, when no more requests are taken. Taken documents are still answered. */
  readonly intake: AbortController;
  /** Aborted when the stream has closed. */
  readonly closed: AbortSignal;
  /** From the metadata `traceparent`. */
  readonly traceContext?: SpanContext | undefined;
  readonly pacer: Pacer;
  /** Resolves when the stream takes more, or has closed. */
  readonly send: (response: ResponseWriter) => Promise<void>;
}

const CODES = {
  400: Code.InvalidArgument,
  401: Code.Unauthenticated,
  403: Code.PermissionDenied,
  429: Code.ResourceExhausted,
  503: Code.Unavailable,
} as const;

export const errorOf = ({ status, reason }: Refusal): ConnectError => new ConnectError(reason, CODES[status]);

/** The reverse of `errorOf`, for the security log. Any other error counts as a bad request. */
export const statusOf = ({ code }: ConnectError): number =>
  Number(Object.entries(CODES).find(([, each]) => each === code)?.[0] ?? 400);

/** Ends the intake if the caller may no longer act for its institution. */
export function checkCaller({ exchange, intake }: Call): void {
  const refusal = reauthenticate(exchange.gateway, exchange.caller);
  if (refusal) intake.abort(errorOf(refusal));
}

export const STOPPING = new ConnectError("this gateway is stopping: continue at another", Code.Unavailable);

/** Time in which a client has to send the rest of a message, or read some of a response, ms. As over HTTP. */
export const STALLED_MS = 120_000;

/**
 * Limits what one institution's calls start in an iteration of the event loop. One packet can hold thousands of
 * messages, and they are decoded outside the cooperative scheduler.
 */
export interface Pacer {
  /** Takes a cost, in documents; false if this iteration's budget is spent. */
  tryTake(cost: number): boolean;
  take(cost: number): Promise<void>;
  /** Adds a cost that became known afterwards. Later iterations pay it off. */
  charge(cost: number): void;
}

const DOCUMENTS_PER_ITERATION = 64;
const MAX_DEBT = 64 * DOCUMENTS_PER_ITERATION;
/** Further cost of an empty message or a declined document. They never wait for validators, so no quota slows them. */
export const WASTE_COST = 64;

export function createPacer(): Pacer {
  let spent = 0;
  let renewed: Promise<void> | undefined;
  function renew(): void {
    spent = Math.max(0, spent - DOCUMENTS_PER_ITERATION);
    // Debt is paid off in real time: an idle event loop iterates so fast that a flood would still take a whole core.
    if (spent >= DOCUMENTS_PER_ITERATION) renewed = delay(1).then(renew);
    else renewed = spent > 0 ? yieldToEventLoop().then(renew) : undefined;
  }
  function charge(cost: number): void {
    spent = Math.min(spent + cost, MAX_DEBT);
    renewed ??= yieldToEventLoop().then(renew);
  }
  function tryTake(cost: number): boolean {
    const hasBudget = spent < DOCUMENTS_PER_ITERATION;
    if (hasBudget) charge(cost);
    return hasBudget;
  }
  return {
    tryTake,
    charge,
    async take(cost) {
      while (!tryTake(cost)) await renewed;
    },
  };
}
