/** Moves this validator to a peer's checkpoint: replaces the ledger, moves the core up, resumes execution. */
import { withoutCarriers } from "../../../protocol/consensus/block-tree.ts";
import type { State } from "../../../protocol/consensus/state.ts";
import {
  type Block,
  type Certificate,
  type Digest,
  type Height,
  height as toHeight,
} from "../../../protocol/consensus/types.ts";
import type { MemberKeys } from "../../../protocol/crypto/bls.ts";
import type { SettlementLedger } from "../../../protocol/ledger/block-execution.ts";
import type { StagedIds } from "../../storage/remembered-ids/staging.ts";
import type { Execution } from "../execution/execution.ts";
import type { PeerName } from "../io-interfaces.ts";
import { isExecutedOrExpired } from "../mempool/batches/unordered.ts";
import type { Mempool } from "../mempool/mempool.ts";
import type { Messaging } from "../messages/consensus-messaging.ts";
import type { DriverContext } from "../options.ts";
import {
  type CheckpointFetch,
  type FetchedCheckpoint,
  fetchCheckpoint,
  type TransferBudget,
  type TransferOptions,
} from "./checkpoint-transfer.ts";
import { none } from "./checkpoint-verification.ts";
import { fastForwardCore } from "./crash-recovery.ts";
import { describeJoin, type JoinProgress } from "./remembered-ids/progress.ts";

export interface CheckpointSyncOptions
  extends TransferOptions,
    Pick<DriverContext, "store" | "signingGuard" | "state" | "ledger" | "feed" | "penalizePeer" | "observe">,
    Pick<Messaging, "guard" | "outbox">,
    Pick<Execution, "executor" | "settlement" | "checkpoints">,
    Pick<Mempool, "batches" | "index" | "submissions" | "ordered"> {
  /** Replaces the ledger. `time` is that of its newest block. */
  readonly replaceLedger: (ledger: SettlementLedger, time: number) => void;
  readonly replaceCore: (state: State) => void;
  readonly commit: (block: Block, finalization: Certificate) => void;
  /** Called when the checkpoint is of a later epoch than this process runs in, so that it has to restart. */
  readonly onMoved: () => void;
}

export interface CheckpointSync {
  /** Fetches, verifies and installs a member's newest checkpoint above a height. True if this validator runs from it. */
  restore(peer: PeerName, above: Height): Promise<boolean>;
  /** Says how far that has come; "" unless a certified state is here, or a learner's last attempt has just failed. */
  describe(): string;
}

/** Longer than it takes until the next attempt has a state, ms. */
const failureShownMs = 30_000;

