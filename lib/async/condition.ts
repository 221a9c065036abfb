/** A condition variable. Waiters resume in order, and must check their predicate again. */
export interface Condition {
  /** Resolves at the next `notify`. */
  wait(): Promise<void>;
  notify(): void;
}

export function createCondition(): Condition {
  let next: PromiseWithResolvers<void> | undefined;
  return {
    wait() {
      next ??= Promise.withResolvers();
      return next.promise;
    },
    notify() {
      next?.resolve();
      next = undefined;
    },
  };
}
