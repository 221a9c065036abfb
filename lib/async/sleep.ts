import { setTimeout as delay } from "node:timers/promises";

/** Resolves after the time, or as soon as the signal aborts, so callers must check the signal afterwards. */
export const sleep = (delayMs: number, signal: AbortSignal): Promise<void> =>
  delay(delayMs, undefined, { signal }).catch(() => {});
