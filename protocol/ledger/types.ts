/** The driver's and services' interface to the ledger, a deterministic machine that executes final blocks in order. */
import type { Batch } from "../codec/batch.ts";
import type { Block, EpochConfig, ExecutedState } from "../consensus/types.ts";
import type { MessageOutcome } from "./payments/message-outcome.ts";
import type { ChainReceipts } from "./trees/chain-receipts.ts";
import type { GovernanceReceipt } from "./trees/receipt-tree.ts";

export interface ExecutedBlock extends ExecutedState, ChainReceipts {
  readonly receiptsRoot: Uint8Array;
  readonly messages: readonly MessageOutcome[];
  /** Receipts of the block's governance transactions, in order. */
  readonly governance: readonly GovernanceReceipt[];
}

export interface Ledger {
  /** The newest executed height with its root. */
  readonly executed: ExecutedState;
  /** Starts the next block; its height is `executed.height + 1`. */
  begin(block: Block): void;
  /**
   * Executes one batch of the block, already checked against its digest, one message with each step. The driver may
   * spread the steps out. `authentic(i)` returns whether the signature of message i was valid when the batch was stored.
   */
  apply(batch: Pick<Batch, "messages" | "hashes">, authentic: (message: number) => boolean): Generator<void>;
  /** Executes governance and coverage changes of the block, checks the invariants, and computes the root. */
  end(): ExecutedBlock;
  /** Returns the epoch that starts after an executed closing block. */
  nextEpoch(closing: Block): EpochConfig;
  /** Returns the whole state as canonical parts, for a checkpoint. `restoreLedger` is the inverse. */
  snapshot(): readonly Uint8Array[];
}
