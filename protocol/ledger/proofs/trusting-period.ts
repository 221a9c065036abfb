/** Time for which the keys of a set are assumed to stay secret after it was last known to be the chain's, ms. */
export const defaultTrustingPeriod = 14 * 86_400_000;
