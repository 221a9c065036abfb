/** Fair ordering of entries from several parties. */

/**
 * Interleaves the entries round robin by party, keeping each party's order, so that one party's backlog does not delay
 * the others.
 */
export function interleaveRoundRobin<Entry>(
  entries: readonly Entry[],
  partyOf: (entry: Entry) => string,
): readonly Entry[] {
  const turns = new Map<string, number>();
  const ranked = entries.map((entry) => {
    const turn = turns.get(partyOf(entry)) ?? 0;
    turns.set(partyOf(entry), turn + 1);
    return { entry, turn };
  });
  return ranked.sort((a, b) => a.turn - b.turn).map(({ entry }) => entry);
}
