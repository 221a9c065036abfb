/**
 * A clock scaled to the host's speed. Suites with real processes define loads and timeouts in milliseconds of the
 * reference machine. On a host that takes four times as long, this clock runs at a quarter of the wall clock's rate.
 */
import { setTimeoutAfterIo } from "../async/timeout-after-io.ts";
import { hostSpeed } from "./cpu-speed.ts";

/** Milliseconds of the reference machine that have passed; never faster than the wall clock. */
export const scaledNow = (): number => performance.now() * hostSpeed();

/** Measures elapsed time on both clocks, and the host's slowdown relative to the reference machine. */
export function startStopwatch(): () => { readonly ms: number; readonly scaledMs: number; readonly slowdown: number } {
  const [started, scaledStarted] = [performance.now(), scaledNow()];
  return () => {
    const ms = performance.now() - started;
    const scaledMs = scaledNow() - scaledStarted;
    return { ms, scaledMs, slowdown: ms / scaledMs };
  };
}

/** Scales an interval (ms) of the reference machine to the host's speed, so a slower host gets less load. */
export const scaleInterval = (ms: number): number => Math.round(ms / hostSpeed());

/** Calls `call` once after `ms` of scaled time. Returns a cancel function. */
function setScaledTimeout(ms: number, call: () => void): () => void {
  const until = scaledNow() + ms;
  let cancel = () => {};
  const checkDeadline = () => {
    const left = until - scaledNow();
    if (left > 0) cancel = setTimeoutAfterIo(left, checkDeadline);
    else call();
  };
  checkDeadline();
  return () => cancel();
}

/** Resolves after `ms` of scaled time. */
export const sleepScaled = (ms: number): Promise<void> => new Promise((resolve) => void setScaledTimeout(ms, resolve));

/** Settles like `promise`, or rejects with the message from `describeTimeout` after `ms` of scaled time. */
export function withScaledTimeout<Value>(
  ms: number,
  describeTimeout: () => string,
  promise: Promise<Value>,
): Promise<Value> {
  const { promise: timeout, reject } = Promise.withResolvers<never>();
  const cancel = setScaledTimeout(ms, () =>
    reject(new Error(`not in ${ms} ms of the reference machine: ${describeTimeout()}`)),
  );
  return Promise.race([promise, timeout]).finally(cancel);
}
