/** Compares the state roots that validators report for the same height. */

export interface RootAgreement {
  /** Records a report; returns its height if it conflicts with another seat's. */
  readonly report: (seat: string, height: number, root: string) => number | undefined;
  /** Returns the newest height at which all these seats reported the same root; 0 when there is none. */
  readonly agreedHeight: (seats: readonly string[]) => number;
}

/** Number of heights remembered; seats of one swarm are rarely further apart. */
const maxHeights = 512;

/** Keeps a bounded number of reports and evicts the lowest heights first. */
export function createRootAgreement(): RootAgreement {
  const roots = new Map<number, Map<string, string>>();
  return {
    report(seat, height, root) {
      let known = roots.get(height);
      if (known === undefined) {
        known = new Map();
        roots.set(height, known);
        if (roots.size > maxHeights) roots.delete(Math.min(...roots.keys()));
      }
      known.set(seat, root);
      return new Set(known.values()).size > 1 ? height : undefined;
    },
    agreedHeight(seats) {
      const agreeing = [...roots].filter(
        ([, known]) => seats.every((seat) => known.has(seat)) && new Set(known.values()).size === 1,
      );
      return Math.max(0, ...agreeing.map(([height]) => height));
    },
  };
}
