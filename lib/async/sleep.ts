import { setTimeout as delay } from "node:timers/promises";

/** Resolves after the time, or as soon as the signal aborts, so callers must check the signal afterwards. */
export const pause = (milliseconds: number, signal: AbortSignal): Promise<void> =>
  delay(milliseconds, undefined, { signal }).catch(() => {});
