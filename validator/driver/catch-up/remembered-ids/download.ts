/**
 * Fetches remembered ids from all peers at once. The leaves of an era come first, because with them each chunk is
 * verified as it arrives, and a wrong one names its sender.
 */
import { checkBlocks } from "../../../../protocol/ledger/proofs/remembered-ids-verification.ts";
import type { History } from "../../../../protocol/ledger/trees/receipt-history-tree.ts";
import type { Clock, Network, PeerName } from "../../io-interfaces.ts";
import type { Limits } from "../../limits.ts";
import type { DriverContext } from "../../options.ts";
import { awaitUnlessSlow } from "../../peers/ranking.ts";
import { wrongIds } from "../checkpoint-verification.ts";
import { requestEraLeaves } from "../era-backfill.ts";
import { beginTransfer } from "../minimum-rate-transfer.ts";
import { requestBlocks } from "./requests.ts";
import {
  type Chunk,
  createSchedule,
  dropPeer,
  eraAbove,
  hasSoleSource,
  isStuck,
  minLateMs,
  nextRequests,
  recordReply,
  takeChunk,
} from "./schedule.ts";

export interface DownloadOptions extends Pick<DriverContext, "penalizePeer" | "onFatal"> {
  readonly clock: Pick<Clock, "now" | "after">;
  readonly network: Pick<Network, "request">;
  readonly limits: Pick<Limits, "requestTimeoutMs">;
  /** Returns the members that may be asked. */
  readonly peers: () => readonly PeerName[];
  /** How long one peer is waited for, in all, with chunks that every other has failed to give, ms. */
  readonly maxSoleSourceMs: number;
}

/** Eras whose leaves are fetched ahead, 128 KiB each. */
const erasAhead = 4;
/** Interval at which chunks are checked for being late while no reply comes, ms. */
const lateCheckMs = minLateMs / 2;

/**
 * Yields the chunks of the certified history's blocks above a height, in block order, and goes on fetching while the
 * caller handles one. A chunk has no ids if no peer has its era's leaves. Ends early if no peer gives the next chunk,
 * or one alone does for too long: a faulty peer may have chosen a state whose oldest ids the others have just dropped.
 */
export async function* downloadIds(options: DownloadOptions, history: History, above: number): AsyncGenerator<Chunk> {
  const { clock, limits, onFatal } = options;
  const peers = options.peers();
  const schedule = createSchedule(peers, { above, upTo: history.count });
  const findLeaves = createLeafFinder(options, history, peers);
  let nextEra = eraAbove(above);
  let openRequests = 0;
  let soleSourceMs = 0;
  let isOver = false;
  let wake = () => {};

  async function fetchLeaves(era: number): Promise<void> {
    schedule.leaves.set(era, history.leavesOf(era) ?? (await findLeaves(era)));
  }

  async function fetchChunk(peer: PeerName, chunk: Chunk): Promise<void> {
    // All open requests may share this validator's link, and other peers step in long before a timeout.
    const requestTimeoutMs = limits.requestTimeoutMs * ++openRequests;
    const transfer = beginTransfer({ ...options, limits: { requestTimeoutMs } }, peer);
    const reply = await requestBlocks(transfer, chunk, () => !chunk.ids && !isOver);
    openRequests -= 1;
    if (isOver) return;
    const blocks = reply.kind === "blocks" && !chunk.ids ? reply : undefined;
    const fault = blocks && checkBlocks(blocks.ids, chunk.above, blocks.upTo, chunk.leaves!);
    const result = fault ? wrongIds(fault) : reply;
    if (result.kind === "byzantine") {
      dropPeer(schedule, peer);
      options.penalizePeer(peer, `${result.fault}: ${result.reason}`);
    }
    recordReply(schedule, { peer, chunk }, fault ? undefined : blocks, clock.now().monotonic);
  }

  function askPeers(): void {
    if (isOver) return;
    const start = (work: Promise<void>) => work.then(askPeers).then(() => wake(), onFatal);
    for (const { peer, chunk } of nextRequests(schedule, clock.now().monotonic)) void start(fetchChunk(peer, chunk));
    const planned = schedule.chunks.at(-1)?.upTo ?? schedule.above;
    const lastEra = Math.min(eraAbove(planned) + erasAhead - 1, eraAbove(history.count - 1));
    while (nextEra <= lastEra) void start(fetchLeaves(nextEra++));
  }

  try {
    while (schedule.above < history.count) {
      askPeers();
      const chunk = takeChunk(schedule);
      if (chunk) yield chunk;
      else if (isStuck(schedule) || soleSourceMs > options.maxSoleSourceMs) return;
      else {
        const woken = Promise.withResolvers<void>();
        const [since, isAlone] = [clock.now().monotonic, hasSoleSource(schedule)];
        wake = woken.resolve;
        await woken.promise.finally(clock.after(lateCheckMs, wake));
        if (isAlone) soleSourceMs += clock.now().monotonic - since;
      }
    }
  } finally {
    isOver = true;
  }
}

/** Returns a function that asks one peer after the other for an era's leaves, beginning with the quickest. */
function createLeafFinder(options: DownloadOptions, history: History, peers: readonly PeerName[]) {
  const { clock } = options;
  /** A peer that has not been asked yet is tried once the others are slow. */
  const replyMs = new Map(peers.map((peer) => [peer, minLateMs]));
  return async (era: number): Promise<Uint8Array | undefined> => {
    const replies: Promise<Uint8Array | undefined>[] = [];
    for (const peer of peers.toSorted((a, b) => replyMs.get(a)! - replyMs.get(b)!)) {
      const began = clock.now().monotonic;
      const reply = requestEraLeaves(options, history, peer, era);
      replies.push(reply);
      const leaves = await awaitUnlessSlow(clock, reply);
      replyMs.set(peer, leaves ? clock.now().monotonic - began : Number.MAX_SAFE_INTEGER);
      if (leaves) return leaves;
    }
    return (await Promise.all(replies)).find((leaves) => leaves !== undefined);
  };
}
