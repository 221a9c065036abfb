/**
 * Fetches the blocks from before this validator's checkpoint, without which it could not prove their payments. They
 * come from peers in the background, newest first, as far back as the remembered ids reach. After a restart the backfill
 * goes on where it was.
 */

import type { Batch } from "../../../protocol/codec/batch.ts";
import { decodeBlocks, encodeFetchBlocks } from "../../../protocol/codec/peer-requests.ts";
import type { Block, Certificate, Digest, Height } from "../../../protocol/consensus/types.ts";
import { height as toHeight } from "../../../protocol/consensus/types.ts";
import { powerOf } from "../../../protocol/consensus/voting-power.ts";
import { decidedMessages, decodeOutcome } from "../../../protocol/ledger/block-outcome.ts";
import { StorageFaultError } from "../../storage/storage-errors.ts";
import type { BackfilledBlock } from "../../storage/types.ts";
import { baseHeight } from "../chain/open-ledger.ts";
import type { DiskGuard } from "../disk-fault-guard.ts";
import type { NeededPayloads } from "../execution/needed-payloads.ts";
import { createLeafReader } from "../execution/receipt-history-store.ts";
import { lowestQueryableHeight } from "../execution/settled-block-tracker.ts";
import type { PeerName } from "../io-interfaces.ts";
import { matchPrivatePayloads } from "../mempool/batches/receiver.ts";
import type { DriverContext } from "../options.ts";
import { createPeerRanking } from "../peers/ranking.ts";
import { beginTransfer, type Transfer } from "./minimum-rate-transfer.ts";
import { digestsOf, fetchOldBatches } from "./old-batches.ts";
import { fetchOutcome } from "./outcome-transfer.ts";
import { verifyOutcome } from "./outcome-verification.ts";

export interface BackfillOptions extends DriverContext {
  readonly guard: Pick<DiskGuard, "healthy" | "report">;
  readonly neededPayloads: NeededPayloads;
  /** Members and learners except this one. */
  readonly peers: () => readonly PeerName[];
}

/** Delay before the first request, ms: catching up goes first. */
const initialDelayMs = 5_000;
/** Delay when nothing is missing, or no peer has the missing blocks. */
const idleDelayMs = 60_000;
const minDelayMs = 50;
const bytesPerSecond = 4 << 20;
const blocksPerRequest = 64;

/** A missing block whose hash is known from its child. */
interface MissingBlock {
  readonly height: Height;
  readonly hash: Digest;
  /** Finalization of the child or of a later block, which makes this one final too. */
  readonly finalization: Certificate;
}

/** The current peer, and the transfer shared by all requests of one step. */
interface Source {
  readonly peer: PeerName;
  readonly transfer: Transfer;
}

type Step =
  | { readonly kind: "added"; readonly blocks: number; readonly bytes: number }
  | { readonly kind: "early" | "nothing" | "refused" };

