import { setTimeout as delay } from "node:timers/promises";
import { patientNow, reportLongWait, withHangLimit } from "../lib/testing/cpu-speed-clock.ts";

/**
 * Evaluates `holds` now and at each notification, and returns the milliseconds until it held. `subscribe` returns its
 * own cancellation. Rejects with `describe()` after `timeoutMs` on the patient clock.
 */
export async function waitForCondition(
  subscribe: (listener: () => void) => () => void,
  holds: () => boolean,
  timeoutMs: number,
  describe: () => string,
): Promise<number> {
  const started = performance.now();
  const { promise, resolve } = Promise.withResolvers<void>();
  const check = () => holds() && resolve();
  const unsubscribe = subscribe(check);
  check();
  await withHangLimit(timeoutMs, describe, promise).finally(unsubscribe);
  return Math.round(performance.now() - started);
}

export const subscribeTo = (listeners: Set<() => void>) => (listener: () => void) => {
  listeners.add(listener);
  return () => listeners.delete(listener);
};

/** Repeats `check` until it does not throw, and returns its result. Throws its error after `ms` on the patient clock. */
export async function eventually<Result>(check: () => Result | Promise<Result>, ms = 60_000): Promise<Result> {
  const deadline = patientNow() + ms;
  let lastError: unknown = "its first check has not ended";
  using _ = reportLongWait(() => (lastError instanceof Error ? `${lastError.stack}` : String(lastError)));
  for (;;) {
    try {
      return await check();
    } catch (error) {
      if (patientNow() > deadline) throw error;
      lastError = error;
    }
    await delay(50);
  }
}
