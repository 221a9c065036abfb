/** Shares places among those who fill them. */

/**
 * Returns the entries one of each party in turn, otherwise in their order, so that one party's backlog does not delay
 * the others. `of`: returns whose entry it is.
 */
export function takingTurns<Entry>(entries: readonly Entry[], of: (entry: Entry) => string): readonly Entry[] {
  const turns = new Map<string, number>();
  const ranked = entries.map((entry) => {
    const turn = turns.get(of(entry)) ?? 0;
    turns.set(of(entry), turn + 1);
    return { entry, turn };
  });
  return ranked.sort((a, b) => a.turn - b.turn).map(({ entry }) => entry);
}
