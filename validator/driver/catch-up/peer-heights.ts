/**
 * Collects the heights that members advertise. A member may be Byzantine, so a height counts only once members with
 * more than F power claim it or a higher one, because one of them is correct.
 */
import type { FetchBlocksReply } from "../../../protocol/codec/peer-requests.ts";
import type { Height } from "../../../protocol/consensus/types.ts";
import { height as toHeight } from "../../../protocol/consensus/types.ts";
import { highestCorroborated } from "../../../protocol/consensus/voting-power.ts";
import type { Membership } from "../chain/seat-mapping.ts";
import type { PeerName } from "../io-interfaces.ts";

/** The newest final height, and the lowest whose block is kept with its batches. */
export type Claim = Pick<FetchBlocksReply, "finalizedHeight" | "lowestHeight">;

export interface PeerHeights {
  /** Replaces the member's previous claim. */
  recordClaim(peer: PeerName, claim: Claim): void;
  /** Returns the member's latest claim. */
  of(peer: PeerName): Claim | undefined;
  /** The chain is final up to this height. */
  readonly finalized: Height;
  /**
   * Blocks below this height are pruned. A peer that still offers them may be Byzantine, and serve them arbitrarily
   * slowly.
   */
  readonly lowest: Height;
}

export function createPeerHeights(membership: () => Membership): PeerHeights {
  const claims = new Map<PeerName, Claim>();

  /**
   * Returns the highest value that members with more than F power reach. Under the `Crash` fault model no member is
   * Byzantine, so one is enough.
   */
  function trustedHeight(heightOf: (claim: Claim) => Height): Height {
    const { config, totals, others } = membership();
    const byzantinePower = config.faultModel === "Crash" ? 0 : totals.fault;
    const reported = others.flatMap(({ peer, member }) => {
      const claim = claims.get(peer);
      return claim ? [{ value: heightOf(claim), power: member.power }] : [];
    });
    return toHeight(highestCorroborated(reported, byzantinePower) ?? 0);
  }

  return {
    recordClaim(peer, { finalizedHeight, lowestHeight }) {
      claims.set(peer, { finalizedHeight, lowestHeight });
      for (const name of claims.keys()) if (membership().seatOf(name) === undefined) claims.delete(name);
    },
    of: (peer) => claims.get(peer),
    get finalized() {
      return trustedHeight(({ finalizedHeight }) => finalizedHeight);
    },
    get lowest() {
      return trustedHeight(({ lowestHeight }) => lowestHeight);
    },
  };
}
