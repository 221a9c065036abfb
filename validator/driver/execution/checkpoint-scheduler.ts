/**
 * Saves checkpoints every `checkpointInterval` blocks or as many ticks, at the end of an epoch, when a bank's move waits
 * for one, and earlier when the log would fill the volume: it can drop only blocks below a checkpoint. A checkpoint is
 * proven once a final header names its root.
 */
import type { Block, Certificate, Height, Parameters } from "../../../protocol/consensus/types.ts";
import { height as toHeight } from "../../../protocol/consensus/types.ts";
import { extensionRules } from "../../../protocol/ledger/extension-rules.ts";
import type { ExecutedBlock } from "../../../protocol/ledger/types.ts";
import type { Checkpoint, Entry, Store } from "../../storage/types.ts";
import type { DiskGuard } from "../disk-fault-guard.ts";
import type { DriverContext } from "../options.ts";
import { saveClosedEras } from "./receipt-history-store.ts";
import { lowestQueryableHeight } from "./settled-block-tracker.ts";

export interface Checkpoints {
  /** Called while the ledger is at the block's height. */
  executed(block: Block, result: ExecutedBlock): Promise<void>;
  /** Called when the block is final by its own certificate. */
  final(block: Block, finalization: Certificate): void;
  /**
   * Stores a peer's checkpoint for this validator to run from. `chain`: its block, those after it, and the last one's
   * finalization; from these a restart knows the checkpoint's block, whatever the log says. Durable when it resolves.
   */
  install(checkpoint: Checkpoint, chain: readonly Entry[]): Promise<void>;
}

export interface CheckpointsOptions extends Pick<DriverContext, "store" | "ledger" | "state" | "observe" | "onFatal"> {
  readonly guard: DiskGuard;
  readonly parameters: () => Parameters;
  readonly settled: () => Height;
}

/** Number of checkpoint intervals for which the log retains blocks below the newest checkpoint, space permitting. */
const retainedIntervals = 2;
/** Minimum number of blocks between a checkpoint and an early one. */
const earlyInterval = 16;
/** Number of final headers kept because they may name a checkpoint's root before this member has executed that far. */
const maxCachedHeaders = 256;

/** Returns whether the log is larger than the room for payments. That is at about a third of its space. */
const isLowOnSpace = ({ space }: Pick<Store, "space">): boolean => space.log > space.left - space.reserve;

/**
 * Returns whether a period of `checkpointInterval` ticks has ended between two block times, on a chain that may rest.
 * The periods are fixed, so that all members choose the same heights: sites can only be restored from a common one.
 */
function isOverdue({ checkpointInterval, tickInterval, idleInterval }: Parameters, since: number, time: number) {
  const periodMs = checkpointInterval * tickInterval;
  return idleInterval > tickInterval && Math.floor(time / periodMs) > Math.floor(since / periodMs);
}

