/** Orders validators so that a hanging or slow one cannot set a reader's pace. */

/** A call that takes longer counts as slow, ms. */
const slowMs = 5_000;
/** After a slow call, its validator is asked last for so many times the call's duration. */
const penaltyFactor = 20;

/**
 * Returns a function that makes sources iterable, recently slow ones last. The time that a loop spends on a source
 * counts as its call. `now`: monotonic, ms.
 */
export function createSourceOrder(now = () => performance.now()) {
  const slowUntil = new Map<string, number>();
  return <Source extends { readonly name: string }>(sources: readonly Source[]): Iterable<Source> => ({
    *[Symbol.iterator]() {
      for (const [name, until] of slowUntil) if (until <= now()) slowUntil.delete(name);
      for (const source of sources.toSorted((a, b) => (slowUntil.get(a.name) ?? 0) - (slowUntil.get(b.name) ?? 0))) {
        const start = now();
        try {
          yield source;
        } finally {
          const took = now() - start;
          if (took > slowMs) slowUntil.set(source.name, now() + penaltyFactor * took);
        }
      }
    },
  });
}

/** Returns the sources beginning at another one for each turn, so that none sets the pace or gets all the load. */
export function inTurn<Source>(sources: readonly Source[], turn: number): Source[] {
  const first = turn % sources.length;
  return [...sources.slice(first), ...sources.slice(0, first)];
}
