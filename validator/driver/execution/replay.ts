/** Executes the volume's final blocks again after a restart, so that the ledger is where it was before. */
import { type Block, type ExecutedState, height as toHeight } from "../../../protocol/consensus/types.ts";
import type { SettlementLedger } from "../../../protocol/ledger/block-execution.ts";
import type { ExecutedBlock } from "../../../protocol/ledger/types.ts";
import type { Store } from "../../storage/types.ts";

/** Number of executed states given to the core: proposals under way may name roots this far back. */
const maxExecutedStates = 128;

export interface ReplayResult {
  /** Newest executed states, ascending. */
  readonly executed: readonly ExecutedState[];
  /** Final blocks that cannot be executed yet: batches of the first are missing, or this release lacks its rules. */
  readonly rest: readonly Block[];
}

/**
 * Executes the final blocks above the ledger's height for which no peer is needed. `execute` also starts the next epoch
 * when a block closes one. Throws if the log names a final block that it does not have, which storage rules out before.
 */
export async function replayBlocks(
  store: Store,
  ledger: Pick<SettlementLedger, "executed" | "unknownRules">,
  execute: (block: Block) => Promise<ExecutedBlock>,
): Promise<ReplayResult> {
  const from = ledger.executed;
  let executed: ExecutedState[] = [from];
  const rest: Block[] = [];
  const finalHeight = store.recovered.finalized?.block.header.height ?? from.height;
  for (let at = from.height + 1; at <= finalHeight; at++) {
    const final = await store.finalBlock(toHeight(at));
    if (!final) throw new Error(`final block ${at} is missing from the log`);
    const hasBatches = final.block.body.batches.every(({ digest }) => store.hasBatch(digest));
    const hasRules = at < (ledger.unknownRules?.height ?? Number.POSITIVE_INFINITY);
    if (rest.length > 0 || !hasBatches || !hasRules) {
      rest.push(final.block);
      continue;
    }
    const { height, root, coverage, closesEpoch, dueAt } = await execute(final.block);
    executed = [...executed, { height, root, coverage, closesEpoch, dueAt }].slice(-maxExecutedStates);
  }
  return { executed, rest };
}
