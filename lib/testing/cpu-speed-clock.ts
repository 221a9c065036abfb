/**
 * A clock scaled to the host's current CPU speed. Suites with real processes define loads and timeouts in milliseconds
 * of an idle reference machine. Other hosts may be four times slower or lose a core to another process at any moment;
 * this clock slows down in proportion. A hung process is still detected, only later.
 */
import { setTimeoutAfterIo } from "../async/timeout-after-io.ts";
import { measureSpeed } from "./cpu-speed.ts";

/** Number of verifications per measurement, which includes waits for a core; this uses 3 % of one. */
const verifications = 5;
const sampleIntervalMs = 150;
/** Weight of the newest sample in the moving average, which tracks a change within a second. */
const weight = 0.2;

let speed = measureSpeed(20 * verifications);
let scaledElapsedMs = 0;
let updatedAt = performance.now();
/** Starts at the first use: many tests import this file and never read the clock. */
let sampler: NodeJS.Timeout | undefined;

function sampleSpeed(): void {
  speed += weight * (measureSpeed(verifications) - speed);
  scaledNow();
}

/** Milliseconds of the reference machine that have passed; never faster than the wall clock. */
export function scaledNow(): number {
  sampler ??= setInterval(sampleSpeed, sampleIntervalMs).unref();
  const now = performance.now();
  scaledElapsedMs += (now - updatedAt) * speed;
  updatedAt = now;
  return scaledElapsedMs;
}

/** Stops measuring the speed until the clock is read again, so that a benchmark has the cores to itself. */
export function pauseSampling(): void {
  clearInterval(sampler);
  sampler = undefined;
}

/** Measures elapsed time on both clocks, and the host's slowdown relative to the reference machine. */
export function startStopwatch(): () => { readonly ms: number; readonly scaledMs: number; readonly slowdown: number } {
  const [started, scaledStarted] = [performance.now(), scaledNow()];
  return () => {
    const ms = performance.now() - started;
    const scaledMs = scaledNow() - scaledStarted;
    return { ms, scaledMs, slowdown: ms / scaledMs };
  };
}

/** Scales an interval (ms) of the reference machine to the host's current speed, so a slower host gets less load. */
export function scaleInterval(ms: number): number {
  scaledNow();
  return Math.round(ms / speed);
}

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
