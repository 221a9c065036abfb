/** Keeps a bare ledger's past, so that it can be restored to any height. */
import type { SettlementLedger } from "../../../protocol/ledger/block-execution.ts";
import { createSignedChain, restorePoint, type SignedChain } from "../../../protocol/ledger/testing/signed-chain.ts";

export class Checkpoints {
  private readonly saved: Parameters<typeof restorePoint>[0][] = [];

  get count(): number {
    return this.saved.length;
  }

  save({ executed, state, snapshot }: SettlementLedger): void {
    if (executed.height === (this.saved.at(-1)?.executed.height ?? 0)) return;
    const parts = snapshot();
    this.saved.push({ executed, state, snapshot: () => parts });
  }

  /** Drops so many of the newest, but never the first, and continues from the next. `name` must be new: it gives the keys. */
  restore(back: number, name: string): SignedChain {
    this.saved.length = Math.max(1, this.saved.length - back);
    return createSignedChain(...restorePoint(this.saved.at(-1)!, name));
  }
}
