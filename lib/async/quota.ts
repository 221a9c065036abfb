/** Divides a limited capacity among parties, so that however many take part, something is left for the next. */
export interface Shares<Who = string> {
  /** Amount taken by all parties. */
  readonly taken: number;
  /** Takes an amount; false when too little is left, in all or for this party. */
  take(who: Who, amount: number): boolean;
  /** Returns an amount that was taken. */
  give(who: Who, amount: number): void;
}

/**
 * Creates a capacity of `most`, of which one party alone may have `ofOne`. The less is left, the less each may have:
 * the limit stays in the same proportion to the rest as for one party alone (dynamic thresholds: Choudhury and Hahne,
 * 1998). A party that has nothing yet may take all that is left.
 */
export function createShares<Who = string>(most: number, ofOne: number): Shares<Who> {
  const own = new Map<Who, number>();
  let taken = 0;
  return {
    get taken() {
      return taken;
    },
    take(who, amount) {
      const before = own.get(who) ?? 0;
      const left = most - taken - amount;
      const isFair = before === 0 || (before + amount) * (most - ofOne) <= left * ofOne;
      if (left < 0 || !isFair) return false;
      taken += amount;
      own.set(who, before + amount);
      return true;
    },
    give(who, amount) {
      const mine = (own.get(who) ?? 0) - amount;
      taken -= amount;
      if (mine > 0) own.set(who, mine);
      else own.delete(who);
    },
  };
}
