/** The size of the largest chain, from which the bounds of lists of seats and processes follow. */

/** Seats of one chain. One site may hold them all, or each may be a site of its own. */
export const maxMembers = 256;
/** Two: a seat's next identity, and one that failed and is being removed. */
export const maxLearnersOfSeat = 2;
/** Processes that hold a seat or follow for one. */
export const maxIdentities = maxMembers * (1 + maxLearnersOfSeat);
/** Learners without a seat. */
export const maxLearners = 64;
