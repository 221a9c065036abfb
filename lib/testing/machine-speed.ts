/**
 * A clock that runs as fast as this machine works. Suites with real processes define their loads and bounds in
 * milliseconds of an idle reference machine. Other machines may be four times slower, and other processes may take a
 * core at any moment: a second of this clock then takes as much longer as the work does. A process that hangs for good
 * is still found, only later.
 */
import blst from "@chainsafe/blst";
import { afterReading } from "../async/deadline.ts";

/** Duration of one verification on the reference machine, ms (docs/internals/benchmarks.md). */
const referenceMs = 0.95;
/** Number of verifications per measurement, which includes waits for a core; this uses 3 % of one. */
const verifications = 5;
const everyMs = 150;
/** Weight of the newest measurement in the average, which so follows a change within a second. */
const weight = 0.2;

const key = blst.SecretKey.fromKeygen(new Uint8Array(32).fill(1));
const publicKey = key.toPublicKey();
const message = new Uint8Array(32);
const signature = key.sign(message);

/** The machine's speed, including waits for a core; 1 is the reference machine. */
function speedOf(times: number): number {
  const started = performance.now();
  for (let i = 0; i < times; i++) blst.verify(message, publicKey, signature);
  return Math.min(1, (times * referenceMs) / (performance.now() - started));
}

let speed = speedOf(20 * verifications);
let counted = 0;
let countedAt = performance.now();
setInterval(() => {
  speed += weight * (speedOf(verifications) - speed);
  machineTime();
}, everyMs).unref();

/** Milliseconds of the reference machine that have passed; never faster than the wall clock. */
export function machineTime(): number {
  const now = performance.now();
  counted += (now - countedAt) * speed;
  countedAt = now;
  return counted;
}

/** Measures from now on: the duration by both clocks, and how many times slower the machine was than the reference. */
export function stopwatch(): () => { readonly ms: number; readonly machineMs: number; readonly slower: number } {
  const [started, machineStarted] = [performance.now(), machineTime()];
  return () => {
    const ms = performance.now() - started;
    const machineMs = machineTime() - machineStarted;
    return { ms, machineMs, slower: ms / machineMs };
  };
}

/**
 * Converts an interval of the reference machine to this machine's current speed, ms: so a slower machine gets less
 * load.
 */
export const patient = (ms: number): number => Math.round(ms / speed);

/** Calls `call` once after `ms` of `machineTime`; the returned function cancels that. */
function after(ms: number, call: () => void): () => void {
  const until = machineTime() + ms;
  let cancel = () => {};
  const look = () => {
    const left = until - machineTime();
    if (left > 0) cancel = afterReading(left, look);
    else call();
  };
  look();
  return () => cancel();
}

/** Resolves after `ms` of `machineTime`. */
export const elapse = (ms: number): Promise<void> => new Promise((resolve) => void after(ms, resolve));

/** Resolves like `promise`; rejects with the sentence of `late` after `ms` of `machineTime`. */
export function within<Value>(ms: number, late: () => string, promise: Promise<Value>): Promise<Value> {
  const { promise: never, reject } = Promise.withResolvers<never>();
  const cancel = after(ms, () => reject(new Error(`not in ${ms} ms of the reference machine: ${late()}`)));
  return Promise.race([promise, never]).finally(cancel);
}
