/** Checks the executed keys of a certified state as they arrive, and stages them. */
import type { SettlementLedger } from "../../../protocol/ledger/block-execution.ts";
import {
  createKeyChecker,
  type KeyCursor,
  type KeysCheck,
} from "../../../protocol/ledger/proofs/executed-keys-verification.ts";
import { eraBlocks, type History } from "../../../protocol/ledger/trees/receipt-history-tree.ts";
import type { StagedKeys } from "../../storage/executed-keys/staging.ts";

/** Both functions return why the keys are wrong, or undefined. They reject with `StorageFaultError`. */
export interface KeyReceiver {
  /** The first key that is still needed. */
  readonly cursor: KeyCursor;
  add(part: Uint8Array): Promise<string | undefined>;
  /** After this the staged keys may be adopted, unless they are wrong. */
  finish(): Promise<string | undefined>;
}

export interface KeyReceiverOptions {
  readonly staged: StagedKeys;
  /** History of the blocks executed here, whose keys the store has. It must not be longer than the state's. */
  readonly executed?: History;
  /** Receives the leaves of each closed era once they are certified. */
  readonly closed?: (era: number, leaves: Uint8Array) => Promise<void>;
}

/** Begins a transfer, which the caller ends with `staged.end`. */
export async function receiveKeys(
  { history, forgotten, state }: Pick<SettlementLedger, "history" | "forgotten" | "state">,
  { staged, executed, closed }: KeyReceiverOptions,
): Promise<KeyReceiver> {
  const own = executed?.count ?? 0;
  const ownLeaves = executed?.leavesOf(Math.floor(own / eraBlocks));
  const range = { above: Math.max(own, forgotten), height: history.count, forgotten, window: state.duplicateWindow };
  let certified = await staged.begin(range);
  const checker = createKeyChecker(history, certified, certified === own ? ownLeaves : undefined);

  async function stage(checked: KeysCheck, isLast: boolean): Promise<string | undefined> {
    if (checked.kind === "wrong") return checked.reason;
    for (const { era, leaves } of checked.eras) {
      await closed?.(era, leaves);
      certified = (era + 1) * eraBlocks;
    }
    await staged.add(checked.keys, isLast ? history.count : certified);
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
