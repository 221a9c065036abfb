/** Checks the remembered ids of a certified state as they arrive from a backup, and stages them. */
import type { SettlementLedger } from "../../../protocol/ledger/block-execution.ts";
import {
  createIdChecker,
  type IdCursor,
  type IdsCheck,
} from "../../../protocol/ledger/proofs/remembered-ids-verification.ts";
import { eraBlocks } from "../../../protocol/ledger/trees/receipt-history-tree.ts";
import type { StagedIds, StagedRange } from "../../storage/remembered-ids/staging.ts";

/** Both functions return why the ids are wrong, or undefined. They reject with `StorageFaultError`. */
export interface IdReceiver {
  /** The first id that is still needed. */
  readonly cursor: IdCursor;
  add(part: Uint8Array): Promise<string | undefined>;
  /** After this the staged ids may be adopted, unless they are wrong. */
  finish(): Promise<string | undefined>;
}

export interface IdReceiverOptions {
  readonly staged: StagedIds;
  /** Receives the leaves of each closed era once they are certified. */
  readonly closed?: (era: number, leaves: Uint8Array) => Promise<void>;
}

export type CertifiedLedger = Pick<SettlementLedger, "history" | "forgotten" | "state">;

/** Returns what a store lacks of the ledger's ids if it has executed so many blocks. */
export function neededIds({ history, forgotten, state }: CertifiedLedger, executed: number): StagedRange {
  return { above: Math.max(executed, forgotten), height: history.count, forgotten, window: state.duplicateWindow };
}

/** Begins a transfer to an empty store, which the caller ends with `staged.end`. */
export async function receiveIds(ledger: CertifiedLedger, { staged, closed }: IdReceiverOptions): Promise<IdReceiver> {
  const { history } = ledger;
  let certified = await staged.begin(neededIds(ledger, 0));
  const checker = createIdChecker(history, certified);

  async function stage(checked: IdsCheck, isLast: boolean): Promise<string | undefined> {
    if (checked.kind === "wrong") return checked.reason;
    for (const { era, leaves } of checked.eras) {
      await closed?.(era, leaves);
      certified = (era + 1) * eraBlocks;
    }
    await staged.add(checked.ids, isLast ? history.count : certified);
    return undefined;
  }

  return {
    get cursor() {
      return checker.cursor;
    },
    add: (part) => stage(checker.add(part), false),
    finish: () => stage(checker.finish(), true),
  };
}
