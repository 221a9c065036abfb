/** The bound on a payment's wait that docs/internals/consensus.md states, for the default parameters. All in ms. */

interface Circumstances {
  /** Longest one-way delay between correct members. */
  readonly delayMs: number;
  /** Most views in a row that faulty members lead while the payment waits. */
  readonly faultyViews: number;
  readonly usesAggregators: boolean;
}

/** Returns the longest time from when a correct member holds a payment until it is final on all correct members. */
export function finalityBoundMs({ delayMs, faultyViews, usesAggregators }: Circumstances): number {
  const viewMs = usesAggregators ? 3_500 + 18 * delayMs : 1_650 + 12 * delayMs;
  return 5_000 + (faultyViews + 2) * viewMs;
}

/** Settlement may also wait for the block that degrades a faulty member's region, which takes as long again. */
export const settlementBoundMs = (circumstances: Circumstances): number => 2 * finalityBoundMs(circumstances);
