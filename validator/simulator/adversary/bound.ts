/** The bound on a payment's wait that docs/internals/consensus.md states, for the default parameters. All in ms. */

/** Longest one-way delay between correct members for which it holds in any case. */
export const timelyDelayMs = 120;

interface Circumstances {
  /** Most views in a row that faulty members lead while the payment waits. */
  readonly faultyViews: number;
  readonly usesAggregators: boolean;
}

/** Returns the longest time from when a correct member holds a payment until it is final on all correct members. */
export const finalityBoundMs = ({ faultyViews, usesAggregators }: Circumstances): number =>
  usesAggregators ? 11_000 + (faultyViews + 1) * 9_000 : 6_000 + (faultyViews + 1) * 4_000;

/**
 * Settlement may also wait for the blocks that degrade a faulty member's region. The search allows them as long again,
 * which is less than their worst case, so that a plan that comes near it is looked at.
 */
export const settlementBoundMs = (circumstances: Circumstances): number => 2 * finalityBoundMs(circumstances);
