/**
 * Detects that no blocks are produced, or that they omit messages accepted here. The validator then reports the stall
 * to clients and probes, and accepts no message.
 */
import type { Clock } from "../io-interfaces.ts";

export interface StallDetector {
  /** Describes the stall; "" while payments are being ordered. */
  readonly reason: string;
  /** Greatest delay of a stall that lasts or has just ended, in whole ms up to a day; 0 without one. */
  readonly recentStallMs: number;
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
/** How long a stall is remembered, ms, so that one who asks between two of them does not see a healthy chain. */
const memoryMs = 10_000;
const maxReportedMs = 86_400_000;

export function createStallDetector(options: StallDetectorOptions): StallDetector {
  const { clock, tickMs, restedUntil, waitingSince, onChange } = options;
  let lastProgressAt = clock.now().monotonic;
  let reported = "";
  let lastStall = { seenAt: Number.NEGATIVE_INFINITY, delayMs: 0 };

  const blockDelayMs = (now: number) => now - Math.max(lastProgressAt + tickMs(), restedUntil());
  const paymentDelayMs = (now: number) => now - (waitingSince() ?? now);

  function reason(): string {
    const now = clock.now().monotonic;
    if (blockDelayMs(now) > stallThresholdMs) return "no block becomes final";
    return paymentDelayMs(now) > stallThresholdMs ? "payments wait too long for a block" : "";
  }

  function trackStall(): number {
    const now = clock.now().monotonic;
    const rememberedMs = now - lastStall.seenAt < memoryMs ? lastStall.delayMs : 0;
    const delayMs = Math.max(blockDelayMs(now), paymentDelayMs(now));
    if (delayMs <= stallThresholdMs) return rememberedMs;
    lastStall = { seenAt: now, delayMs: Math.min(maxReportedMs, Math.floor(Math.max(delayMs, rememberedMs))) };
    return lastStall.delayMs;
  }

  function checkStall(): void {
    cancel = clock.after(checkIntervalMs, checkStall);
    options.onCheck();
    trackStall();
    if (reason() === reported) return;
    reported = reason();
    onChange();
  }
  let cancel = clock.after(checkIntervalMs, checkStall);

  return {
    get reason() {
      return reason();
    },
    get recentStallMs() {
      return trackStall();
    },
    recordProgress() {
      // A starved process may get the late block before its next check.
      if (blockDelayMs(clock.now().monotonic) > stallThresholdMs) trackStall();
      lastProgressAt = clock.now().monotonic;
    },
    stop: () => cancel(),
  };
}
