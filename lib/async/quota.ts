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

/** A quota whose parties may act in a group. Group "" is none. */
export interface GroupedQuota {
  readonly used: number;
  tryAcquire(party: string, amount: number, group?: string): boolean;
  release(party: string, amount: number, group?: string): void;
}

/** Maximum share of one group, however many parties it has, in what the other groups leave. */
const maxGroupShare = 7 / 8;

/** Like `createQuota`, for parties that may all get stuck together: each group leaves capacity for those outside it. */
export function createGroupedQuota(capacity: number, maxPerParty: number): GroupedQuota {
  const all = createQuota(capacity, maxPerParty);
  const groups = new Map<string, Quota>();
  return {
    get used() {
      return all.used;
    },
    tryAcquire(party, amount, group = "") {
      if (!all.tryAcquire(party, amount)) return false;
      if (group === "") return true;
      // Like a party, a group that holds nothing may acquire all that is left.
      const share = groups.get(group) ?? createQuota(Math.max(amount, capacity * maxGroupShare), maxPerParty);
      const ofOthers = groups.values().reduce((sum, { used }) => sum + used, -share.used);
      const leavesRoom = share.used === 0 || share.used + amount <= (capacity - ofOthers) * maxGroupShare;
      const fits = leavesRoom && share.tryAcquire(party, amount);
      if (fits) groups.set(group, share);
      else all.release(party, amount);
      return fits;
    },
    release(party, amount, group = "") {
      all.release(party, amount);
      groups.get(group)?.release(party, amount);
      if (groups.get(group)?.used === 0) groups.delete(group);
    },
  };
}
