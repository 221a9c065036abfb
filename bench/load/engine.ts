/** Sends messages and follows each to its settlement. */
import { type PreparedMessage, sheetMaker } from "./messages.ts";
import type { SwarmTarget } from "./protocol.ts";
import { createSheetQueue } from "./sheet-queue.ts";
import { createSubmitter } from "./submitter.ts";
import { startWatch } from "./watch.ts";

/** A message that was sent, with times in ms of `performance.now()`; -1 for events that have not happened yet. */
export interface Flight {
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
  readonly send: (message: PreparedMessage, intended: number, done?: (flight: Flight) => void) => Flight;
  /** Number of messages that were sent and have not settled. */
  readonly underway: () => number;
  readonly retries: () => number;
  readonly rejected: () => number;
  /** Call this after the last message has settled: it replaces estimated times by exact ones. */
  readonly resolve: (flights: readonly Flight[]) => Promise<void>;
  readonly close: () => void;
}

export interface EngineOptions {
  readonly target: SwarmTarget;
  readonly watch: number;
  readonly finality: boolean;
  /** Called when a message is refused, which is an error of the benchmark. */
  readonly refused: (reason: string) => void;
}

/** Creates the record of a message that is sent now. */
export function takeOff({ number, payments }: PreparedMessage, intended: number): Flight {
  return { number, payments, intended, accepted: -1, final: -1, settled: -1, height: 0 };
}

function noteAccepted(flights: readonly Flight[]): void {
  const now = performance.now();
  for (const flight of flights) flight.accepted = now;
}

interface Underway {
  readonly flight: Flight;
  readonly done: ((flight: Flight) => void) | undefined;
  /** Validators that have reported it, one bit each: a stream that starts again may report it twice. */
  reports: number;
}

const bitsOf = (set: number): number => (set === 0 ? 0 : (set & 1) + bitsOf(set >>> 1));

export function createEngine({ target, watch, finality, refused }: EngineOptions): Engine {
  const submitters = target.urls.map(createSubmitter);
  const flights = new Map<number, Underway>();
  const finalTimes = new Map<number, number>();
  let finalHeight = 0;
  let turn = 0;
  let retries = 0;
  let rejected = 0;

  const watcher = startWatch(target.urls.slice(0, watch), target.settledBy, finality, {
    reported(who, number, height, refusedPayments) {
      const entry = flights.get(number);
      if (entry === undefined) return;
      entry.reports |= 1 << who;
      if (bitsOf(entry.reports) < target.settledBy) return;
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

  const attempt = (body: Uint8Array, to: number, sent: readonly Flight[], accepted = () => {}): void => {
    submitters[to % submitters.length]?.submit(body, (answer) => {
      switch (answer.kind) {
        case "accepted":
          noteAccepted(sent);
          return accepted();
        case "refused":
          return refused(answer.reason);
        case "later":
          retries += 1;
          setTimeout(() => attempt(body, to + 1, sent, accepted), answer.afterMs);
      }
    });
  };
  const seal = sheetMaker(target);
  /** One queue of single payments per validator, as in a gateway. */
  const queues = submitters.map((_, to) =>
    createSheetQueue<Flight>((rows, sent) => new Promise((resolve) => attempt(seal(rows), to, sent, resolve))),
  );

  return {
    send(message, intended, done) {
      const flight = takeOff(message, intended);
      flights.set(message.number, { flight, done, reports: 0 });
      const to = turn++;
      if (message.inSheet) queues[to % queues.length]?.(message.body, flight);
      else attempt(message.body, to, [flight]);
      return flight;
    },
    underway: () => flights.size,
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
