/**
 * Decides which peer is asked for which blocks' remembered ids. A chunk is a range of blocks within an era. All peers
 * are asked at once, and a chunk that is late is asked of another peer too, so no peer can hold up the others.
 */
import { exportedIdBytes, idsPerPart } from "../../../../protocol/ledger/proofs/remembered-ids-verification.ts";
import { eraBlocks, eraEndOf } from "../../../../protocol/ledger/trees/receipt-history-tree.ts";
import type { PeerName } from "../../io-interfaces.ts";
import { slowReplyMs } from "../../peers/ranking.ts";

/** The blocks above `above`, up to and including `upTo`. */
export interface BlockRange {
  readonly above: number;
  readonly upTo: number;
}

export interface Chunk extends BlockRange {
  /** Falls if the blocks have more ids than fit a reply. */
  upTo: number;
  /** The era's certified leaves. Without them the chunk is the rest of its era, and no peer is asked for it here. */
  readonly leaves: Uint8Array | undefined;
  /** The verified ids, once they have come. */
  ids: Uint8Array | undefined;
  /** In the order of asking. `at` is monotonic, ms. */
  readonly requests: { readonly source: Source; readonly at: number; isOpen: boolean }[];
}

interface Source {
  readonly peer: PeerName;
  /** Number of chunks that it owes, and that it may owe. */
  open: number;
  window: number;
  /** Time that its newest chunk took, ms. */
  replyMs: number;
  /** Number of times that it failed or was overtaken, and the time until which others are preferred. */
  strikes: number;
  restsUntil: number;
}

export interface Schedule {
  sources: readonly Source[];
  /** Ascending, perhaps with gaps. */
  readonly chunks: Chunk[];
  /** Height up to which chunks have been taken out, and the last height wanted. */
  above: number;
  readonly upTo: number;
  /** Number of blocks in a new chunk. */
  span: number;
  /** Leaves by era, as far as they were looked for; undefined if no peer has them. */
  readonly leaves: Map<number, Uint8Array | undefined>;
}

/** Six chunks fill the window of a connection's stream (`network/muxer.ts`). */
export const maxChunksPerPeer = 6;
/** Chunks that are kept. The last quarter is not asked for: it is room for chunks that a gap pushes back. */
export const maxChunks = 40;
const maxAskedChunks = 0.75 * maxChunks;
/** Leaves room for blocks that are fuller than the ones before. */
const targetBytes = 0.75 * idsPerPart * exportedIdBytes;
/** A chunk is late once another peer could have sent it three times, but not before this time, ms. */
export const minLateMs = 250;
const maxRestMs = 30_000;

export function createSchedule(peers: readonly PeerName[], { above, upTo }: BlockRange): Schedule {
  const unknown = { open: 0, window: 1, replyMs: slowReplyMs / 3, strikes: 0, restsUntil: 0 };
  const sources = peers.map((peer) => ({ peer, ...unknown }));
  return { sources, chunks: [], above, upTo, span: eraBlocks, leaves: new Map() };
}

/** Returns the era of the first block above this height. */
export const eraAbove = (height: number): number => Math.floor(height / eraBlocks);

/** Fills the gaps between the chunks and adds further ones, up to the first era whose leaves are still looked for. */
function cutChunks({ chunks, leaves, span, ...wanted }: Schedule): void {
  let { above } = wanted;
  for (let i = 0; i < maxAskedChunks && above < wanted.upTo && leaves.has(eraAbove(above)); i++) {
    if (chunks[i]?.above !== above) {
      const known = leaves.get(eraAbove(above));
      const end = Math.min(eraEndOf(above + 1), chunks[i]?.above ?? wanted.upTo);
      const upTo = known ? Math.min(end, above + span) : end;
      chunks.splice(i, 0, { above, upTo, leaves: known, ids: undefined, requests: [] });
    }
    above = chunks[i]!.upTo;
  }
  chunks.splice(maxChunks);
}

const notAskedFor = ({ requests }: Chunk, { sources }: Schedule) =>
  sources.filter((source) => !requests.some((request) => request.source === source));

