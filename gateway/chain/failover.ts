/** Failover between validators: the order in which they are tried, and hedged requests when one has gone silent. */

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

export function markUnresponsive(target: FailoverTarget): void {
  penalizedUntil.set(target, performance.now() + UNRESPONSIVE_PENALTY_MS);
}

export function markResponsive(target: FailoverTarget): void {
  penalizedUntil.delete(target);
}

/** Returns the own site's targets, then other sites', each starting at `first`. Silent and unresponsive ones come last. */
function failoverOrder<Target extends FailoverTarget>(targets: readonly Target[], first: number): readonly Target[] {
  const now = performance.now();
  const preferred = [false, true].flatMap((remote) => {
    const group = targets.filter(({ isRemote = false }) => isRemote === remote);
    return [...group.splice(first % group.length), ...group];
  });
  const { early = [], late = [] } = Object.groupBy(preferred, (target) =>
    target.isSilent?.() || (penalizedUntil.get(target) ?? 0) > now ? "late" : "early",
  );
  return [...early, ...late];
}

/**
 * Tries one target after another until an attempt has a result; undefined if none has. An attempt that throws has none.
 * A lost machine closes no connection, so the next attempt starts as soon as a target is silent, and the earlier one
 * may still win. A target that is only slow is waited for: hedging would multiply the load of an overloaded swarm.
 * Other sites may be slow on purpose, so all remote targets together are waited for only `remotePatienceMs`.
 */
export async function failOver<Target extends FailoverTarget, Result>(
  targets: readonly Target[],
  first: number,
  attempt: (target: Target) => Promise<Result | undefined>,
  remotePatienceMs = Number.POSITIVE_INFINITY,
): Promise<Result | undefined> {
  let result: Result | undefined;
  const found = Promise.withResolvers<void>();
  const keep = (one: Result | undefined) => {
    result ??= one;
    if (result !== undefined) found.resolve();
  };
  const attempts: Promise<void>[] = [];
  let patience = remotePatienceMs;
  for (const target of failoverOrder(targets, first)) {
    const ended = attempt(target).then(keep, () => {});
    attempts.push(ended);
    if (target.isRemote && patience <= 0) continue;
    const start = performance.now();
    const isLate = () => target.isRemote && performance.now() - start >= patience;
    const silent = Promise.withResolvers<void>();
    const timer = setInterval(() => (target.isSilent?.() || isLate()) && silent.resolve(), SILENCE_CHECK_MS);
    await Promise.race([found.promise, ended, silent.promise]);
    clearInterval(timer);
    if (isLate()) markUnresponsive(target);
    if (target.isRemote) patience -= performance.now() - start;
    if (result !== undefined) return result;
  }
  await Promise.race([found.promise, Promise.all(attempts)]);
  return result;
}
