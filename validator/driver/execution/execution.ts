/**
 * Executes final blocks in the ledger.
 *
 * In: final blocks in order, with their batches. Out: the executed state, the outcome of each payment, checkpoints on
 * the volume, and the core's input `executed`. Only this component advances the ledger. It waits for batches and for
 * the volume, never for a vote, and signs nothing.
 */

import type { Block, ExecutedState } from "../../../protocol/consensus/types.ts";
import type { ExecutedBlock } from "../../../protocol/ledger/types.ts";
import type { Mempool } from "../mempool/mempool.ts";
import type { Messaging } from "../messages/consensus-messaging.ts";
import type { DriverContext } from "../options.ts";
import { createCheckpoints } from "./checkpoint-scheduler.ts";
import { createExecutor } from "./executor.ts";
import { createGovernanceOutcomes } from "./governance-outcomes.ts";
import { createNeededPayloads } from "./needed-payloads.ts";
import { createRehearsal } from "./protocol-upgrade-rehearsal.ts";
import { replayBlocks } from "./replay.ts";
import { createSettlement, storeOutcome } from "./settled-block-tracker.ts";

export interface ExecutionOptions {
  readonly messaging: Pick<Messaging, "guard" | "voting" | "shadow" | "governance">;
  readonly mempool: Pick<Mempool, "batches" | "batchFetcher" | "index" | "submissions" | "paidFor">;
  /** Called when the ledger has executed the last block of an epoch. */
  readonly advanceEpoch: (closing: Block, executed: ExecutedState) => Promise<void>;
  /** Called after each block. */
  readonly onExecuted: (block: Block) => void;
}

export type Execution = Awaited<ReturnType<typeof createExecution>>;

/** Writes the newest remembered ids. Execution does not wait for the merge, which takes several times as long. */
async function flushIds({ store: { ids }, onFatal }: DriverContext, guard: Messaging["guard"]): Promise<void> {
  await guard.retry(ids.flush);
  guard.retry(ids.merge).catch(onFatal);
}

/** Executes the final blocks above the volume's checkpoint again. */
function replayVolume(context: DriverContext, executor: ReturnType<typeof createExecutor>) {
  const { store, ledger } = context;
  store.ids.setWindow(ledger().state.duplicateWindow);
  return replayBlocks(store, ledger(), async (block) => {
    if (store.ids.needsFlush) await store.ids.flush().then(store.ids.merge);
    const result = await executor.execute(block);
    context.passed(block);
    // The process may have died when the block was durable and its outcome was not.
    if (!(await store.outcome(result.height))) storeOutcome(store, result);
    if (block.header.closing) context.enter(context.epochAfter(block));
    return result;
  });
}

/** Resolves when all final blocks that are complete on the volume have been executed. */
export async function createExecution(context: DriverContext, options: ExecutionOptions) {
  const { clock, store, limits, observe, onFatal, rehearseProtocol } = context;
  const { chain, membership, ledger, view, state, feed } = context;
  const { guard, voting, shadow, governance } = options.messaging;
  const { batches, batchFetcher, index, submissions, paidFor } = options.mempool;
  const governanceOutcomes = createGovernanceOutcomes();
  const neededPayloads = createNeededPayloads();
  const rehearsal = createRehearsal({ store, limits, chain, membership, rehearseProtocol });
  const executor = createExecutor({
    clock,
    observe,
    onFatal,
    view,
    guard,
    batches,
    batchFetcher,
    ledger: () => rehearsal.wrapLedger(ledger()),
    applied(stored, { messages }) {
      for (const { batch } of stored) {
        index.remove(batch);
        batches.executed(batch.digest);
      }
      paidFor(stored, messages);
    },
    ended: [governanceOutcomes.executed, shadow.executed],
    executed,
  });
  const replayed = await replayVolume(context, executor);
  const settlement = createSettlement({ clock, store, limits, observe, chain, ledger, guard, submissions });
  const checkpoints = createCheckpoints({
    store,
    observe,
    onFatal,
    ledger,
    state,
    guard,
    parameters: () => membership().config.parameters,
    settled: () => settlement.height,
  });
  const spaceWatch = createSpaceWatch(context);

  async function executed(block: Block, result: ExecutedBlock): Promise<void> {
    context.passed(block);
    const before = state().executed.at(-1)?.coverage.degraded ?? [];
    const { height, root, coverage, closesEpoch, dueAt, resolutions } = result;
    settlement.executed(block, result);
    neededPayloads.resolved(resolutions, block.header.time);
    observe({ kind: "pending-payments", counts: ledger().pending.counts, resolutions });
    const lacking = [...state().awaitedBatches.keys()].filter((digest) => batches.lacks(digest) !== undefined);
    feed({ kind: "executed", height, root, coverage, closesEpoch, dueAt, lacking });
    // After a restart only reading a batch shows what is missing, so it has not been requested yet.
    for (const batch of block.body.batches) if (lacking.includes(batch.digest)) batchFetcher.fetchFinal(batch);
    governance.executed(block, result);
    for (const region of new Set([...before, ...coverage.degraded])) {
      const degraded = coverage.degraded.includes(region);
      if (degraded !== before.includes(region)) observe({ kind: "region-mode", region, degraded, height });
    }
    store.ids.setWindow(ledger().state.duplicateWindow);
    spaceWatch.check();
    await checkpoints.executed(block, result);
    if (block.header.closing) await options.advanceEpoch(block, { height, root, coverage });
    options.onExecuted(block);
    if (store.ids.needsFlush) await flushIds(context, guard);
    voting.checkProtocolSupport(ledger());
  }

  return { governanceOutcomes, neededPayloads, rehearsal, executor, replayed, settlement, checkpoints, spaceWatch };
}

/** Least time between two attempts to reclaim space, ms. */
const measureIntervalMs = 1_000;

/**
 * Tells the core when the volume reaches or leaves its reserve. Call `check` after each block. Within the reserve a timer
 * calls it too: if a quorum needs this member, no block with payments is final until it has noticed that it has room.
 */
function createSpaceWatch({ store, clock, state, feed }: DriverContext) {
  let measuredAt = Number.NEGATIVE_INFINITY;
  let cancel = () => {};
  function check(): void {
    const { left, reserve } = store.space;
    const reserveOnly = left < reserve;
    if (reserveOnly !== state().reserveOnly) feed({ kind: "space", reserveOnly });
    cancel();
    if (reserveOnly) cancel = clock.after(measureIntervalMs, check);
    const now = clock.now().monotonic;
    if (now - measuredAt < measureIntervalMs) return;
    measuredAt = now;
    // Archived blocks give way, so that the reserve is really free. A failing disk is reported by the next write.
    store.history.reclaimSpace(reserve).catch(() => {});
  }
  return { check, stop: () => cancel() };
}
