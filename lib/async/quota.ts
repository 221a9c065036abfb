/** Divides a limited capacity among parties, so that some always remains for a new party. */
export interface Quota<Party = string> {
  /** Amount held by all parties. */
  readonly used: number;
  /** Acquires an amount; false if too little is left, in total or for this party. */
  tryAcquire(party: Party, amount: number): boolean;
  /** Releases an acquired amount. */
  release(party: Party, amount: number): void;
}

/**
 * Creates a quota of `capacity`, of which a single party may hold `maxPerParty`. The less is left, the less each may
 * hold: the limit keeps the same ratio to the free capacity as for a single party (dynamic thresholds: Choudhury and
 * Hahne, 1998). A party that holds nothing may acquire all that is left.
 */
export function createQuota<Party = string>(capacity: number, maxPerParty: number): Quota<Party> {
  const held = new Map<Party, number>();
  let total = 0;
  return {
    get used() {
      return total;
    },
    tryAcquire(party, amount) {
      const before = held.get(party) ?? 0;
      const left = capacity - total - amount;
      const isFair = before === 0 || (before + amount) * (capacity - maxPerParty) <= left * maxPerParty;
      if (left < 0 || !isFair) return false;
      total += amount;
      held.set(party, before + amount);
      return true;
    },
    release(party, amount) {
      const mine = (held.get(party) ?? 0) - amount;
      total -= amount;
      if (mine > 0) held.set(party, mine);
      else held.delete(party);
    },
  };
}
