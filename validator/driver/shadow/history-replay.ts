/**
 * Lets a new validator execute the chain's last payments again, so that its release is put to the test although no
 * payment arrives now. It has joined from a checkpoint after those payments, so it fetches an older state from a peer,
 * waits until the backfill has brought the blocks in between, and executes them in a fork that nothing depends on. Each
 * state root is compared with the one in the final headers.
 */
import { readAhead } from "../../../lib/async/read-ahead.ts";
import { checkBatchInSteps } from "../../../protocol/codec/batch.ts";
import { bytesEqual } from "../../../protocol/codec/binary-reader-writer.ts";
import { type Block, type Digest, type Height, height as toHeight } from "../../../protocol/consensus/types.ts";
import { sha256 } from "../../../protocol/crypto/hash.ts";
import type { SettlementLedger } from "../../../protocol/ledger/block-execution.ts";
import { decodeOutcome } from "../../../protocol/ledger/block-outcome.ts";
import type { ExecutedBlock } from "../../../protocol/ledger/types.ts";
import { replayedPayments } from "../../storage/replay-start-store.ts";
import { StorageFaultError } from "../../storage/storage-errors.ts";
import { createChainView } from "../chain/executed-state-view.ts";
import { createIdsOverlay } from "../chain/ids-overlay.ts";
import { baseHeight, ledgerFromCheckpoint, ledgerFromGenesis, prepareCrypto } from "../chain/open-ledger.ts";
import { keepReplayStart } from "../execution/checkpoint-scheduler.ts";
import { createTimeSlicer } from "../execution/executor.ts";
import { lowestQueryableHeight } from "../execution/settled-block-tracker.ts";
import { isAuthentic } from "../mempool/batches/message-signatures.ts";
import type { DriverContext } from "../options.ts";
import type { HistoryReplay } from "../service-interfaces.ts";
import { paymentsIn } from "../voting/divergence-detector.ts";
import { chooseWitnesses, rankOffers } from "./replay-start-choice.ts";
import { askForStart, type OfferedStart } from "./replay-start-transfer.ts";

/** The state from which this process began to execute. */
export interface JoinedState {
  readonly height: Height;
  readonly root: Digest;
  /** Payments settled since genesis up to that height. */
  readonly payments: number;
}

export interface ReplayOptions extends DriverContext {
  readonly joined: JoinedState;
  /** Ends the replay where it is, once it returns true. */
  readonly isCancelled: () => boolean;
  readonly onProgress: (replay: HistoryReplay) => void;
}

/** Older blocks are not recent. A chain without payments takes a week to make so many. */
const maxAgeBlocks = 65_536;
/** How long the backfill may stand still, ms. It rests for a minute when no peer has helped. */
const backfillPatienceMs = 75_000;
const pollMs = 250;
const smallBlockBytes = 64 * 1024;

export const nothingReplayed: HistoryReplay = {
  isDone: false,
  blocks: 0,
  payments: 0,
  mismatch: undefined,
  failure: "",
  problem: "",
};

type Ending = Partial<Pick<HistoryReplay, "mismatch" | "failure" | "problem">>;

/** Replays as much as there is, up to about `replayedPayments`. Rejects with `StorageFaultError` if the disk fails. */
export async function replayHistory(options: ReplayOptions): Promise<Ending> {
  const { joined, chain, store, ledger, membership } = options;
  const lowest = Math.max(joined.height - maxAgeBlocks, baseHeight(chain), ledger().forgotten, store.archive.dropUpTo);
  if (joined.payments === 0 || joined.height <= lowest) return {};
  const answers = await Promise.all(
    chooseWitnesses(membership().others).map(async ({ peer, member }) => {
      const offer = await askForStart(options, peer, lowest);
      return offer && offer.height >= lowest && offer.height < joined.height ? [{ ...offer, member }] : [];
    }),
  );
  let problem = "no member has offered a recent state from before the last payments";
  for (const offer of rankOffers(answers.flat())) {
    if (!(await waitForBlocks(options, offer.height))) {
      problem = `the members did not provide the blocks from height ${offer.height + 1} on`;
      continue;
    }
    const fork = await openStart(options, offer);
    if (fork) return executeUpToJoined(options, fork);
    problem = `a member did not provide the certified state of height ${offer.height}`;
  }
  return { problem };
}

/** Waits until the volume has every block above the height. Returns false if the backfill does not get there. */
async function waitForBlocks({ clock, store, isCancelled }: ReplayOptions, above: Height): Promise<boolean> {
  let reached = Number.POSITIVE_INFINITY;
  let since = 0;
  while (!isCancelled() && !store.history.isFull) {
    const lowest = lowestQueryableHeight(store);
    if (lowest <= above + 1 && (await store.outcome(toHeight(above + 1)))) return true;
    const now = clock.now().monotonic;
    if (lowest < reached) [reached, since] = [lowest, now];
    if (now - since > backfillPatienceMs) break;
    await new Promise<void>((resolve) => clock.after(pollMs, resolve));
  }
  return false;
}

/** Opens a fork at the offered state, if a final header names its root. A false state would blame a sound release. */
async function openStart(options: ReplayOptions, offer: OfferedStart): Promise<SettlementLedger | undefined> {
  const { chain, store, ledger } = options;
  const { height } = offer;
  const ids = createIdsOverlay(store.ids, height);
  if (height === 0) return ledgerFromGenesis(chain, ids);
  const root = await certifiedRoot(options, height);
  if (root === undefined) return undefined;
  // The state may have shrunk since, but a peer must not fill this process's memory.
  const ownBytes = (store.recovered.checkpoint?.parts ?? []).reduce((sum, { length }) => sum + length, 0);
  const parts = await offer.fetch((64 << 20) + 2 * ownBytes);
  const fork = parts && ledgerFromCheckpoint(chain, ids, parts);
  if (fork?.executed.height !== height || fork.executed.root !== root) return undefined;
  // This validator will be the one that is asked when it is replaced in its turn.
  if (parts && fork.state.settledPayments < ledger().state.settledPayments)
    await keepReplayStart(options, { height, root, proof: undefined, parts }, fork.state.settledPayments);
  return fork;
}

