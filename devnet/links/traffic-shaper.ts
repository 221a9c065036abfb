/**
 * Traffic shaping for one direction (a lane) between two members, shared by all their connections. Each connection uses
 * two lanes, one for each direction.
 */
import { createEmitter } from "../../lib/emitter.ts";

/** Injected network faults; none when all fields are zero or false. */
export interface LinkConditions {
  /** True when no byte passes. */
  readonly cut: boolean;
  /** Delay added to every byte, ms. */
  readonly delayMs: number;
  /** Rate limit over all connections; 0: no limit. */
  readonly bytesPerSecond: number;
}

export const healthyLink: LinkConditions = { cut: false, delayMs: 0, bytesPerSecond: 0 };

export interface Lane {
  readonly conditions: () => LinkConditions;
  readonly setConditions: (conditions: LinkConditions) => void;
  /** Calls the listener at every change; the returned function unsubscribes. */
  readonly onChange: (listener: (conditions: LinkConditions) => void) => () => void;
  /**
   * Token bucket. Returns 0 and counts the bytes as sent when they may go now; otherwise the time to wait before
   * retrying, ms. One chunk may overdraw the budget, and the next then waits for the refill.
   */
  readonly tryConsume: (bytes: number) => number;
  /** Small enough that a throttled lane flows evenly instead of in bursts. */
  readonly chunkBytes: () => number;
  /** Returns the number of bytes handed to the receiver since the start. */
  readonly sent: () => number;
}

/** Bucket capacity, in seconds of the rate. */
const burstSeconds = 0.05;
const minChunkBytes = 1_024;
const maxChunkBytes = 65_536;

export function createLane(): Lane {
  const changes = createEmitter<[LinkConditions]>();
  let conditions = healthyLink;
  let sent = 0;
  let budget = 0;
  let filledAt = performance.now();

  function refill(): void {
    const at = performance.now();
    const gained = ((at - filledAt) / 1_000) * conditions.bytesPerSecond;
    budget = Math.min(conditions.bytesPerSecond * burstSeconds, budget + gained);
    filledAt = at;
  }

  return {
    conditions: () => conditions,
    setConditions(next) {
      conditions = next;
      // The balance from the previous rate no longer applies.
      budget = 0;
      filledAt = performance.now();
      changes.emit(next);
    },
    onChange: changes.subscribe,
    tryConsume(bytes) {
      if (conditions.bytesPerSecond > 0) {
        refill();
        if (budget < 0) return Math.max(1, Math.ceil((-budget / conditions.bytesPerSecond) * 1_000));
        budget -= bytes;
      }
      sent += bytes;
      return 0;
    },
    chunkBytes: () =>
      conditions.bytesPerSecond === 0
        ? Number.POSITIVE_INFINITY
        : Math.min(maxChunkBytes, Math.max(minChunkBytes, Math.floor(conditions.bytesPerSecond * burstSeconds))),
    sent: () => sent,
  };
}
