/** Serves batches, blocks and checkpoints to other validators, each reply within a bound. */

import { type MayRead, readAhead } from "../../../lib/async/read-ahead.ts";
import { parseBatchInSteps } from "../../../protocol/codec/batch.ts";
import { concat, toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import { type BlockBytes, encodeBlock } from "../../../protocol/codec/block.ts";
import {
  type BatchPush,
  decodeFetchBatches,
  decodeFetchBlocks,
  decodeFetchCheckpoint,
  encodeBatches,
  encodeBlocks,
  encodeCheckpointPart,
  type FetchBlocksReply,
} from "../../../protocol/codec/peer-requests.ts";
import {
  type Block,
  type Certificate,
  type Digest,
  type Height,
  height as toHeight,
} from "../../../protocol/consensus/types.ts";
import { sha256 } from "../../../protocol/crypto/hash.ts";
import type { IdCursor } from "../../../protocol/ledger/proofs/remembered-ids-verification.ts";
import type { HeldCheckpoint } from "../../storage/types.ts";
import { statePart } from "../catch-up/checkpoint-transfer.ts";
import { encodeHandovers, handoversPart } from "../catch-up/handover-transfer.ts";
import { serveOutcome } from "../catch-up/outcome-transfer.ts";
import { type PayloadSource, servePayload } from "../catch-up/payload-transfer.ts";
import { certificatesOf } from "../catch-up/view-sync.ts";
import type { ChainView } from "../chain/executed-state-view.ts";
import { serveEraLeaves } from "../execution/receipt-history-store.ts";
import type { PeerName, StreamProtocol } from "../io-interfaces.ts";
import type { Limits } from "../limits.ts";
import type { BatchReceiver } from "../mempool/batches/receiver.ts";
import type { DriverContext } from "../options.ts";
import type { Sealer } from "../seals/sealer.ts";
import { readReplayStart } from "../shadow/replay-start-transfer.ts";
import type { StaleStateCheck } from "../voting/stale-signing-record-check.ts";
import type { Proofs } from "./settlement-proofs.ts";

export interface PeerRequestOptions
  extends PayloadSource,
    Pick<DriverContext, "store" | "membership" | "state" | "ledger" | "runCooperatively"> {
  readonly chain: () => ChainView;
  /** The newest settled height. */
  readonly settled: () => Height;
  readonly sealer?: Sealer | undefined;
  readonly batchReceiver: BatchReceiver;
  readonly proofs: Pick<Proofs, "handoverPath">;
  readonly staleStateCheck: Pick<StaleStateCheck, "signedBy">;
  readonly penalizePeer: (peer: PeerName, reason: string) => void;
  readonly limits: Pick<
    Limits,
    "replyBytes" | "replyBlocks" | "replyBatches" | "replyCertificates" | "batchPrivateBytes"
  >;
}

const pushBytes = (push: BatchPush | undefined): number =>
  push ? push.privates.reduce((sum, { content }) => sum + content.length, push.batch.length) : 0;

/** Returns the handler of peers' requests. The message of a rejection is sent to the peer. */
export function createPeerRequestHandler(
  options: PeerRequestOptions,
): (from: PeerName, protocol: StreamProtocol, bytes: Uint8Array) => Promise<Uint8Array> {
  const { store, membership, chain, state, batchReceiver, penalizePeer, limits } = options;

  function rejectMalformed(from: PeerName, reason: string): never {
    penalizePeer(from, reason);
    throw new Error(reason);
  }

  async function handlePush(from: PeerName, bytes: Uint8Array): Promise<Uint8Array> {
    const seat = membership().seatOf(from);
    if (seat === undefined) throw new Error("only members make batches");
    const received = await batchReceiver.receivePushed(seat, bytes);
    if (received.kind === "held") return new Uint8Array(0);
    if (received.byzantine) return rejectMalformed(from, received.reason);
    throw new Error(received.reason);
  }

  async function serveBatches(from: PeerName, bytes: Uint8Array): Promise<Uint8Array> {
    const request = decodeFetchBatches(bytes);
    if (request.kind === "refused") return rejectMalformed(from, request.error.reason);
    const { digests, heights, private: wantsPayloads } = request.value;
    async function load([i, digest]: readonly [number, Digest], mayRead: MayRead): Promise<BatchPush | undefined> {
      const of = heights[i];
      const batch = await store.batch(digest, of, mayRead);
      return batch && { batch, privates: wantsPayloads ? await loadPrivatePayloads(batch, from, of, mayRead) : [] };
    }
    const found: BatchPush[] = [];
    let size = 0;
    for await (const push of readAhead(digests.slice(0, limits.replyBatches).entries(), load)) {
      size += pushBytes(push);
      if (found.length > 0 && size > limits.replyBytes) break;
      if (push) found.push(push);
    }
    return encodeBatches(found);
  }

  /**
   * Private payloads go only to members of their zone, those without a zone also to the chain's learners. An honest
   * batch has no more private bytes than it declares, or than fit a reply; of other batches only the first payloads are
   * served, since no peer accepts more. For an old block (`of`) all that fit are served, because the requester needs
   * what the block decided.
   */
  async function loadPrivatePayloads(
    bytes: Uint8Array,
    from: PeerName,
    of: Height | undefined,
    mayRead: MayRead,
  ): Promise<BatchPush["privates"]> {
    // A peer may send requests continuously.
    const parsed = await options.runCooperatively({ sender: `member ${from}` }, parseBatchInSteps(bytes, sha256));
    if (parsed.kind === "refused") return [];
    const seat = membership().seatOf(from);
    const zone = chain().zoneName(parsed.value.zone);
    if (zone === undefined || !(seat === undefined ? zone === "" : membership().inZone(seat, zone))) return [];
    const parts: { message: Uint8Array; content: Uint8Array }[] = [];
    let remainingBytes = of === undefined ? parsed.value.privateBytes : limits.batchPrivateBytes;
    // A faulty member's batch may have the same message many times.
    for (const [name, message] of new Map(parsed.value.hashes.map((hash) => [toHex(hash), hash]))) {
      const content = await store.privatePayload(name, of, mayRead);
      remainingBytes -= content?.length ?? 0;
      if (remainingBytes < 0 || !mayRead(0)) break;
      if (content) parts.push({ message, content });
    }
    return parts;
  }

  async function serveBlocks(from: PeerName, bytes: Uint8Array): Promise<Uint8Array> {
    const request = decodeFetchBlocks(bytes);
    if (request.kind === "refused") return rejectMalformed(from, request.error.reason);
    const { tip, above, settled, views } = request.value;
    const limit = Math.min(request.value.limit, limits.replyBlocks);
    const { height: finalizedHeight } = state().finalized;
    // A validator that has just started from an epoch's last block has no blocks yet.
    const heights = { finalizedHeight, lowestHeight: toHeight(store.lowestHeight || finalizedHeight + 1) };
    if (views) {
      const certificates = certificatesOf(state(), views, limits.replyCertificates);
      return encodeBlocks({ blocks: [], finalization: undefined, ...heights, outcomes: [], certificates });
    }
    if (settled) return encodeBlocks({ ...(await settledBlocks(above, limit)), ...heights });
    const found = tip === undefined ? await finalBlocks(above, limit) : await chainTo(tip, above, limit);
    const advertised = tip === undefined ? advertisedHeights(found, heights, above) : heights;
    return encodeBlocks({ ...found, ...advertised, outcomes: [] });
  }

  /** Returns settled blocks from `above + limit` downwards, however old, as many as are kept here and fit. */
  async function settledBlocks(above: Height, limit: number): Promise<BlockRange & Pick<FetchBlocksReply, "outcomes">> {
    const top = Math.min(above + limit, options.settled());
    const heights = Array.from({ length: top - above }, (_, i) => toHeight(top - i));
    async function load(at: Height, mayRead: MayRead) {
      const final = await store.finalBlock(at, mayRead);
      const outcome = final && (await store.outcome(at, mayRead));
      return outcome && { block: encodeBlock(final.block), outcome };
    }
    const found: { readonly block: BlockBytes; readonly outcome: Uint8Array }[] = [];
    let size = 0;
    for await (const kept of readAhead(heights, load)) {
      if (!kept) break;
      const { block, outcome } = kept;
      size += sizeOf(block) + outcome.length;
      if (found.length > 0 && size > limits.replyBytes) break;
      found.push({ block, outcome: outcome.length > limits.replyBytes ? new Uint8Array(0) : outcome });
    }
    found.reverse();
    const blocks = found.map(({ block }) => block);
    const outcomes = found.map(({ outcome }) => outcome);
    return { blocks, outcomes, finalization: undefined };
  }

  const blockOf = async (hash: Digest) => state().blocks.get(hash) ?? (await store.block(hash));

  /** Returns the newest `limit` blocks of the chain that ends in `tip`. */
  async function chainTo(tip: Digest, above: Height, limit: number): Promise<BlockRange> {
    const chain: BlockBytes[] = [];
    let size = 0;
    for (let block = await blockOf(tip); block && chain.length < limit; block = await blockOf(block.header.parent)) {
      // A carrier has its parent's height.
      if (block.header.height < above || (block.header.height === above && !block.header.closing)) break;
      const bytes = encodeBlock(block);
      size += sizeOf(bytes);
      if (size > limits.replyBytes) break;
      chain.push(bytes);
    }
    return { blocks: chain.reverse(), finalization: undefined };
  }

  /** Returns final blocks above a height that one certificate of one epoch makes final, the certified one last. */
  async function finalBlocks(above: Height, limit: number): Promise<BlockRange> {
    const chain: BlockBytes[] = [];
    let whole: BlockRange = { blocks: [], finalization: undefined };
    let size = 0;
    let epoch: number | undefined;
    // Older blocks are useless to a peer that has to execute them: their batches are no longer in the log.
    if (above + 1 < store.lowestHeight) return whole;
    for (let at = above + 1; ; at++) {
      const final = await store.finalBlock(toHeight(at));
      if (!final) return whole;
      const { block, finalization } = final;
      epoch ??= block.header.epoch;
      if (epoch !== block.header.epoch) return whole;
      const bytes = encodeBlock(block);
      chain.push(bytes);
      size += sizeOf(bytes);
      if (finalization.block === block.hash) whole = { blocks: [...chain], finalization };
      else if (block.header.closing) {
        const behind = await loadCarriers(block, finalization, 4 * limit - chain.length);
        return behind ? { blocks: [...chain, ...behind], finalization } : rangeOrTip(whole, finalization);
      }
      const enough = chain.length >= limit || size > limits.replyBytes;
      if (enough && (whole.blocks.length > 0 || chain.length >= 4 * limit)) return rangeOrTip(whole, finalization);
    }
  }

  /**
   * Returns the carriers from a closing block to the certified one; undefined if any is missing or they exceed
   * `maxCount`.
   */
  async function loadCarriers(closing: Block, finalization: Certificate, maxCount: number) {
    const found: BlockBytes[] = [];
    for (let at = finalization.block; at !== closing.hash;) {
      const block = await blockOf(at);
      if (!block || found.length === maxCount) return undefined;
      found.push(encodeBlock(block));
      at = block.header.parent;
    }
    return found.reverse();
  }

  async function serveCheckpoint(from: PeerName, bytes: Uint8Array): Promise<Uint8Array> {
    const request = decodeFetchCheckpoint(bytes);
    if (request.kind === "refused") return rejectMalformed(from, request.error.reason);
    const { height, part, ids, forReplay } = request.value;
    if (forReplay) return encodeCheckpointPart({ ...noCheckpoint, ...(await readReplayStart(options, height, part)) });
    // The ids of a block never change, so the newest checkpoint serves those of any earlier one.
    const held = await store.holdCheckpoint(height === 0 || ids ? undefined : height);
    if (!held) return encodeCheckpointPart(noCheckpoint);
    try {
      return await (ids ? serveIds(held, ids, height) : checkpointPart(held, part));
    } finally {
      held.release();
    }
  }

  async function checkpointPart({ checkpoint, state }: HeldCheckpoint, part: number): Promise<Uint8Array> {
    const { height, proof } = checkpoint;
    const { parts } = state;
    // A part number beyond the last part asks for the handovers from the requester's epoch to the checkpoint's.
    const handovers = part >= parts ? encodeHandovers(options.proofs.handoverPath(part - parts)) : undefined;
    const content = concat(Uint8Array.of(handovers ? handoversPart : statePart), handovers ?? (await state.part(part)));
    return encodeCheckpointPart({ height, parts, content, proof });
  }

  return (from, protocol, bytes) => {
    switch (protocol) {
      case "batch":
        return handlePush(from, bytes);
      case "fetch-batches":
        return serveBatches(from, bytes);
      case "fetch-blocks":
        return serveBlocks(from, bytes);
      case "fetch-checkpoint":
        return serveCheckpoint(from, bytes);
      case "fetch-seal-share":
      case "fetch-seals":
        return serveSeals(options, protocol, bytes);
      case "fetch-leaves":
        return serveEraLeaves(store, bytes);
      case "fetch-payload":
        return servePayload(options, from, bytes);
      case "fetch-outcome":
        return serveOutcome(store, bytes, limits.replyBytes);
      case "fetch-signed":
        return Promise.resolve(options.staleStateCheck.signedBy(from));
    }
  };
}

const noCheckpoint = { height: toHeight(0), parts: 0, content: new Uint8Array(0), proof: undefined };

async function serveIds({ ids }: HeldCheckpoint, cursor: IdCursor, height: Height): Promise<Uint8Array> {
  const content = await ids.read(cursor, height);
  return encodeCheckpointPart({ ...noCheckpoint, ...(content && { height, content }) });
}

const serveSeals = async ({ sealer }: PeerRequestOptions, protocol: StreamProtocol, bytes: Uint8Array) =>
  (protocol === "fetch-seals" ? sealer?.serveLinks(bytes) : sealer?.serveShare(bytes)) ?? new Uint8Array(0);

type Heights = Pick<FetchBlocksReply, "finalizedHeight" | "lowestHeight">;
type BlockRange = { readonly blocks: readonly BlockBytes[]; readonly finalization: Certificate | undefined };

/**
 * Returns the range of final blocks. If one certificate makes more final than fit an answer, it comes alone: the peer
 * then asks for its chain in parts.
 */
const rangeOrTip = (range: BlockRange, finalization: Certificate): BlockRange =>
  range.blocks.length > 0 ? range : { blocks: [], finalization };

/**
 * Returns the heights to claim beside the final blocks above a height. If the next one is not among them because a slow
 * or failed disk does not have it yet, it is not claimed either.
 */
function advertisedHeights({ blocks }: BlockRange, heights: Heights, above: Height): Heights {
  if (blocks.length > 0 || above + 1 < heights.lowestHeight) return heights;
  return { ...heights, finalizedHeight: toHeight(Math.min(above, heights.finalizedHeight)) };
}

const sizeOf = ({ header, body }: BlockBytes): number => header.length + body.length;
