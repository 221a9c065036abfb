/** Checks the remembered ids of a certified state as they arrive, and stages them. */
import type { SettlementLedger } from "../../../protocol/ledger/block-execution.ts";
import {
  createIdChecker,
  type IdCursor,
  type IdsCheck,
} from "../../../protocol/ledger/proofs/remembered-ids-verification.ts";
import { eraBlocks, type History } from "../../../protocol/ledger/trees/receipt-history-tree.ts";
import type { StagedIds } from "../../storage/remembered-ids/staging.ts";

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
  /** History of the blocks executed here, whose ids the store has. It must not be longer than the state's. */
  readonly executed?: History;
  /** Receives the leaves of each closed era once they are certified. */
  readonly closed?: (era: number, leaves: Uint8Array) => Promise<void>;
}

/** Begins a transfer, which the caller ends with `staged.end`. */
export async function receiveIds(
  { history, forgotten, state }: Pick<SettlementLedger, "history" | "forgotten" | "state">,
  { staged, executed, closed }: IdReceiverOptions,
): Promise<IdReceiver> {
  const own = executed?.count ?? 0;
  const ownLeaves = executed?.leavesOf(Math.floor(own / eraBlocks));
  const range = { above: Math.max(own, forgotten), height: history.count, forgotten, window: state.duplicateWindow };
  let certified = await staged.begin(range);
  const checker = createIdChecker(history, certified, certified === own ? ownLeaves : undefined);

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
