/** The three ways to generate load. Each resolves when its last message was sent and its measured interval is over. */
import { setTimeout as delay, setImmediate as turn } from "node:timers/promises";
import type { PreparedMessage } from "./signed-message-builder.ts";

/** Records the beginning and end of the measured interval, by `performance.now()`. */
export interface Interval {
  readonly start: () => void;
  readonly end: () => void;
}

/** Submits a message that was due at `intended`, and calls `done` when it has settled. */
export type Send = (message: PreparedMessage, intended: number, done?: () => void) => void;

/** Returns the next message to send. */
export type Supply = () => PreparedMessage;

/** Longest wait for the settlement with which a measured interval begins or ends. */
const maxAlignmentMs = 5_000;

/** Keeps `window` messages in flight: when one settles, the next is sent at once. */
export async function runClosedLoop(
  send: Send,
  supply: Supply,
  window: number,
  times: { readonly warmupMs: number; readonly measureMs: number },
  interval: Interval,
): Promise<void> {
  let stopped = false;
  let onSettled: (() => void) | undefined;
  // A block may settle half the window, so an interval that began and ended between blocks would miscount by as much.
  const nextSettlement = () =>
    new Promise<void>((resolve) => {
      onSettled = resolve;
      setTimeout(resolve, maxAlignmentMs).unref();
    });
  const next = (): void => {
    onSettled?.();
    onSettled = undefined;
    if (!stopped) send(supply(), performance.now(), next);
  };
  for (let at = 0; at < window; at++) next();
  await delay(times.warmupMs).then(nextSettlement);
  interval.start();
  await delay(times.measureMs).then(nextSettlement);
  interval.end();
  stopped = true;
}

/** Maximum time spent sending overdue messages without yielding to the event loop. */
const maxBurstMs = 2;

/** Time at which message `index` of an open loop is due, ms after the first, whatever happened to earlier ones. */
export function dueAt(index: number, perSecond: number): number {
  return (index * 1000) / perSecond;
}

/**
 * Sends messages at fixed times. After a late timer it sends all due messages at once; each counts from its due time.
 */
export async function runOpenLoop(
  send: Send,
  supply: Supply,
  perSecond: number,
  times: { readonly warmupMs: number; readonly measureMs: number },
  interval: Interval,
): Promise<void> {
  const begin = performance.now();
  const until = times.warmupMs + times.measureMs;
  let measuring = false;
  let lastYieldAt = begin;
  for (let at = 0; ; at++) {
    const due = dueAt(at, perSecond);
    if (due >= times.warmupMs && !measuring) {
      measuring = true;
      await sleepUntil(begin + times.warmupMs);
      interval.start();
    }
    if (due >= until) break;
    const now = performance.now();
    // A sender that is late still has to read answers and settlements.
    if (now < begin + due || now - lastYieldAt > maxBurstMs) {
      await (now < begin + due ? delay(begin + due - now) : turn());
      lastYieldAt = performance.now();
    }
    send(supply(), begin + due);
  }
  await sleepUntil(begin + until);
  interval.end();
}

async function sleepUntil(time: number): Promise<void> {
  const wait = time - performance.now();
  if (wait > 0) await delay(wait);
}

/**
 * Sends one message at a time, with a pause in which the swarm becomes idle. The pause varies, so that it does not
 * synchronize with timers.
 */
export async function runSerialLoop(
  send: Send,
  supply: Supply,
  times: { readonly warmup: number; readonly count: number },
  interval: Interval,
): Promise<void> {
  for (let at = 0; at < times.warmup + times.count; at++) {
    if (at === times.warmup) interval.start();
    const message = supply();
    const settled = Promise.withResolvers<void>();
    send(message, performance.now(), () => settled.resolve());
    await settled.promise;
    await delay(40 + ((at * 7) % 31));
  }
  interval.end();
}
