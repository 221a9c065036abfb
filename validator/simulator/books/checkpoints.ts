/** Keeps a bare ledger's past, so that it can be restored to any height. */
import type { SettlementLedger } from "../../../protocol/ledger/block-execution.ts";
import { hubIdOf } from "../../../protocol/ledger/state/links/homes.ts";
import { createSignedChain, restorePoint, type SignedChain } from "../../../protocol/ledger/testing/signed-chain.ts";

export class Checkpoints {
  private readonly saved: Parameters<typeof restorePoint>[0][] = [];
  /** A restore has to continue a hub that has ordered moves, so it keeps that hub's first checkpoint. */
  private kept = 1;

  get count(): number {
    return this.saved.length;
  }

  save({ executed, state, snapshot }: SettlementLedger): void {
    if (executed.height === (this.saved.at(-1)?.executed.height ?? 0)) return;
    const parts = snapshot();
    this.saved.push({ executed, state, snapshot: () => parts });
  }

  /** Replaces the ledger: drops up to `back` of the newest, and continues from the next. `name` must be new: it gives the keys. */
  restore({ state }: SettlementLedger, back: number, name: string): SignedChain {
    if (state.institutions.some(({ movedBy }) => movedBy?.at(-1)?.[0] === hubIdOf(state)))
      this.kept = Math.max(this.kept, 1 + this.saved.findIndex((each) => each.state.chainId === state.chainId));
    this.saved.length = Math.max(this.kept, this.saved.length - back);
    return createSignedChain(...restorePoint(this.saved.at(-1)!, name));
  }
}
