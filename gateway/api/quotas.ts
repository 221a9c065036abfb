/** Per-institution quotas on the gateway's memory and open requests. HTTP and gRPC share them. */
import { type Condition, createCondition } from "../../lib/async/condition.ts";
import { createGroupedQuota, createQuota, type GroupedQuota, type Quota } from "../../lib/async/quota.ts";
import type { GatewayConfig } from "../runtime/config.ts";
import { type BulkThrottle, createBulkThrottle } from "./bulk-throttle.ts";

/**
 * Quota units per file slot. A file declared as small, like an instant payment, takes one unit; any other takes all.
 */
export const UNITS_PER_FILE = 32;
export const SMALL_BYTES = 64 * 1024;
/** A file that waits takes one place for each of so many bytes. A large file takes 16, and counts in `bytes`. */
export const BYTES_PER_PLACE = 4 * 1024;

/** What a transaction counts at least, bytes. */
export const TRANSACTION_BYTES = 1024;

/** Queries that are answered at once, besides the readers of feeds. One HTTP/2 connection can ask thousands. */
const MAX_QUERIES = 512;

const SPARE_SLOTS = 512;

/** Streams besides those of waiting files. It exceeds what the other quotas admit, so that a bank gets their 429. */
const SPARE_STREAMS = 4_096;

/** Size of the largest gRPC request: the default of gRPC servers. */
export const MAX_MESSAGE_BYTES = 4 * 2 ** 20;

/**
 * Capacity shared by institutions. Each has a quota, so that its slow senders and idle readers cannot exhaust it. Files
 * also count by residency zone: all of its files wait when it stops signing.
 */
export interface Quotas {
  /** Files that are being received and judged, in quota units. One that is not submitted counts until its response is read. */
  readonly files: GroupedQuota;
  /** Small documents that found no slot and may be decisions on instant payments, which must not wait for orders. */
  readonly decisions: Quota;
  /** Files that wait for their outcome, in places. They have left their slots to others, such as a bank's decisions. */
  readonly outcomes: GroupedQuota;
  /** Bytes of files in memory, being read or awaiting their response. Small files are exempt: they all fit. */
  readonly bytes: GroupedQuota;
  /** Bytes of gRPC messages whose documents do not have their slots yet. Small messages are exempt. */
  readonly messages: GroupedQuota;
  /** Requests without a document, until their handler has ended and their response has been read. */
  readonly requests: Quota;
  /** Open streams of HTTP/2 on the client port, by bank. */
  readonly streams: Quota;
  /** The same by address for unknown callers, who must not use up the banks' streams. */
  readonly otherStreams: Quota;
  /** Requests that stop a thief, who may hold all of the bank's `requests` and `waiting`. */
  readonly reservedRequests: Reserve;
  /** The same for `streams`. */
  readonly reservedStreams: Reserve;
  /** Readers of feeds, and streams of documents. */
  readonly waiting: Quota;
  /** Payments in other responses, from before these are built until they have been read. */
  readonly responsePayments: Quota;
  /** Statements that are being written. Each holds a block range, and the payload of a message. */
  readonly statements: Quota;
  readonly bulk: BulkThrottle;
  /** Wakes the streams that wait for capacity. */
  readonly released: Condition;
}

/** Returns a bank's own small quota beside its shares. Its parties are named by `reserveNameOf`. */
type Reserve = (bic: string) => Quota;

function createReserve(): Reserve {
  const quotas = new Map<string, Quota>();
  return (bic) => quotas.get(bic) ?? quotas.set(bic, createQuota(32, 4)).get(bic)!;
}

/** Files of the largest size that may be in memory at once, in all and of one institution. */
const MAX_BUFFERED = 4;
const MAX_BUFFERED_PER_INSTITUTION = 2;
/** One institution's maximum share of files and readers: it leaves capacity, and lets autoscalers see a peak. */
const MAX_INSTITUTION_SHARE = 3 / 4;

export function createQuotas(limits: GatewayConfig["limits"]): Quotas {
  const { maxConcurrentFiles, maxFileBytes, maxTransactions, maxWaiting } = limits;
  const shared = (total: number) => createGroupedQuota(total, Math.max(1, Math.floor(total * MAX_INSTITUTION_SHARE)));
  return {
    outcomes: shared(limits.maxWaitingFiles),
    files: shared(UNITS_PER_FILE * maxConcurrentFiles),
    decisions: shared(SPARE_SLOTS),
    streams: shared(limits.maxWaitingFiles + SPARE_STREAMS),
    otherStreams: createQuota(1_024, 256),
    reservedRequests: createReserve(),
    reservedStreams: createReserve(),
    bytes: createGroupedQuota(MAX_BUFFERED * maxFileBytes, MAX_BUFFERED_PER_INSTITUTION * maxFileBytes),
    messages: createGroupedQuota(12 * MAX_MESSAGE_BYTES, 2 * MAX_MESSAGE_BYTES),
    statements: createQuota(4, 1),
    bulk: createBulkThrottle(),
    released: createCondition(),
    requests: shared(MAX_QUERIES + maxWaiting),
    waiting: shared(maxWaiting),
    responsePayments: createQuota(2 * maxTransactions, maxTransactions),
  };
}
