/**
 * Tracks which final and executed blocks are settled, for streams, queries and latencies. Outcomes are kept in the log,
 * so a slow reader costs only a cursor.
 */

import { createCache } from "../../../lib/cache.ts";
import { toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import { isPacket } from "../../../protocol/codec/link-packet.ts";
import { type Block, type Certificate, type Height, height as toHeight } from "../../../protocol/consensus/types.ts";
import type { SettlementLedger } from "../../../protocol/ledger/block-execution.ts";
import { type BlockOutcome, decodeOutcome, encodeOutcome } from "../../../protocol/ledger/block-outcome.ts";
import { isUndecided } from "../../../protocol/ledger/payments/bundle-execution.ts";
import type { MessageOutcome } from "../../../protocol/ledger/payments/message-outcome.ts";
import { isRejection, isRetry } from "../../../protocol/ledger/state/receipt-codes.ts";
import type { WantedResolutions } from "../../../protocol/ledger/trees/chain-receipts.ts";
import { countRejected } from "../../../protocol/ledger/trees/receipt-tree.ts";
import type { ExecutedBlock } from "../../../protocol/ledger/types.ts";
import type { Store } from "../../storage/types.ts";
import { baseHeight } from "../chain/open-ledger.ts";
import type { DiskGuard } from "../disk-fault-guard.ts";
import type { Limits } from "../limits.ts";
import { decidedFraction } from "../mempool/batches/waste-accounting.ts";
import type { PendingSubmission, SubmissionQueue } from "../mempool/submission/queue.ts";
import type { DriverContext } from "../options.ts";
import { BlockPrunedError, type SettledBlock, type ValidatorStatus } from "../service-interfaces.ts";

export interface Settlement {
  /** Every block up to this height is executed here and settled. */
  readonly height: Height;
  /** Lowest height whose payments this validator can still answer for. */
  readonly historyFrom: Height;
  readonly archive: ValidatorStatus["archive"];
  /** No later block has decided a payment. Blocks that this process has not executed count as if they had. */
  readonly decidedHeight: Height;
  /** Payments settled since genesis. */
  readonly payments: number;
  /** Records the height that the core reports as settled. Execution may still be behind it. */
  settle(height: Height, finalization: Certificate): void;
  executed(block: Block, result: ExecutedBlock): void;
  /**
   * Moves to a checkpoint of this height. Earlier blocks are not held here. They are final but may still wait for a
   * region, so they count as settled only once the core reports them.
   */
  skipToCheckpoint(height: Height): void;
  /** The finalization that settled the newest height known to the core. */
  readonly finalization: Certificate | undefined;
  /** Has at least the wanted resolutions; by default, all. */
  outcome(height: Height, wanted?: WantedResolutions): Promise<BlockOutcome | undefined>;
  /** Returns a block's time, ms since the Unix epoch; undefined if the block is not kept here. */
  timeOf(height: Height): Promise<number | undefined>;
  /** Returns the height of an executed message by institution and id, or by hash, if it is still in memory. */
  heightOfMessage(institution: number, messageIdHash: Uint8Array): Height | undefined;
  heightOfHash(messageHash: Uint8Array): Height | undefined;
  stream(fromHeight: number, signal: AbortSignal, wanted?: WantedResolutions): AsyncIterable<SettledBlock>;
  stop(): void;
}

export interface SettlementOptions extends Pick<DriverContext, "clock" | "store" | "observe" | "chain"> {
  readonly submissions: SubmissionQueue;
  readonly guard: Pick<DiskGuard, "persist">;
  readonly ledger: () => Pick<SettlementLedger, "executed" | "state" | "epochConfig">;
  readonly limits: Pick<Limits, "rememberedBlocks" | "rememberedPayments" | "rememberedMessages" | "rememberedBundles">;
}

/** A decoded resolution takes as much memory as so many bundle entries. */
const resolutionWeight = 16;

export function createSettlement(options: SettlementOptions): Settlement {
  const { clock, store, observe, submissions, ledger, limits } = options;
  const { settled } = store.recovered;
  // A small block counts like an average one, which bounds their number too.
  const outcomes = createCache<Height, BlockOutcome>(limits.rememberedPayments, (outcome) =>
    Math.max(
      paymentsOf(outcome) + resolutionWeight * outcome.resolutions.length,
      Math.ceil(limits.rememberedPayments / limits.rememberedBlocks),
    ),
  );
  const headers = createCache<Height, Pick<Block, "hash" | "header">>(limits.rememberedBlocks);
  const { cacheHeight, ...heightLookups } = createMessageHeights(limits);
  const acceptedIn = new Map<Height, PendingSubmission[]>();
  /** Payments settled since genesis up to each executed block that is not settled yet. */
  const settledBy = new Map<Height, number>();
  let executed = ledger().executed.height;
  let decided = executed;
  // All blocks of the chain that this one was restored from are settled.
  let core = settled?.height ?? toHeight(baseHeight(options.chain));
  let finalization = settled?.finalization;
  let visible = toHeight(Math.min(core, executed));
  let payments = ledger().state.settledPayments;
  let stopped = false;
  const waiting: (() => void)[] = [];

  function cacheOutcome(outcome: BlockOutcome): void {
    outcomes.set(outcome.height, outcome);
    for (const message of outcome.messages) if (!isUndecided(message)) cacheHeight(outcome.height, message);
  }

  /** `wasted`: the part of the message that was of no use, 0 to 1. */
  function finish(pending: PendingSubmission, wasted: number): void {
    submissions.chargeWaste(pending, wasted);
    submissions.complete(pending);
    submissions.accept(pending, clock.now().monotonic);
  }

  /** Removes the block's messages from the own queue. `payments`: all in the block, also those executed before. */
  function complete({ body }: Block, outcome: BlockOutcome, payments: number): void {
    const done: PendingSubmission[] = [];
    for (const message of outcome.messages) {
      const pending = submissions.find(message.institution, message.messageIdHash);
      if (!pending || toHex(pending.submission.hash) !== toHex(message.messageHash)) continue;
      finish(pending, 1 - decidedFraction(pending.submission.message, message));
      done.push(pending);
    }
    if (done.length > 0) acceptedIn.set(outcome.height, done);
    if (paymentsOf(outcome) === payments) return;
    // A message whose id was used up before has no outcome in this block, and its submission must not wait for one.
    const ordered = new Set(body.batches.map(({ digest }) => digest));
    for (const pending of submissions.all()) if (pending.batch && ordered.has(pending.batch)) finish(pending, 1);
  }

  function advance(): void {
    const next = toHeight(Math.min(core, executed));
    for (const [at, sum] of settledBy) {
      if (at > next) break;
      const done = acceptedIn.get(at) ?? [];
      acceptedIn.delete(at);
      payments = sum;
      settledBy.delete(at);
      observe({ kind: "block-settled", height: at });
      for (const { submission, acceptedAt } of done) {
        if (isPacket(submission.message)) continue;
        const milliseconds = clock.now().monotonic - (acceptedAt ?? clock.now().monotonic);
        observe({ kind: "message-settled", payments: submission.message.header.count, milliseconds });
      }
    }
    if (next <= visible) return;
    visible = next;
    wake();
  }

  function wake(): void {
    for (const resume of waiting.splice(0)) resume();
  }

  async function outcome(height: Height, wanted?: WantedResolutions): Promise<BlockOutcome | undefined> {
    const known = outcomes.peek(height);
    if (known) return known;
    const bytes = await store.outcome(height);
    if (!bytes) return undefined;
    const read = decodeOutcome(bytes, wanted);
    if (read.kind === "refused") throw new Error(`stored outcome of height ${height}: ${read.error.reason}`);
    return read.value;
  }

  const headerOf = async (height: Height) => headers.peek(height) ?? (await store.finalBlock(height))?.block;

  /** Returns undefined if the block is not kept here. */
  async function settledBlock(height: Height, wanted?: WantedResolutions): Promise<SettledBlock | undefined> {
    const block = await headerOf(height);
    const result = await outcome(height, wanted);
    if (!block || !result) return undefined;
    const { view, epoch, time } = block.header;
    const { receiptsRoot, messages, resolutions, notifications } = result;
    return { height, view, epoch, time, block: block.hash, receiptsRoot, messages, resolutions, notifications };
  }

  async function* stream(
    fromHeight: number,
    signal: AbortSignal,
    wanted?: WantedResolutions,
  ): AsyncGenerator<SettledBlock> {
    let at = fromHeight === 0 ? visible + 1 : fromHeight;
    signal.addEventListener("abort", wake, { once: true });
    try {
      while (!signal.aborted && !stopped) {
        if (at > visible) {
          await new Promise<void>((resolve) => waiting.push(resolve));
          continue;
        }
        let block = await settledBlock(toHeight(at), wanted);
        if (!block) {
          // The newest entries can be read once they are durable.
          await options.guard.persist([]);
          block = await settledBlock(toHeight(at), wanted);
        }
        if (!block) throw new BlockPrunedError(lowestQueryableHeight(store));
        at += 1;
        yield block;
      }
    } finally {
      signal.removeEventListener("abort", wake);
    }
  }

  return {
    get height() {
      return visible;
    },
    get historyFrom() {
      return lowestQueryableHeight(store);
    },
    get archive() {
      return archiveStatusOf(options);
    },
    get decidedHeight() {
      return decided;
    },
    get payments() {
      return payments;
    },
    get finalization() {
      return finalization;
    },
    settle(height, certificate) {
      if (height <= core) return;
      core = height;
      finalization = certificate;
      store.keep({ kind: "settled", height, finalization: certificate });
      advance();
    },
    executed(block, executedBlock) {
      const result = storeOutcome(store, executedBlock);
      const { height } = result;
      headers.set(height, { hash: block.hash, header: block.header });
      cacheOutcome(result);
      const all = block.body.batches.reduce((sum, batch) => sum + batch.payments, 0);
      complete(block, result, all);
      settledBy.set(height, ledger().state.settledPayments);
      observe({ kind: "block-executed", height, ...countResults(result, all) });
      executed = height;
      if (result.messages.length > 0 || result.resolutions.length > 0) decided = height;
      advance();
    },
    skipToCheckpoint(height) {
      executed = height;
      decided = height;
      settledBy.set(height, ledger().state.settledPayments);
      advance();
    },
    outcome,
    timeOf: async (height) => (await headerOf(height))?.header.time,
    ...heightLookups,
    stream(fromHeight, signal, wanted) {
      const lowest = lowestQueryableHeight(store);
      if (fromHeight !== 0 && fromHeight < lowest) throw new BlockPrunedError(lowest);
      return stream(fromHeight, signal, wanted);
    },
    stop() {
      stopped = true;
      wake();
    },
  };
}

function archiveStatusOf({ store, ledger, chain }: SettlementOptions): ValidatorStatus["archive"] {
  const { height, firstHeight, highest, time, problem, signers, wrappingKeys } = store.archive;
  if (!Number.isFinite(height)) return undefined;
  const { anchor } = ledger().epochConfig;
  const pending = height < anchor.height || store.trail?.readers.isAwaited(anchor.time, store.archive) === true;
  return {
    height,
    firstHeight,
    highest,
    time: Math.max(time, chain.genesis.time),
    problem,
    signers,
    wrappingKeys,
    pending,
  };
}

const keyScratch = Buffer.alloc(64);

/** One flat string with a character for each byte, because a cache keeps up to 100,000 of these keys for hours. */
function keyOf(hash: Uint8Array, institution = 0): string {
  const start = keyScratch.writeUInt32LE(institution);
  keyScratch.set(hash, start);
  return keyScratch.toString("latin1", 0, start + hash.length);
}

/** Remembers the blocks of the newest executed messages. */
function createMessageHeights(limits: SettlementOptions["limits"]): Pick<
  Settlement,
  "heightOfMessage" | "heightOfHash"
> & {
  cacheHeight(height: Height, message: MessageOutcome): void;
} {
  const byId = createCache<string, Height>(limits.rememberedMessages);
  const byHash = createCache<string, Height>(limits.rememberedMessages);
  const bundles = createCache<string, Height>(limits.rememberedBundles);
  return {
    cacheHeight(height, message) {
      const { institution, messageIdHash, messageHash, entries } = message;
      (entries && !message.codes.some(isUnpaid) ? bundles : byId).set(keyOf(messageIdHash, institution), height);
      // The hash locates a private payload, and that of a bundle is read only entry by entry.
      if (!entries) byHash.set(keyOf(messageHash), height);
    },
    heightOfMessage(institution, messageIdHash) {
      const name = keyOf(messageIdHash, institution);
      return bundles.peek(name) ?? byId.peek(name);
    },
    heightOfHash: (hash) => byHash.peek(keyOf(hash)),
  };
}

/** Returns the lowest height whose payments this validator can still answer for. */
export function lowestQueryableHeight(store: Pick<Store, "history" | "lowestHeight">): Height {
  return toHeight(store.history.missingBelow(store.lowestHeight) + 1);
}

/** Writes the outcomes of the block's messages to the log. They are durable with the next commit. */
export function storeOutcome(store: Pick<Store, "keep">, executed: ExecutedBlock): BlockOutcome {
  const { height, root, receiptsRoot, messages, resolutions, closings, sweeps, notifications, governance } = executed;
  const outcome = {
    height,
    root,
    receiptsRoot,
    messages,
    resolutions,
    closings,
    sweeps,
    notifications,
    granted: governance.map(({ granted }) => granted),
  };
  store.keep({ kind: "outcome", height, bytes: encodeOutcome(outcome) });
  return outcome;
}

/** A gateway looks such a bundle up, to learn which entries it has to send again. */
const isUnpaid = (code: number) => isRejection(code) || isRetry(code);

/** Counts a pending payment when it ends. `ordered`: all records in the block, also those executed before. */
function countResults(outcome: BlockOutcome, ordered: number) {
  const counts = { settled: 0, rejected: ordered - paymentsOf(outcome) };
  for (const { settled, payments, codes } of outcome.messages) {
    counts.settled += settled;
    if (settled < payments) counts.rejected += countRejected(codes);
  }
  for (const { code } of outcome.resolutions) counts[code === 0 ? "settled" : "rejected"] += 1;
  return counts;
}

const paymentsOf = ({ messages }: BlockOutcome): number => messages.reduce((sum, { payments }) => sum + payments, 0);
