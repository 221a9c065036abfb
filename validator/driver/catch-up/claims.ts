/**
 * Collects members' claims about their chains. One member may lie, so no single claim is acted on: a height counts once
 * members with more than F power name it or a higher one, because one of them is correct.
 */
import type { FetchBlocksReply } from "../../../protocol/codec/exchange.ts";
import { reachedTogether } from "../../../protocol/consensus/power.ts";
import type { Height } from "../../../protocol/consensus/types.ts";
import { height as toHeight } from "../../../protocol/consensus/types.ts";
import type { Membership } from "../membership.ts";
import type { PeerName } from "../ports.ts";

/** The newest final height, and the lowest whose block is kept with its batches. */
export type Claim = Pick<FetchBlocksReply, "finalizedHeight" | "lowestHeight">;

export interface Claims {
  /** Replaces the member's previous claim. */
  heard(peer: PeerName, claim: Claim): void;
  /** Returns the member's latest claim. */
  of(peer: PeerName): Claim | undefined;
  /** The chain is final up to this height. */
  readonly finalized: Height;
  /** Blocks below this height are gone. Who offers them nevertheless may lie, and give them as slowly as it likes. */
  readonly lowest: Height;
}

export function createClaims(membership: () => Membership): Claims {
  const claims = new Map<PeerName, Claim>();

  /**
   * Returns the highest value that members with more than F power reach. Under the `Crash` fault model nobody lies, so
   * one member is enough.
   */
  function believed(heightOf: (claim: Claim) => Height): Height {
    const { config, totals, others } = membership();
    const liars = config.faultModel === "Crash" ? 0 : totals.fault;
    const said = others.flatMap(({ peer, member }) => {
      const claim = claims.get(peer);
      return claim ? [{ value: heightOf(claim), power: member.power }] : [];
    });
    return toHeight(reachedTogether(said, liars) ?? 0);
  }

  return {
    heard(peer, { finalizedHeight, lowestHeight }) {
      claims.set(peer, { finalizedHeight, lowestHeight });
      for (const name of claims.keys()) if (membership().seatOf(name) === undefined) claims.delete(name);
    },
    of: (peer) => claims.get(peer),
    get finalized() {
      return believed(({ finalizedHeight }) => finalizedHeight);
    },
    get lowest() {
      return believed(({ lowestHeight }) => lowestHeight);
    },
  };
}
