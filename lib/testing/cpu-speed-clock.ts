/**
 * A clock scaled to the host's speed. Suites with real processes define loads and timeouts in milliseconds of the
 * reference machine. On a host that takes four times as long, this clock runs at a quarter of the wall clock's rate.
 */
import { setTimeoutAfterIo } from "../async/timeout-after-io.ts";
import { hostSpeed } from "./cpu-speed.ts";

/** Milliseconds of the reference machine that have passed; never faster than the wall clock. */
export const scaledNow = (): number => performance.now() * hostSpeed();

/** Measures elapsed time on the wall clock and on the scaled one. */
export function startStopwatch(): () => { readonly ms: number; readonly scaledMs: number } {
  const started = performance.now();
  return () => {
    const ms = performance.now() - started;
    return { ms, scaledMs: ms * hostSpeed() };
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

/**
 * The host's speed was measured while it was idle, but a test shares the cores with its swarm, and perhaps with other
 * work. Limits against hangs allow for a host that has become so many times slower since.
 */
const busyFactor = 3;

/** The clock of limits against hangs, ms. It runs slower than `scaledNow`, so a limit promises no speed. */
export const patientNow = (): number => scaledNow() / busyFactor;

/**
 * On a slow host, a limit against hangs can be later than the ten minutes after which `npm run verify` ends the file.
 * A wait therefore writes into the log what it waits for, once it has lasted this long on the wall clock.
 */
const longWaitMs = 120_000;

/** Starts the timer that reports a long wait. Dispose of it when the wait is over. */
export function reportLongWait(describe: () => string): Disposable {
  const report = () => console.warn(`still waiting after ${longWaitMs / 1_000} s: ${describe()}`);
  const timer = setTimeout(report, longWaitMs).unref();
  return { [Symbol.dispose]: () => clearTimeout(timer) };
}

/** Settles like `promise`, or rejects with the message from `describeTimeout` after `ms` on the patient clock. */
export async function withHangLimit<Value>(
  ms: number,
  describeTimeout: () => string,
  promise: Promise<Value>,
): Promise<Value> {
  using _ = reportLongWait(describeTimeout);
  const { promise: timeout, reject } = Promise.withResolvers<never>();
  const cancel = setScaledTimeout(busyFactor * ms, () =>
    reject(new Error(`not in ${scaleInterval(busyFactor * ms)} ms: ${describeTimeout()}`)),
  );
  return await Promise.race([promise, timeout]).finally(cancel);
}