export function createCheckpointSync(options: CheckpointSyncOptions): CheckpointSync {
  const { clock, store, guard, executor, outbox, settlement, checkpoints, state, ledger, keys, feed } = options;
  const allowance: TransferBudget = { maxDurationMs: 15_000, stateBytes: 64 << 20 };
  let progress: JoinProgress | undefined;
  /** Why the last attempt that had a certified state ended, and when, on the monotonic clock. */
  let failure: { readonly reason: string; readonly at: number } | undefined;
  const onProgress = (newest: JoinProgress | undefined) => {
    progress = newest;
  };

  function describe(): string {
    const now = clock.now().monotonic;
    if (progress) return describeJoin(progress, now);
    const isRecent = failure !== undefined && now - failure.at < failureShownMs;
    return isRecent ? `catching up: the last attempt to copy the ledger has failed: ${failure?.reason}` : "";
  }

  /** Returns the final blocks in the log above the height, including those that become final meanwhile. */
  async function finalBlocksAbove(height: Height): Promise<readonly Block[]> {
    const blocks: Block[] = [];
    while (height + blocks.length < state().finalized.height) {
      const at = toHeight(height + blocks.length + 1);
      let final = await store.finalBlock(at);
      if (!final) {
        await guard.persist([]);
        final = await store.finalBlock(at);
      }
      if (!final) throw new Error(`final block ${at} is missing from the log`);
      blocks.push(final.block);
    }
    return blocks;
  }

  /** Drops held batches that blocks up to the checkpoint ordered, and answers clients that wait for them. */
  async function dropOrdered(height: Height, time: number): Promise<ReadonlySet<Digest>> {
    const { index, batches, submissions, clock } = options;
    const known = state().finalBatches;
    const ordered = new Set<Digest>();
    for (const digest of [...index.batches()]) {
      const stored = await batches.load(digest);
      if (!stored) continue;
      const isOrdered = (known.get(digest) ?? Number.POSITIVE_INFINITY) <= height;
      if (!isOrdered && !stored.batch.messages.every((each) => isExecutedOrExpired(store, each, time))) continue;
      ordered.add(digest);
      index.remove(stored.batch);
    }
    options.ordered([...ordered]);
    for (const pending of [...submissions.all()]) {
      const isOrdered = pending.batch && ordered.has(pending.batch);
      if (!isExecutedOrExpired(store, pending.submission.message, time) && !isOrdered) continue;
      submissions.complete(pending);
      submissions.accept(pending, clock.now().monotonic);
    }
    return ordered;
  }

  /**
   * Ends execution on the old ledger, then adds the checkpoint's remembered ids to the store's. The other way round, the
   * block under way would find its own payments executed, and this member would come to a state of its own.
   * Returns the checkpoint's own block if this process can go on from it; undefined if it has to restart.
   */
  async function abandonLedger(fetched: FetchedCheckpoint, staged: StagedIds): Promise<Block | undefined> {
    await executor.abandon();
    await outbox.idle();
    const first = !options.joinAnchor && isOfEpoch(fetched, keys()) ? fetched.blocks[0] : undefined;
    await guard.retry(() => staged.adopt(first === undefined));
    return first;
  }

  /** Moves to a checkpoint of a later epoch: writes it to disk, from which the process restarts as after a crash. */
  async function installLaterEpoch(fetched: FetchedCheckpoint): Promise<void> {
    // Stores the handovers too, so that this member can serve them.
    for (const { epoch, bytes } of fetched.handovers) await guard.retry(() => store.saveHandover(epoch, bytes));
    await install(fetched);
  }

  /** Writes the checkpoint to disk. Only then may the log go on from its block: a restart fills no gap. */
  async function install({ checkpoint, blocks, finalization }: FetchedCheckpoint): Promise<void> {
    const chain = blocks.map((block) => ({ kind: "block", block }) as const);
    await checkpoints.install(checkpoint, [...chain, { kind: "certificate", certificate: finalization }]);
  }

  /** Moves to a checkpoint of this epoch, whose own block is `first`, and goes on from there. */
  async function fastForward(fetched: FetchedCheckpoint, first: Block): Promise<void> {
    const { checkpoint, ledger: restored, blocks, finalization } = fetched;
    await install(fetched);
    const ordered = await dropOrdered(checkpoint.height, first.header.time);
    options.replaceLedger(restored, first.header.time);
    const before = state();
    const { executed } = restored;
    const { height } = executed;
    if (before.finalized.height < height) {
      store.keep({ kind: "final", height, hash: first.hash, finalization });
      const target = { finalized: { blocks, finalization }, executed: [executed], ordered };
      options.replaceCore(fastForwardCore(before, options.signingGuard, target));
      settlement.skipToCheckpoint(height);
      executor.resume([]);
      for (const block of withoutCarriers(blocks).slice(1)) options.commit(block, finalization);
      feed({ kind: "start" });
    } else {
      // Only execution was behind; the final blocks above the checkpoint are in the log.
      settlement.skipToCheckpoint(height);
      feed({ kind: "executed", ...executed });
      executor.resume(await finalBlocksAbove(height));
    }
  }

  /** Throws the error unless it is the volume's fault: then voting stops until that works. */
  function reportDiskFault(error: unknown): undefined {
    if (!guard.report(error)) throw error;
  }

  /** Fetches a checkpoint to which this member can move; undefined if there is none, or the volume has a fault. */
  async function fetchUsable(peer: PeerName, above: Height, staged: StagedIds): Promise<FetchedCheckpoint | undefined> {
    const began = clock.now().monotonic;
    const terms = { staged, allowance, onProgress };
    const fetched = await fetchCheckpoint({ ...options, ...terms }, peer, above).catch(reportDiskFault);
    if (fetched?.kind === "none" && clock.now().monotonic - began > allowance.maxDurationMs)
      allowance.maxDurationMs *= 2;
    if (fetched?.kind === "byzantine") options.penalizePeer(peer, `${fetched.fault}: ${fetched.reason}`);
    const usable = fetched && checkUsable(fetched, keys(), ledger().executed.height);
    if (usable?.kind === "none") options.observe({ kind: "checkpoint-refused", peer, reason: usable.reason });
    // A validator that has its seat and the blocks may be ready although it has found no checkpoint.
    const isJoining = state().self === undefined && progress !== undefined;
    if (usable?.kind === "fetched") failure = undefined;
    else if (usable && isJoining) failure = { reason: usable.reason, at: clock.now().monotonic };
    return usable?.kind === "fetched" ? usable : undefined;
  }

  async function applyCheckpoint(fetched: FetchedCheckpoint, first: Block | undefined): Promise<boolean> {
    const from = ledger().executed.height;
    await (first ? fastForward(fetched, first) : installLaterEpoch(fetched));
    options.observe({ kind: "catch-up", from, to: fetched.checkpoint.height, source: "checkpoint" });
    if (!first) options.onMoved();
    return first !== undefined;
  }

  async function restore(peer: PeerName, above: Height): Promise<boolean> {
    const staged = store.stageIds();
    const fetched = await fetchUsable(peer, toHeight(Math.max(ledger().executed.height, above)), staged);
    const first = fetched && (await abandonLedger(fetched, staged));
    await staged.end().catch(reportDiskFault);
    return fetched !== undefined && applyCheckpoint(fetched, first);
  }

  return {
    restore: (peer, above) => restore(peer, above).finally(() => onProgress(undefined)),
    describe,
  };
}

/** Returns whether the checkpoint is of the epoch of these keys. */
function isOfEpoch(fetched: FetchedCheckpoint, { config }: MemberKeys): boolean {
  // The anchor of a restored chain's first epoch is known only from its state.
  const { height } = fetched.ledger.epochConfig.anchor;
  return fetched.keys.config.epoch === config.epoch && height === config.anchor.height;
}

/** Returns the checkpoint, or the reason why a member with these keys cannot move to it from this height. */
function checkUsable(fetched: CheckpointFetch, keys: MemberKeys, executed: Height): CheckpointFetch {
  if (fetched.kind !== "fetched") return none(fetched.reason);
  if (fetched.checkpoint.height <= executed) return none("this validator has executed as many blocks by now");
  const [first] = fetched.blocks;
  if (isOfEpoch(fetched, keys) && first?.header.epoch !== keys.config.epoch)
    return none("its block is of another epoch than its state");
  return fetched;
}
