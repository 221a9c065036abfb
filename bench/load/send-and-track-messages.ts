/** Sends messages and follows each to its settlement. */

import { createBundleQueue } from "./bundle-queue.ts";
import type { SwarmTarget } from "./generator-ipc-messages.ts";
import { PagedMap } from "./paged-map.ts";
import { startWatch } from "./settlement-watcher.ts";
import { createBundleMaker, type PreparedMessage } from "./signed-message-builder.ts";
import { createSubmitter } from "./submitter.ts";

/** A message that was sent, with times in ms of `performance.now()`; -1 for events that have not happened yet. */
export interface TrackedMessage {
  /** Number of its message (`PreparedMessage`). The body is not kept, because a long run has many. */
  readonly number: number;
  readonly payments: number;
  readonly intended: number;
  accepted: number;
  final: number;
  settled: number;
  /** Height of its block; 0 until it has settled. */
  height: number;
}

export interface Engine {
  /** Submits the message now and calls `done` when it has settled. */
  readonly send: (
    message: PreparedMessage,
    intended: number,
    done?: (flight: TrackedMessage) => void,
  ) => TrackedMessage;
  /** Number of messages that were sent and have not settled. */
  readonly inFlight: () => number;
  readonly retries: () => number;
  readonly rejected: () => number;
  /** Call this after the last message has settled: it completes the times, and checks a peer's ledger. */
  readonly resolve: (flights: readonly TrackedMessage[]) => Promise<void>;
  readonly close: () => void;
}

export interface EngineOptions {
  readonly target: SwarmTarget;
  readonly watch: number;
  readonly finality: boolean;
  /** Called when a message is refused, which is an error of the benchmark. */
  readonly onRefused: (reason: string) => void;
}

/** Creates the record of a message that is sent now. */
export function trackMessage({ number, payments }: PreparedMessage, intended: number): TrackedMessage {
  return { number, payments, intended, accepted: -1, final: -1, settled: -1, height: 0 };
}

function markAccepted(flights: readonly TrackedMessage[]): void {
  const now = performance.now();
  for (const flight of flights) flight.accepted = now;
}

export interface InFlightMessage {
  readonly flight: TrackedMessage;
  readonly done: ((flight: TrackedMessage) => void) | undefined;
}

interface InFlightEntry extends InFlightMessage {
  /** Validators that have reported it, one bit each: a stream that starts again may report it twice. */
  reports: number;
}

const popCount = (set: number): number => (set === 0 ? 0 : (set & 1) + popCount(set >>> 1));

export function createEngine({ target, watch, finality, onRefused }: EngineOptions): Engine {
  const submitters = target.urls.slice(0, target.submitTo).map((url) => createSubmitter(url, target.tls));
  const flights = new PagedMap<InFlightEntry>();
  const finalTimes = new Map<number, number>();
  let finalHeight = 0;
  let nextValidator = 0;
  let retries = 0;
  let rejected = 0;

  const watcher = startWatch({ ...target, urls: target.urls.slice(0, watch) }, finality, {
    reported(validator, number, height, refusedPayments) {
      const entry = flights.get(number);
      if (entry === undefined) return;
      entry.reports |= 1 << validator;
      if (popCount(entry.reports) < target.settledBy) return;
      flights.delete(number);
      const { flight, done } = entry;
      flight.settled = performance.now();
      flight.height = height;
      flight.final = finalTimes.get(height) ?? -1;
      rejected += refusedPayments;
      done?.(flight);
    },
    final(height) {
      const now = performance.now();
      for (let at = finalHeight + 1; at <= height; at++) finalTimes.set(at, now);
      finalHeight = height;
    },
  });

  const attempt = (body: Uint8Array, to: number, sent: readonly TrackedMessage[], accepted = () => {}): void => {
    submitters[to % submitters.length]?.submit(body, (answer) => {
      switch (answer.kind) {
        case "accepted":
          markAccepted(sent);
          return accepted();
        case "refused":
          return onRefused(answer.reason);
        case "later":
          retries += 1;
          setTimeout(() => attempt(body, to + 1, sent, accepted), answer.afterMs);
      }
    });
  };
  const seal = createBundleMaker(target);
  /** One queue of single payments per validator, as in a gateway. */
  const queues = submitters.map((_, to) =>
    createBundleQueue<TrackedMessage>(
      (entries, sent) => new Promise((resolve) => attempt(seal(entries), to, sent, resolve)),
    ),
  );

  return {
    send(message, intended, done) {
      const flight = trackMessage(message, intended);
      flights.add(message.number, { flight, done, reports: 0 });
      const to = nextValidator++;
      if (message.inBundle) queues[to % queues.length]?.(message.body, flight);
      else attempt(message.body, to, [flight]);
      return flight;
    },
    inFlight: () => flights.size,
    retries: () => retries,
    rejected: () => rejected,
    async resolve(all) {
      for (const flight of all) {
        // A settled block was final before, even if the sampled status reported it later.
        const seen = finalTimes.get(flight.height) ?? -1;
        flight.final = seen < 0 || flight.settled < 0 ? seen : Math.min(seen, flight.settled);
      }
    },
    close() {
      watcher.close();
      for (const submitter of submitters) submitter.close();
    },
  };
}
