/**
 * Detects that no blocks are produced, or that they omit messages accepted here. The validator then reports the stall
 * to clients and probes, and accepts no message.
 */
import type { Clock } from "../io-interfaces.ts";

export interface StallDetector {
  /** Describes the stall; "" while payments are being ordered. */
  readonly reason: string;
  /** Records that a block became final. */
  recordProgress(): void;
  stop(): void;
}

export interface StallDetectorOptions {
  readonly clock: Clock;
  /** Interval at which a chain that does not rest makes a block, ms. */
  readonly tickMs: () => number;
  /** Monotonic time up to which no block was due. */
  readonly restedUntil: () => number;
  /** Monotonic time since when this member's oldest batch has waited for a block; undefined if none waits. */
  readonly waitingSince: () => number | undefined;
  readonly onChange: () => void;
  /** Called with each check, so that an idle process wakes up once for both. */
  readonly onCheck: () => void;
}

/** Longest normal delay, ms: several failing leaders in a row take less. */
const stallThresholdMs = 5_000;
const checkIntervalMs = 1_000;

export function createStallDetector(options: StallDetectorOptions): StallDetector {
  const { clock, tickMs, restedUntil, waitingSince, onChange } = options;
  let lastProgressAt = clock.now().monotonic;
  let reported = "";

  function reason(): string {
    const now = clock.now().monotonic;
    if (now - Math.max(lastProgressAt + tickMs(), restedUntil()) > stallThresholdMs) return "no block becomes final";
    return now - (waitingSince() ?? now) > stallThresholdMs ? "payments wait too long for a block" : "";
  }

  function checkStall(): void {
    cancel = clock.after(checkIntervalMs, checkStall);
    options.onCheck();
    if (reason() === reported) return;
    reported = reason();
    onChange();
  }
  let cancel = clock.after(checkIntervalMs, checkStall);

  return {
    get reason() {
      return reason();
    },
    recordProgress() {
      lastProgressAt = clock.now().monotonic;
    },
    stop: () => cancel(),
  };
}
