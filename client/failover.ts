/** Failover between validators: the order in which they are tried, and hedged requests when one has gone silent. */
import { inTurn } from "./source-order.ts";

/** One end of a connection. */
export interface FailoverTarget {
  /** Returns true while the connection does not answer pings. */
  readonly isSilent?: () => boolean;
  /** True for another site's validator and for an archive, which are asked after the own validators. */
  readonly isRemote?: boolean;
}

/** Maximum time for which an unresponsive validator is tried last. */
const UNRESPONSIVE_PENALTY_MS = 60_000;
/** When that ends, as `performance.now()`. */
const penalizedUntil = new WeakMap<FailoverTarget, number>();
/** Interval at which the connection of an unanswered request is checked. */
const SILENCE_CHECK_MS = 100;
/** How long a preferred target may keep a request from the others. It gets most requests, and may be slow on purpose. */
const PREFERRED_PATIENCE_MS = 1_500;

export function markUnresponsive(target: FailoverTarget): void {
  penalizedUntil.set(target, performance.now() + UNRESPONSIVE_PENALTY_MS);
}

export function markResponsive(target: FailoverTarget): void {
  penalizedUntil.delete(target);
}

export const isFailing = (target: FailoverTarget): boolean =>
  target.isSilent?.() || (penalizedUntil.get(target) ?? 0) > performance.now();

/**
 * Yields the preferred targets, the own site's, then other sites', the latter two starting at `first`. Silent and
 * unresponsive ones come last. It is lazy, because the check for silence pings every target.
 */
function* failoverOrder<Target extends FailoverTarget>(
  targets: readonly Target[],
  first: number,
  preferred: readonly Target[],
) {
  yield* preferred;
  const others = [false, true].flatMap((remote) => {
    const group = targets.filter((target) => (target.isRemote ?? false) === remote && !preferred.includes(target));
    return inTurn(group, first);
  });
  const { early = [], late = [] } = Object.groupBy(others, (target) => (isFailing(target) ? "late" : "early"));
  yield* [...early, ...late];
}

/**
 * Tries one target after another until an attempt has a result; undefined if none has. An attempt that throws has none.
 * A lost machine closes no connection, so the next attempt starts as soon as a target is silent, and the earlier one
 * may still win. A target that is only slow is waited for, unless it is preferred: hedging would multiply the load of an overloaded swarm.
 * Other sites may be slow on purpose, so all remote targets together are waited for only `remotePatienceMs`.
 */
export async function failOver<Target extends FailoverTarget, Result>(
  targets: readonly Target[],
  first: number,
  attempt: (target: Target) => Promise<Result | undefined>,
  remotePatienceMs = Number.POSITIVE_INFINITY,
  preferred: readonly Target[] = [],
): Promise<Result | undefined> {
  let result: Result | undefined;
  const found = Promise.withResolvers<void>();
  const keep = (one: Result | undefined) => {
    result ??= one;
    if (result !== undefined) found.resolve();
  };
  const attempts: Promise<void>[] = [];
  let patience = remotePatienceMs;
  for (const target of failoverOrder(targets, first, preferred)) {
    const ended = attempt(target).then(keep, () => {});
    attempts.push(ended);
    if (target.isRemote && patience <= 0) continue;
    const start = performance.now();
    const isPreferred = preferred.includes(target);
    const limit = isPreferred ? PREFERRED_PATIENCE_MS : patience;
    const isLate = () => (isPreferred || target.isRemote) && performance.now() - start >= limit;
    const silent = Promise.withResolvers<void>();
    const timer = setInterval(() => (target.isSilent?.() || isLate()) && silent.resolve(), SILENCE_CHECK_MS);
    await Promise.race([found.promise, ended, silent.promise]);
    clearInterval(timer);
    if (target.isRemote && isLate()) markUnresponsive(target);
    if (target.isRemote) patience -= performance.now() - start;
    if (result !== undefined) return result;
  }
  await Promise.race([found.promise, Promise.all(attempts)]);
  return result;
}