/** Returns the peer that should be asked for the chunk now, if any. */
function chooseSource(schedule: Schedule, chunk: Chunk, now: number): Source | undefined {
  const left = notAskedFor(chunk, schedule);
  const rested = left.filter(({ restsUntil }) => restsUntil <= now);
  const willing = rested.length === 0 && chunk === schedule.chunks[0] ? left : rested;
  const waitedMs = now - (chunk.requests.findLast(({ isOpen }) => isOpen)?.at ?? Number.NEGATIVE_INFINITY);
  return willing
    .filter(({ open, window, replyMs }) => open < window && waitedMs >= Math.max(minLateMs, 3 * replyMs))
    .sort((a, b) => a.open - b.open || a.replyMs - b.replyMs)[0];
}

/** Returns the requests to send now. Each must be ended with `recordReply`. `now` is monotonic, ms. */
export function nextRequests(schedule: Schedule, now: number): { readonly peer: PeerName; readonly chunk: Chunk }[] {
  cutChunks(schedule);
  return schedule.chunks.slice(0, maxAskedChunks).flatMap((chunk) => {
    const source = chunk.leaves && !chunk.ids && chooseSource(schedule, chunk, now);
    if (!source) return [];
    source.open += 1;
    chunk.requests.push({ source, at: now, isOpen: true });
    return { peer: source.peer, chunk };
  });
}

/** Lets the peer rest, twice as long each time. Its other open requests probably fail for the same reason. */
function strike(source: Source, now: number): void {
  source.window = 1;
  if (source.restsUntil <= now) source.restsUntil = now + Math.min(maxRestMs, slowReplyMs * 2 ** source.strikes++);
}

/** `verified`: the ids of the chunk's blocks up to a height; undefined if the peer gave none that are of use. */
export function recordReply(
  schedule: Schedule,
  { peer, chunk }: { readonly peer: PeerName; readonly chunk: Chunk },
  verified: { readonly ids: Uint8Array; readonly upTo: number } | undefined,
  now: number,
): void {
  const request = chunk.requests.find(({ source }) => source.peer === peer)!;
  const { source } = request;
  request.isOpen = false;
  source.open -= 1;
  // A peer that only ever comes second must not go on counting as quick, or it would be asked for every late chunk.
  source.replyMs = Math.max(source.replyMs, now - request.at);
  if (chunk.ids) return;
  if (!verified) return strike(source, now);
  chunk.ids = verified.ids;
  chunk.upTo = verified.upTo;
  for (const earlier of chunk.requests.slice(0, chunk.requests.indexOf(request)))
    if (earlier.isOpen) strike(earlier.source, now);
  source.replyMs = now - request.at;
  const window = source.replyMs < slowReplyMs ? source.window + 1 : Math.ceil(source.window / 2);
  source.window = Math.min(maxChunksPerPeer, window);
  const blockBytes = verified.ids.length / (chunk.upTo - chunk.above);
  schedule.span = Math.max(1, Math.floor(Math.min(eraBlocks, targetBytes / blockBytes)));
}

/** The peer is not asked again. */
export function dropPeer(schedule: Schedule, peer: PeerName): void {
  schedule.sources = schedule.sources.filter((source) => source.peer !== peer);
}

/** Removes and returns the next chunk in block order, if it has come or cannot be verified by itself. */
export function takeChunk(schedule: Schedule): Chunk | undefined {
  const [first] = schedule.chunks;
  if (first?.above !== schedule.above || (first.leaves && !first.ids)) return undefined;
  schedule.chunks.shift();
  schedule.above = first.upTo;
  if (first.upTo % eraBlocks === 0) schedule.leaves.delete(eraAbove(first.above));
  return first;
}

/** Returns the number of peers that may still give the next chunk; infinite unless that is awaited from peers. */
function remainingSources(schedule: Schedule): number {
  const [first] = schedule.chunks;
  if (!first || first.ids || !first.leaves) return Number.POSITIVE_INFINITY;
  return notAskedFor(first, schedule).length + first.requests.filter(({ isOpen }) => isOpen).length;
}

/** Returns whether every peer has failed to give the next chunk. */
export const isStuck = (schedule: Schedule): boolean => remainingSources(schedule) === 0;

/** Returns whether all peers but one have. */
export const hasSoleSource = (schedule: Schedule): boolean =>
  schedule.sources.length > 1 && remainingSources(schedule) === 1;