async function certifiedRoot({ store }: ReplayOptions, height: Height): Promise<Digest | undefined> {
  for (let at = height + 1; ; at++) {
    const header = (await store.finalBlock(toHeight(at)))?.block.header;
    if (!header || header.rootHeight >= height) return header?.rootHeight === height ? header.root : undefined;
  }
}

async function executeUpToJoined(options: ReplayOptions, fork: SettlementLedger): Promise<Ending> {
  const { joined, isCancelled, onProgress } = options;
  const execute = createForkExecutor(options, fork);
  const from = fork.executed.height;
  /** What the fork had computed and counted after each block that no header has confirmed yet. */
  const computed = new Map<number, { readonly root: Digest; readonly payments: number; readonly isLast: boolean }>();
  let payments = 0;

  /** Returns how the replay ends with this certified root; undefined if it goes on. */
  function compare(height: Height, expected: Digest): Ending | undefined {
    const own = computed.get(height);
    if (!own) return undefined;
    if (own.root !== expected) return { mismatch: { height, expected, computed: own.root } };
    for (const at of computed.keys()) if (at <= height) computed.delete(at);
    onProgress({ ...nothingReplayed, blocks: height - from, payments: own.payments });
    return own.isLast ? {} : undefined;
  }

  for await (const { at, block, batches } of readBlocks(options, from, joined.height)) {
    if (isCancelled()) break;
    const ending = block && compare(block.header.rootHeight, block.header.root);
    if (ending) return ending;
    const result = block && (await execute(block, batches).catch(asFailure));
    if (typeof result === "string") return { failure: `height ${at}: ${result}` };
    if (!result) return { problem: `block ${at} is no longer on this volume` };
    if (await dependsOnForgottenIds(options, fork, result))
      return { problem: `block ${at} refused a payment because of an earlier one that the chain has forgotten since` };
    payments += paymentsIn(result);
    const isLast = payments >= replayedPayments || fork.state.settledPayments >= joined.payments;
    computed.set(at, { root: result.root, payments, isLast });
  }
  return compare(joined.height, joined.root) ?? {};
}

/**
 * Yields the final blocks above `from` up to `to`, with the bytes of their batches if they are small. Each read from a
 * busy volume takes long, and a chain with little traffic has thousands of small blocks.
 */
function readBlocks({ store }: ReplayOptions, from: Height, to: Height) {
  const heights = Array.from({ length: to - from }, (_, i) => toHeight(from + 1 + i));
  return readAhead(heights, async (at) => {
    const block = (await store.finalBlock(at))?.block;
    const references = block?.body.batches ?? [];
    const isSmall = references.reduce((sum, { bytes }) => sum + bytes, 0) <= smallBlockBytes;
    const batches = isSmall ? await Promise.all(references.map(({ digest }) => store.batch(digest, at))) : [];
    return { at, block, batches };
  });
}

/** The chain has executed the block, so any error but the disk's speaks against this release. */
function asFailure(error: unknown): string {
  if (error instanceof StorageFaultError) throw error;
  return error instanceof Error ? error.message : String(error);
}

/** Returns a function that executes the fork's next block as the executor would; undefined if a batch is missing. */
function createForkExecutor({ clock, store, runCooperatively }: ReplayOptions, fork: SettlementLedger) {
  // A validator without a vote keeps nobody waiting, so the replay gets the longest slices.
  const slicer = createTimeSlicer(clock, () => Number.POSITIVE_INFINITY);
  let time = 0;
  const view = createChainView(
    () => fork,
    () => time,
  );
  return async (block: Block, readBefore: readonly (Uint8Array | undefined)[]): Promise<ExecutedBlock | undefined> => {
    ({ time } = block.header);
    fork.begin(block);
    for (const [i, { digest }] of block.body.batches.entries()) {
      const bytes = readBefore[i] ?? (await store.batch(digest, block.header.height));
      const batch = bytes && (await runCooperatively({ sender: "replay" }, checkBatchInSteps(bytes, sha256)));
      if (batch?.kind !== "ok" || batch.value.digest !== digest) return undefined;
      const stored = { batch: batch.value, authenticUnder: [] };
      await slicer.run(fork.apply(batch.value, (message) => isAuthentic(stored, message, view, time)));
    }
    await prepareCrypto(block);
    // Blocks without batches must use up the slice too.
    await slicer.yieldIfDue();
    return fork.end();
  };
}

/**
 * Whether the fork may have decided a block otherwise for want of ids that the chain still knew then. A remembered id
 * can only keep a payment from being executed, so the chain must have refused or skipped one in this block.
 */
async function dependsOnForgottenIds({ store, ledger }: ReplayOptions, fork: SettlementLedger, own: ExecutedBlock) {
  if (own.messages.length === 0 || ledger().forgotten <= fork.forgotten) return false;
  const bytes = await store.outcome(own.height);
  const certified = bytes && decodeOutcome(bytes);
  if (certified?.kind !== "ok") return false;
  const { messages } = certified.value;
  if (messages.length < own.messages.length) return true;
  const isRefusal = (codes: Uint8Array) => codes.some((code) => code !== 0);
  return messages.some(({ codes }, i) => isRefusal(codes) && !bytesEqual(codes, own.messages[i]?.codes ?? codes));
}
