/** The number of executed keys that a rate of payments leaves in the duplicate window. */
import { dayMs } from "./duplicate-window.ts";

export const defaultPaymentsPerDay = 100_000;
/** Nearby validators make up to 45 blocks a second (docs/internals/benchmarks.md). */
const maxBlocksPerDay = 45 * 86_400;

/** Returns the greatest number of blocks a day that have payments. */
export const busyBlocksPerDay = (paymentsPerDay: number): number => Math.min(paymentsPerDay, maxBlocksPerDay);

/**
 * Returns the keys of a full window, given in ms, in the worst case: each payment is a message of its own and uses up
 * its UETR, second reference and message id. A block with payments adds two keys.
 */
export const keysInWindow = (paymentsPerDay: number, window: number): number =>
  Math.ceil(((3 * paymentsPerDay + 2 * busyBlocksPerDay(paymentsPerDay)) * window) / dayMs);
