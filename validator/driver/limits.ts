import { maxBatchPrivateBytes } from "../../protocol/codec/batch.ts";
import { maxIndexedBatches } from "../../protocol/consensus/state.ts";

/**
 * Returns how many batches in no final block a member accepts from one other member. All members' batches together fit
 * the core's index. A member makes at most half as many itself, so that peers which learn of final blocks a little
 * later refuse nothing.
 */
export function maxBatchesPerMember(members: number): number {
  return Math.max(2, Math.floor(maxIndexedBatches / members));
}

/** Bounds of every queue and answer of the driver, in bytes, payments or milliseconds. */
export interface Limits {
  /** Own submissions that are in no final block yet. */
  readonly queuePayments: number;
  readonly queueBytes: number;
  /** Shortest time after which a client should try again when the queue is full. */
  readonly retryAfterMs: number;
  /** Time until a submission is answered `not-ready` if F + 1 power has not reported it durable. It stays queued. */
  readonly acceptTimeoutMs: number;
  /** Own batches of one lane on their way to acceptance. Meanwhile further messages gather in the next batch. */
  readonly batchesInFlight: number;
  readonly batchBytes: number;
  readonly batchPayments: number;
  /** Private payloads of one batch. */
  readonly batchPrivateBytes: number;
  /** Bytes of one member's batches, with private payloads, that are in no final block yet. Others are refused. */
  readonly pendingBytesPerPeer: number;
  /** Batches kept in memory until their execution, and after it. */
  readonly waitingBatchBytes: number;
  readonly executedBatchBytes: number;
  /** Gossip messages of one peer that wait to be processed. */
  readonly inboundMessagesPerPeer: number;
  readonly inboundBytesPerPeer: number;
  /** Largest reply to a fetch request. */
  readonly replyBytes: number;
  readonly replyBlocks: number;
  readonly replyBatches: number;
  /** Certificates of missed views in one reply, 150 to 800 bytes each. */
  readonly replyCertificates: number;
  readonly requestTimeoutMs: number;
  /** Final blocks that may wait for execution before catch-up stops fetching more. */
  readonly executionBacklog: number;
  /** Messages whose outcomes are kept in memory, for status queries and repeated submissions. */
  readonly rememberedMessages: number;
  /**
   * The same for bundles whose entries all settled. Hundreds arrive per second, and each entry can be found without
   * them.
   */
  readonly rememberedBundles: number;
  /** Settled blocks kept in memory for the streams, and the payments of all of them. */
  readonly rememberedBlocks: number;
  readonly rememberedPayments: number;
  /** Blocks in a fork that tries the next rules, equal on every process. The fork keeps their payments in memory. */
  readonly rehearsedBlocks: number;
}

export const defaultLimits: Limits = {
  queuePayments: 64_000,
  queueBytes: 64 * 1024 * 1024,
  retryAfterMs: 250,
  // Below a gateway's deadline of 10 s, or the reason would come too late and this validator count as unresponsive.
  acceptTimeoutMs: 9_000,
  batchesInFlight: 4,
  batchBytes: 640 * 1024,
  batchPayments: 8_000,
  batchPrivateBytes: maxBatchPrivateBytes,
  pendingBytesPerPeer: 128 * 1024 * 1024,
  waitingBatchBytes: 40 * 1024 * 1024,
  executedBatchBytes: 8 * 1024 * 1024,
  inboundMessagesPerPeer: 2_048,
  inboundBytesPerPeer: 8 * 1024 * 1024,
  replyBytes: 4 * 1024 * 1024,
  replyBlocks: 256,
  replyBatches: 16,
  replyCertificates: 512,
  requestTimeoutMs: 5_000,
  executionBacklog: 128,
  rememberedMessages: 100_000,
  rememberedBundles: 8_000,
  rememberedBlocks: 64,
  rememberedPayments: 100_000,
  rehearsedBlocks: 256,
};
