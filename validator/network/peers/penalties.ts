/** Counts penalties of members that send what no honest one sends, and bans them for a while if there are too many. */
import { performance } from "node:perf_hooks";
import type { PeerName } from "../../driver/io-interfaces.ts";
import type { NetworkLimits } from "../limits.ts";

export interface Penalties {
  /** Adds a penalty. Returns "disconnect" if it is one too many. */
  add(peer: PeerName): "counted" | "disconnect";
  /** Returns the number of current penalties, without forgiven ones. */
  of(peer: PeerName): number;
  banned(peer: PeerName): boolean;
  readonly total: number;
}

interface PenaltyRecord {
  count: number;
  at: number;
  bannedUntil: number;
}

/** Memory is bounded by the number of peers that were ever allowed. */
export function createPenalties(limits: NetworkLimits): Penalties {
  const records = new Map<PeerName, PenaltyRecord>();
  let total = 0;

  function current(peer: PeerName): number {
    const record = records.get(peer);
    if (!record) return 0;
    return Math.max(0, record.count - (performance.now() - record.at) / limits.forgiveOneAfterMs);
  }

  return {
    add(peer) {
      total += 1;
      const now = performance.now();
      const count = current(peer) + 1;
      const tooMany = Math.ceil(count) >= limits.penaltiesToDisconnect;
      const bannedUntil = tooMany ? now + limits.banMs : (records.get(peer)?.bannedUntil ?? 0);
      // After a ban the peer is on probation: half of its count remains.
      records.set(peer, { count: tooMany ? count / 2 : count, at: now, bannedUntil });
      return tooMany ? "disconnect" : "counted";
    },
    of: current,
    banned: (peer) => (records.get(peer)?.bannedUntil ?? 0) > performance.now(),
    get total() {
      return total;
    },
  };
}
