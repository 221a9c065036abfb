/** Messages between the benchmark and its load generator: plain values over the child's channel. */
import type { TlsPems } from "../../lib/service/tls-files.ts";
import type { Percentiles } from "../../testkit/statistics.ts";

export type LoadTarget = SwarmTarget | CometTarget | PostgresTarget;

/** CometBFT nodes: WebSocket addresses of their RPC. */
export interface CometTarget extends Workload {
  readonly system: "cometbft";
  readonly urls: readonly string[];
}

export interface PostgresTarget extends Workload {
  readonly system: "postgresql";
  readonly urls: readonly [primary: string, standby: string];
  readonly connections: number;
  /** Whether single payments share a transaction, as they share a bundle. */
  readonly batched: boolean;
}

export interface SwarmTarget extends Workload {
  readonly system: "validator-swarm";
  /** URLs of the validators' services, in the order of the seats. */
  readonly urls: readonly string[];
  /** Only so many of them, from the first, get messages; absent: all. */
  readonly submitTo?: number;
  /** Absent for validators without TLS. */
  readonly tls?: TlsPems;
  /** Height of the chain's first block; absent: 1. */
  readonly firstHeight?: number;
  /** Number of validators that have to report a message before it counts as settled: F + 1. */
  readonly settledBy: number;
}

/** The keys and accounts from which messages are made. */
export interface Workload {
  /** Hexadecimal. */
  readonly chainId: string;
  /** Expiry of every message, ms since the Unix epoch. */
  readonly expiry: number;
  /** Senders, each with its ed25519 seed, hexadecimal. */
  readonly institutions: readonly { readonly index: number; readonly seed: string }[];
  /**
   * ed25519 seed of the delegate that signs all senders' single payments in bundles, hexadecimal; without it each sender
   * signs its own.
   */
  readonly delegate?: string | undefined;
  /** `code` is the ISO 4217 number. */
  readonly accounts: readonly { readonly index: number; readonly institution: number; readonly code: number }[];
}

export type LoadCommand =
  /** Connects, and watches settlements at the first `watch` validators. */
  | { readonly kind: "connect"; readonly target: LoadTarget; readonly watch: number; readonly finality: boolean }
  /** Makes, signs and encodes messages before anything is measured, as many as fit into memory. */
  | { readonly kind: "prepare"; readonly messages: number; readonly payments: number }
  /** Keeps `window` messages submitted and not yet settled. */
  | { readonly kind: "closed"; readonly window: number; readonly warmupMs: number; readonly measureMs: number }
  /** Sends one message every 1000/perSecond ms, whatever happens to earlier ones. */
  | { readonly kind: "open"; readonly perSecond: number; readonly warmupMs: number; readonly measureMs: number }
  /** Sends one message, waits until it has settled, pauses, and sends the next. */
  | { readonly kind: "alone"; readonly count: number; readonly warmup: number };

export interface LoadResult {
  /** Length of the measured interval, ms. */
  readonly elapsedMs: number;
  /** Payments of messages settled inside the interval, per second. */
  readonly paymentsPerSecond: number;
  /** Latency of the counted messages, ms, from the answer "accepted" to settlement. */
  readonly settlement: Percentiles;
  /** Latency from the answer "accepted" to the finality of its block; only when `finality` was asked for. */
  readonly finality: Percentiles;
  /** Latency from the intended time of submission (open loop) or the submission (closed) to settlement. */
  readonly total: Percentiles;
  /** A sample of the entries sent in bundles, spread over the whole load. */
  readonly entries: readonly Uint8Array[];
  /** Number of submissions in the measured interval that are repeated after "later" or a lost answer. */
  readonly retries: number;
  /** Share of one core that the generator itself used during the measurement. */
  readonly generatorCpu: number;
}

export type LoadEvent =
  | { readonly kind: "ready" }
  /** The warm-up is over. */
  | { readonly kind: "measuring" }
  /** The measured interval is over; in-flight messages may still settle. */
  | { readonly kind: "measured" }
  | { readonly kind: "result"; readonly result: LoadResult }
  | { readonly kind: "failed"; readonly reason: string };
