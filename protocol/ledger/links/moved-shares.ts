/**
 * Lets a share that governance has set follow its bank. The old home's departure has it, the hub copies it into the
 * bank's row, and the new home takes as much of it as its capacity has left.
 */
import type { ChainState } from "../state/chain-state.ts";
import { homeOf, isMoving, nameOf } from "../state/links/homes.ts";
import type { Departures } from "../state/links/state.ts";
import { packShare, unpackShare } from "../state/share-limits.ts";
import { fitShare } from "../state/shares/allocation.ts";

/** Returns the field of a departure that has the bank's share; none if governance has set none on this chain. */
export function departingShare({ shares }: ChainState, bic: string): Pick<Departures[string], "share"> {
  const share = shares.byBic[bic];
  return share ? { share: packShare(share) } : {};
}

/** Returns the later state with the shares of the banks whose moves to this chain have ended since the earlier one. */
export function takeMovedShares<State extends ChainState>(before: ChainState, after: State): State {
  let state = after;
  for (const [index, bank] of after.institutions.entries()) {
    const { bic, movedShare, moves = 0 } = bank;
    if (!movedShare || isMoving(bank) || homeOf(bank) !== nameOf(after)) continue;
    if (moves <= (before.institutions[index]?.moves ?? 0)) continue;
    const byBic = { ...state.shares.byBic, [bic]: fitShare(state, bic, unpackShare(movedShare)) };
    state = { ...state, shares: { ...state.shares, byBic } };
  }
  return state;
}

/** Returns the chain's terms without the shares of banks that live elsewhere, and whose departures are listed no more. */
export function releaseShares(state: ChainState, departures: Departures): ChainState["shares"] {
  const { shares, institutions, links } = state;
  const gone = Object.keys(links?.departures ?? {}).flatMap((index) => {
    const bank = institutions[Number(index)]!;
    return departures[index] || homeOf(bank) === nameOf(state) || !shares.byBic[bank.bic] ? [] : bank.bic;
  });
  if (gone.length === 0) return shares;
  return { ...shares, byBic: Object.fromEntries(Object.entries(shares.byBic).filter(([bic]) => !gone.includes(bic))) };
}
