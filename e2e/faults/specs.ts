/** Parts of specs that the fault scenarios share. */

/** Where a load goes straight to the validators, a gateway would only take CPU from them. */
export const validatorsOnly = { gateway: { replicas: 0 } };
/** At this level, validators log every vote that they receive. */
export const logVotes = { monitoring: { logLevel: "trace" } };
