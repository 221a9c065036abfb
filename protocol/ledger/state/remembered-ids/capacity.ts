/** The number of remembered ids that a rate of payments leaves in the duplicate window. */

export const defaultPaymentsPerDay = 100_000;
export const maxPaymentsPerDay = 2_000_000_000;
/** Nearby validators make up to 45 blocks a second. */
const maxBlocksPerDay = 45 * 86_400;

/** Returns the greatest number of blocks a day that have payments. */
export const busyBlocksPerDay = (paymentsPerDay: number): number => Math.min(paymentsPerDay, maxBlocksPerDay);

/**
 * Returns the banks' ids in a window of so many days, in the worst case: each payment is a message of its own and uses
 * up its UETR, second reference and message id.
 */
export const paymentIdsInWindow = (paymentsPerDay: number, days: number): number =>
  Math.ceil(3 * paymentsPerDay * days);

/** Returns the ids that belong to no bank: two for each block with receipts. By default, the most at any load. */
export const blockIdsInWindow = (days: number, blocksPerDay = maxBlocksPerDay): number =>
  Math.ceil(2 * blocksPerDay * days);

export const idsInWindow = (paymentsPerDay: number, days: number): number =>
  paymentIdsInWindow(paymentsPerDay, days) + blockIdsInWindow(days, busyBlocksPerDay(paymentsPerDay));

/** A validator needs 350 MB at its declared rate; the rest is for bursts. */
const baseMemoryBytes = 512 * 2 ** 20;
const memoryBytesPerId = 2.6;

/** Returns a validator's memory for so many ids, bytes. */
export const memoryForIds = (ids: number): number => baseMemoryBytes + memoryBytesPerId * ids;
/** The inverse of `memoryForIds`. */
export const idsInMemoryLimit = (bytes = Number.POSITIVE_INFINITY): number =>
  Math.max(0, Math.floor((bytes - baseMemoryBytes) / memoryBytesPerId));
