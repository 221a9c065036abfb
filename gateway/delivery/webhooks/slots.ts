/**
 * Bounds concurrent work so that no party can take it all: a party gets a slot only while it holds fewer than are free.
 * One party thus has at most half of them, and two busy ones a third each (dynamic thresholds, Choudhury and Hahne).
 */

/** Runs the work once its party gets a slot. The work of one party starts in order. */
export type WithSlot<Party> = <Result>(party: Party, work: () => Promise<Result>) => Promise<Result>;

interface Share {
  held: number;
  readonly waiting: (() => void)[];
}

/** With `maxHoldMs`, work that takes longer goes on without its slot. */
export function createSlots<Party>(capacity: number, maxHoldMs?: number): WithSlot<Party> {
  const shares = new Map<Party, Share>();
  let free = capacity;

  function nextDue(): Share | undefined {
    let least: Share | undefined;
    for (const share of shares.values())
      if (share.waiting.length > 0 && share.held < (least?.held ?? free)) least = share;
    return least;
  }

  function grant(): void {
    for (let share = nextDue(); share; share = nextDue()) {
      share.held += 1;
      free -= 1;
      share.waiting.shift()!();
    }
  }

  function release(party: Party, share: Share): void {
    share.held -= 1;
    free += 1;
    // Among equals, the party that was just served comes last.
    shares.delete(party);
    if (share.held + share.waiting.length > 0) shares.set(party, share);
    grant();
  }

  return async (party, work) => {
    const share = shares.get(party) ?? { held: 0, waiting: [] };
    const turn = Promise.withResolvers<void>();
    shares.set(party, share);
    share.waiting.push(turn.resolve);
    grant();
    await turn.promise;
    const hold = Promise.withResolvers<void>();
    const timer = maxHoldMs === undefined ? undefined : setTimeout(hold.resolve, maxHoldMs);
    void hold.promise.then(() => release(party, share));
    try {
      return await work();
    } finally {
      clearTimeout(timer);
      hold.resolve();
    }
  };
}
