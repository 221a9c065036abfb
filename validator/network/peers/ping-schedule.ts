/** Spreads pings over time, so that their rate does not grow with the swarm. */
import { maxPingsPerInterval } from "../limits.ts";

export interface Pinged {
  /** Monotonic time of the last ping, ms. */
  readonly pingedAt: number;
  /** Pings sent since the peer's last bytes arrived. */
  readonly unanswered: number;
}

/** Returns the peers to ping now: those that have waited longest, and every one that owes an answer. */
export function selectPings<Peer extends Pinged>(peers: readonly Peer[]): readonly Peer[] {
  return peers
    .toSorted((a, b) => a.pingedAt - b.pingedAt)
    .filter(({ unanswered }, position) => position < maxPingsPerInterval || unanswered > 0);
}