/** `stop` resolves when no write is under way. */
export function createBackfill(options: BackfillOptions): { stop(): Promise<void> } {
  const { clock, runCooperatively, store, guard, membership, ledger } = options;
  /** Blocks up to this height belong to the chain that this one was restored from, or are forgotten or erased. */
  const floor = () => Math.max(baseHeight(options.chain), ledger().forgotten, store.archive.dropUpTo);
  const readLeaf = createLeafReader(store, ledger);
  let stopped = false;
  const ranking = createPeerRanking<PeerName>(clock);
  /** Peers that did not help since the last one that did. */
  const refused = new Set<PeerName>();
  /** Peers that gave the wanted block without its private payloads since the last block was added. */
  const peersWithoutPayloads = new Set<PeerName>();
  /** False while the missing block is accepted without its private payloads, because a quorum lacks them. */
  let requiresPayloads = true;
  let writing: Promise<void> = Promise.resolve();
  let cancel = clock.after(initialDelayMs, runStep);

  function runStep(): void {
    step()
      .then((done) => {
        if (!stopped) cancel = clock.after(delayAfter(done), runStep);
      })
      .catch(options.onFatal);
  }

  function delayAfter(step: Step): number {
    if (step.kind === "added") {
      refused.clear();
      return Math.max(minDelayMs, (step.bytes / bytesPerSecond) * 1_000);
    }
    if (step.kind === "early") return initialDelayMs;
    if (step.kind === "refused" && options.peers().some((peer) => !refused.has(peer))) return minDelayMs;
    refused.clear();
    requiresPayloads = !(requiresPayloads && quorumLacksPayloads());
    peersWithoutPayloads.clear();
    return requiresPayloads ? idleDelayMs : minDelayMs;
  }

  /** Returns whether a quorum, this member included, lacks the private payloads of the wanted block. */
  function quorumLacksPayloads(): boolean {
    const { config, self, totals, seatOf } = membership();
    const seats = [...peersWithoutPayloads].flatMap((peer) => seatOf(peer) ?? []);
    return powerOf(config, self === undefined ? seats : [...seats, self]) >= totals.quorum;
  }

  async function findMissingBlock(): Promise<MissingBlock | undefined> {
    const lowest = store.lowestHeight;
    if (store.history.isFull) return undefined;
    // The checkpoint's own block has a header here but no outcome.
    const height = (await store.outcome(lowest)) ? store.history.missingBelow(lowest) : lowest;
    if (height <= floor() || !(await readLeaf(toHeight(height)))) return undefined;
    const child = await store.finalBlock(toHeight(height + 1));
    return child && { height: toHeight(height), hash: child.block.header.parent, finalization: child.finalization };
  }

  async function step(): Promise<Step> {
    const peer = ranking.order(options.peers()).find((each) => !refused.has(each));
    const lowest = store.lowestHeight;
    if (!guard.healthy || lowest === 0 || lowest >= ledger().executed.height) return { kind: "early" };
    const next = peer === undefined ? undefined : await findMissingBlock();
    if (!next || peer === undefined) {
      // The file that was written last can be deleted only by a flush in its own direction.
      if (store.archive.dropUpTo > 0) await store.history.flush(-1).catch(guard.report);
      return { kind: "nothing" };
    }
    const limit = Math.max(1, Math.min(blocksPerRequest, next.height - floor()));
    const done = await fetchRange(peer, next, limit);
    if (done.kind === "refused") refused.add(peer);
    // A peer that gives less than it could is asked after the others.
    ranking.recordReply(peer, done.kind === "added" && (done.blocks === limit || done.bytes > bytesPerSecond));
    return done;
  }

  async function fetchRange(peer: PeerName, next: MissingBlock, limit: number): Promise<Step> {
    const above = toHeight(next.height - limit);
    const request = encodeFetchBlocks({ tip: undefined, above, limit, settled: true });
    const transfer = beginTransfer(options, peer);
    const reply = await transfer("fetch-blocks", request);
    const found = reply && decodeBlocks(reply);
    if (stopped || found?.kind !== "ok" || found.value.outcomes.length === 0) return { kind: "refused" };
    const { blocks, outcomes } = found.value;
    // A checkpoint is of a final block. Until that is settled, which may take until a region is back, the peer gives
    // only older ones.
    if ((blocks.at(-1)?.header.height ?? 0) < next.height) return { kind: "refused" };
    return storeBlocks({ peer, transfer }, next, blocks, outcomes);
  }

  /** Stores as many of the blocks as prove correct, from the newest on. */
  async function storeBlocks(
    from: Source,
    first: MissingBlock,
    blocks: readonly Block[],
    outcomes: readonly Uint8Array[],
  ): Promise<Step> {
    let { height, hash } = first;
    let bytes = 0;
    const oldBatches = fetchOldBatches(options, from, blocks.toReversed());
    try {
      for (let i = blocks.length - 1; i >= 0 && !stopped; i--) {
        const block = blocks[i] as Block;
        const leaf = await readLeaf(height);
        if (!leaf) break;
        const past =
          block.hash === hash && block.header.height === height
            ? await fetchBlockContent(from, oldBatches, block, outcomes[i] as Uint8Array, leaf)
            : "a block that is not its child's parent";
        if (typeof past === "string") options.penalizePeer(from.peer, past);
        if (!past || typeof past === "string" || stopped) break;
        writing = store.backfill({ ...past, finalization: first.finalization });
        await writing;
        requiresPayloads = true;
        peersWithoutPayloads.clear();
        bytes += past.batches.reduce((sum, batch) => sum + batch.bytes.length, 1_000);
        hash = block.header.parent;
        height = toHeight(height - 1);
        if (bytes > bytesPerSecond) break;
      }
      if (stopped) return { kind: "nothing" };
      writing = store.history.flush(-1);
      await writing;
      options.observe({ kind: "history", from: lowestQueryableHeight(store), bytes: store.history.bytes });
    } catch (error) {
      // A full disk has no room for old blocks; any other fault is the volume's.
      const isFull = error instanceof StorageFaultError && error.fault.kind === "no-space";
      if (!isFull && !guard.report(error)) throw error;
      return { kind: "nothing" };
    }
    return bytes > 0 ? { kind: "added", blocks: first.height - height, bytes } : { kind: "refused" };
  }

  /**
   * Fetches a block's batches and payloads and verifies its outcome. Returns undefined if the peer lacks them or is too
   * slow, and the violation if it sent invalid data.
   */
  async function fetchBlockContent(
    { peer, transfer }: Source,
    oldBatches: ReturnType<typeof fetchOldBatches>,
    block: Block,
    sent: Uint8Array,
    leaf: Uint8Array,
  ): Promise<Omit<BackfilledBlock, "finalization"> | string | undefined> {
    const batches = new Map<Digest, Batch>();
    const privates: BackfilledBlock["privates"][number][] = [];
    const claimed = sent.length > 0 ? sent : await fetchOutcome(transfer, block.header.height);
    if (!claimed) return undefined;
    const claimedOutcome = decodeOutcome(claimed);
    if (claimedOutcome.kind === "refused") return claimedOutcome.error.reason;
    // The payload of a message that an earlier block decided is kept with that one.
    const decided = new Set(decidedMessages(claimedOutcome.value));
    const isDecided = (message: string) => decided.has(message);
    for (const digest of digestsOf(block)) {
      const next = await oldBatches.next();
      if (next.done) return next.value;
      if (stopped) return undefined;
      const { batch, privates: sentPayloads } = next.value;
      batches.set(digest, batch);
      const zone = options.view.zoneName(batch.zone);
      if (zone === undefined || !membership().storesZone(zone)) continue;
      const request = { sender: `member ${peer}` };
      const parts = await runCooperatively(request, matchPrivatePayloads(batch, sentPayloads, isDecided));
      if (parts === "false") return "private payloads that are not those committed to";
      if (parts.missing) peersWithoutPayloads.add(peer);
      if (parts.missing && requiresPayloads) return undefined;
      privates.push(...parts.parts);
    }
    const institutionOf = (account: number) => ledger().accounts.fields(account).institution;
    const outcome = verifyOutcome(block, claimed, batches, leaf, institutionOf);
    if (typeof outcome === "string") return outcome;
    options.neededPayloads.resolved(claimedOutcome.value.resolutions, block.header.time);
    return { block, outcome: outcome.bytes, batches: [...batches.values()], privates };
  }

  return {
    stop() {
      stopped = true;
      cancel();
      // The writer handles a failure; here the write only has to be over.
      return writing.catch(() => {});
    },
  };
}