export function createCheckpoints(options: CheckpointsOptions): Checkpoints {
  const { store, guard, ledger, state, observe } = options;
  const proofs = new Map<Height, { readonly block: Block; readonly finalization: Certificate }>();
  // The first checkpoint of a restored chain has no proof yet: the chain's first headers name its root.
  const recovered = store.recovered.checkpoint;
  let unproven: Checkpoint | undefined = recovered?.proof ? undefined : recovered;
  let newest: number = recovered?.height ?? 0;
  let newestProven = unproven ? 0 : newest;
  /** Payments settled up to `unproven`; undefined if that is from before this process. */
  let unprovenPayments: number | undefined;
  let newestTime = recovered?.proof?.block.header.time;
  let saving: Promise<void> = Promise.resolve();
  let pruning: Promise<void> = Promise.resolve();
  let isPruning = false;

  const writeDurably = (work: () => Promise<void>, before: readonly Entry[] = []): Promise<void> =>
    guard.retry(async () => {
      // Everything that the checkpoint depends on must be durable before it.
      await guard.persist(before);
      await work();
    });

  /** Of the last checkpoint that was due by time. */
  let timedHeight = -1;

  /** Queues the work after the last. */
  function enqueue(queue: Promise<void>, work: () => Promise<void>): Promise<void> {
    return queue.then(() => writeDurably(work)).catch(options.onFatal);
  }

  function prune(height: Height, isProven: boolean): void {
    // Peers that lack older blocks can take a proven checkpoint instead.
    const intervals = isProven && isLowOnSpace(store) ? 0 : retainedIntervals;
    const below = Math.min(height, options.settled()) - intervals * options.parameters().checkpointInterval;
    if (below <= 0) return;
    isPruning = true;
    pruning = enqueue(pruning, async () => {
      await store.prune(toHeight(below), state().payload.keys());
      isPruning = false;
      observe({ kind: "history", from: lowestQueryableHeight(store), bytes: store.history.bytes });
    });
  }

  function attachProof(): void {
    const proof = unproven && proofs.get(unproven.height);
    if (!unproven || !proof) return;
    const proven = { ...unproven, proof };
    [unproven, newestProven] = [undefined, proven.height];
    if (unprovenPayments !== undefined) void keepReplayStart(options, proven, unprovenPayments);
    saving = enqueue(saving, async () => {
      await store.saveCheckpoint(proven);
      prune(proven.height, true);
    });
  }

  /** Returns whether the block that the ledger waits for is in no checkpoint that has a proof, or may still get one. */
  function isAwaited({ height, rootHeight }: Block["header"]): boolean {
    const awaited = extensionRules.awaitedHeight(ledger().state);
    if (awaited <= newestProven) return false;
    // Headers may pass over any root, so the pause doubles: each attempt costs a snapshot.
    return awaited > newest || (rootHeight > newest + 1 && height - newest > newest - awaited);
  }

  return {
    async executed(block, { height, root }) {
      // Unsettled blocks stay in the log, so a checkpoint above them would free no space.
      const isEarly = !isPruning && isLowOnSpace(store) && options.settled() >= newest + earlyInterval;
      const { time, closing } = block.header;
      const parameters = options.parameters();
      newestTime ??= time;
      // Headers may pass over a root that is due by time alone. One of a later empty block replaces it.
      const wasSkipped = unproven?.height === timedHeight && block.header.rootHeight > timedHeight + 1;
      const isTimed = isOverdue(parameters, newestTime, time) || (wasSkipped && block.body.batches.length === 0);
      if (isTimed) timedHeight = height;
      const isDue = height % parameters.checkpointInterval === 0 || isTimed || isAwaited(block.header);
      if (!isDue && !closing && !isEarly) return;
      [newest, newestTime] = [height, time];
      const checkpoint: Checkpoint = { height, root, proof: undefined, parts: ledger().snapshot() };
      const { settledPayments } = ledger().state;
      // Only one save is under way at a time. Execution does not wait for this one: until it is durable, a restart
      // executes from the previous checkpoint, across the end of the epoch if necessary.
      await saving;
      saving = enqueue(saving, async () => {
        await saveClosedEras(store, ledger());
        await store.saveCheckpoint(checkpoint);
        observe({ kind: "checkpoint", height });
        prune(height, false);
      });
      [unproven, unprovenPayments] = [checkpoint, settledPayments];
      attachProof();
    },
    async install(checkpoint, chain) {
      [unproven, newestProven] = [undefined, checkpoint.height];
      [newest, newestTime] = [checkpoint.height, undefined];
      await saving;
      await writeDurably(() => store.saveCheckpoint(checkpoint), chain);
    },
    final(block, finalization) {
      const { rootHeight } = block.header;
      if (finalization.block !== block.hash || proofs.has(rootHeight)) return;
      proofs.set(rootHeight, { block, finalization });
      for (const height of proofs.keys()) {
        if (proofs.size <= maxCachedHeaders) break;
        proofs.delete(height);
      }
      attachProof();
    },
  };
}

/**
 * Offers a state as the start of a later replay. `payments`: those settled up to it. Never rejects: no vote needs this
 * state, so a failure is only reported.
 */
export function keepReplayStart(
  { store, observe }: Pick<DriverContext, "store" | "observe">,
  checkpoint: Checkpoint,
  payments: number,
): Promise<void> {
  return store.replayStarts
    .offer(checkpoint, payments)
    .catch((error: unknown) => observe({ kind: "history-not-kept", height: checkpoint.height, error: String(error) }));
}
