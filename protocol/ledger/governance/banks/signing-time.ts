/** A bank dates its orders, so that none can be replayed, or kept back and used much later. */

/** Time for which an order is valid, and how far ahead its signer's clock may be, ms. */
const validityMs = 86_400_000;
const maxClockSkewMs = 60_000;

/** Returns why a block of this time cannot take an order of this date; "" if it can. Both in ms since the Unix epoch. */
export function checkSigningTime(signedAt: number, time: number): string {
  if (signedAt < time - validityMs) return "it was signed more than a day ago";
  // A time in the future would block further orders of the institution until then.
  return signedAt > time + maxClockSkewMs ? "it was signed by a clock that is ahead" : "";
}

/**
 * Returns the first block time, from this one on, at which an order is not dated ahead. The newest block of a stalled or
 * idle chain is older than an honest order. One that is dated more than a day ahead gets `time`, and so is refused.
 */
export const timeForOrder = (signedAt: number, time: number): number =>
  signedAt > time + validityMs ? time : Math.max(time, signedAt - maxClockSkewMs);
