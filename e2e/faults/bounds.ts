/** The specs and bounds that the fault scenarios share. Times and rates are scaled. */

/** Where a load goes straight to the validators, a gateway would only take CPU from them. */
export const validatorsOnly = { gateway: { replicas: 0 } };
/** At this level, validators log every vote that they receive. */
export const logVotes = { monitoring: { logLevel: "trace" } };

export const minPaymentsPerSecond = 1_000;
/** Between two commits: twice the goal of 2 s, because starting green validators share two cores with the voters. */
export const maxRolloutGapMs = 4_000;
/** Scaled time in which the operator replaces an identity or brings a swarm back. */
export const maxRecoveryMs = 90_000;
