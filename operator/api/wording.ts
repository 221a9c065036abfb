/** Phrases that the operator's messages and the command line share, for readers who do not know the protocol. */

/** A count with its noun, such as `1 seat` or `4 seats`. */
export const countOf = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? "" : "s"}`;

/** Stands for F after an amount of voting power: "holds 24 voting power, more than …". */
export const tolerableLoss = (fault: number): string => `the ${fault} that the swarm can lose without stopping`;

interface Power {
  readonly available: number;
  readonly total: number;
  readonly fault: number;
}

/** Compares the power that votes with a quorum, in a sentence without its full stop. */
export function describePower({ available, total, fault }: Power): string {
  const quorum = total - fault;
  // Seats that do not report may vote all the same, so too little power is no proof that payments have stopped.
  if (available < quorum) return `${available} of ${total} voting power is known to be online; payments need ${quorum}`;
  const margin = available === quorum ? "no more" : `${available - quorum} more`;
  return `${available} of ${total} voting power is online; payments need ${quorum}, so ${margin} may be lost`;
}

/** What the greens of a rollout have shown, as sentences. */
export function describeShadowing(blocks: number, payments: number, excludedPerMillion: number): string {
  const shown = `Every green (new) validator got the same results as the chain for at least ${blocks} blocks with ${payments} payments.`;
  const oneIn = Math.floor(1_000_000 / excludedPerMillion);
  if (oneIn < 2) return shown;
  return `${shown} That rules out, with 95 % confidence, a bug that affects more than 1 payment in ${oneIn}.`;
}
