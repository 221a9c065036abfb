/** Bounds the memory that requests hold from their first byte to their answer, in total and for each caller. */
import { createShares } from "../../lib/async/quota.ts";

/** The memory of one request. */
export interface Lease {
  /** Adds bytes. Returns false and changes nothing if the budget would be exceeded. */
  readonly grow: (bytes: number) => boolean;
  /** Returns all bytes to the budget, for good. */
  readonly release: () => void;
}

export interface Budget {
  readonly lease: (caller: string) => Lease;
  readonly used: () => number;
}

/** Largest share of the budget for one caller, which leaves room for the others. */
const partOfOne = 3 / 4;

/** Creates a budget of `limit` bytes. */
export function createBudget(limit: number): Budget {
  const shares = createShares(limit, limit * partOfOne);
  return {
    lease: (caller) => {
      let held = 0;
      let released = false;
      return {
        grow: (bytes) => {
          if (released || !shares.take(caller, bytes)) return false;
          held += bytes;
          return true;
        },
        release: () => {
          shares.give(caller, held);
          held = 0;
          released = true;
        },
      };
    },
    used: () => shares.taken,
  };
}
