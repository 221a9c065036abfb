/** Bounds the memory that requests hold from their first byte to their answer, in total and for each caller. */
import { createQuota } from "../../../lib/async/quota.ts";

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

/** Maximum fraction of the budget for one caller. */
const maxCallerFraction = 3 / 4;

/** Creates a budget of `limit` bytes. */
export function createBudget(limit: number): Budget {
  const quota = createQuota(limit, limit * maxCallerFraction);
  return {
    lease: (caller) => {
      let held = 0;
      let released = false;
      return {
        grow: (bytes) => {
          if (released || !quota.tryAcquire(caller, bytes)) return false;
          held += bytes;
          return true;
        },
        release: () => {
          quota.release(caller, held);
          held = 0;
          released = true;
        },
      };
    },
    used: () => quota.used,
  };
}
