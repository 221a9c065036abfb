import type { ProvableState } from "../../protocol/ledger/state/chain-state.ts";
import type { Submission } from "../api/governance-status.ts";
import type { GovernanceStatus } from "../api/status.ts";
import type { ObjectId } from "../kube/object-types-and-accessors.ts";
import type { Transaction } from "../plan/governance-transaction-types.ts";
import type { RemoteView, Report, Samples } from "../plan/observed-state-types.ts";
import type { SamplingRequest } from "../plan/rollout/canary.ts";
import type { Directory } from "../sites/directory.ts";
import type { BankPolicies } from "./reports/bank-policies.ts";
import type { AuditedCommand } from "./reports/connection.ts";
import type { SampleTarget } from "./samples/metrics-source-interface.ts";
import type { NamedRoute } from "./samples/prometheus.ts";

/** A validator to query. */
export interface ValidatorTarget extends SampleTarget {
  /** Address of its services, `host:port`. */
  readonly address: string;
  /** Host name in its certificate, on platforms with TLS. */
  readonly servername: string;
}

/** The operator's own ed25519 key for a swarm. */
export interface OperatorKey {
  /** 32 bytes. */
  readonly seed: Uint8Array;
  /** Seed of its ML-DSA-65 key, if it has one. */
  readonly secondSeed?: Uint8Array | undefined;
  /** Hexadecimal. */
  readonly publicKey: string;
}

/** Which validators of a swarm to query, and about what. */
export interface Subscription {
  readonly targets: readonly ValidatorTarget[];
  /** The genesis document, once it is known. */
  readonly genesis: Uint8Array | undefined;
  /** Text of the published anchor file, from which a restarted operator goes on. */
  readonly anchor?: string;
  /** Where other sites are asked while no validator here follows the chain. */
  readonly directory?: Directory | undefined;
  readonly key: OperatorKey;
  /** The transaction whose outcome is awaited. */
  readonly transaction: Transaction | undefined;
  /** Asks for measurements of the seats; undefined for none. */
  readonly watch: SampleWatch | undefined;
}

export interface SampleWatch extends SamplingRequest {
  /** A Prometheus that scrapes the seats, and their namespace there; undefined to read the seats' own endpoints. */
  readonly prometheus: { readonly url: string; readonly namespace: string; readonly route?: NamedRoute } | undefined;
}

/** `done`: accepted. `refused`: not accepted, for the given reason. `failed`: outcome unknown, try again. */
export type CallResult =
  | { readonly kind: "done" }
  | { readonly kind: "refused"; readonly reason: string }
  | { readonly kind: "failed"; readonly reason: string };

export interface GovernanceResult {
  /** The chain's governance; undefined until it is proven. */
  readonly proven: Pick<ProvableState, "governance" | "set"> | undefined;
  readonly transactions: Readonly<NonNullable<GovernanceStatus["transactions"]>>;
}

/** The last comparison of final blocks. Empty before the first, and for a chain of one seat. */
export interface ForkCheck {
  /** Height of the first block of which validators hold two final versions. */
  readonly forkedAt?: number | undefined;
  /** Sites that had the same blocks as this one, itself included. On a chain of one site: validators. */
  readonly compared?: number | undefined;
}

export interface Validators {
  /** Keeps a connection to each target, and closes those to other validators of the swarm. */
  readonly follow: (swarm: ObjectId, subscription: Subscription) => void;
  /** The newest report of each validator that answers, or did until a few seconds ago. */
  readonly reports: (swarm: ObjectId) => readonly Report[];
  /** Why the identity's pod cannot be queried; "" when no error is known. */
  readonly lastError: (swarm: ObjectId, identity: string) => string;
  /** Measurements of the seats, while the subscription requests them. */
  readonly samples: (swarm: ObjectId) => Samples;
  readonly provideGenesis: (swarm: ObjectId, identity: string, document: Uint8Array) => Promise<CallResult>;
  /** Signs the transaction with the given key and submits it to validators that follow the chain. */
  readonly submit: (swarm: ObjectId, transaction: Transaction) => Promise<CallResult>;
  /** Relays user-signed transactions until they have outcomes. */
  readonly govern: (swarm: ObjectId, submissions: readonly Submission[]) => Promise<GovernanceResult>;
  /** Records a user command in the audit trails of the validators that respond. */
  readonly recordCommand: (swarm: ObjectId, order: AuditedCommand) => Promise<CallResult>;
  /** Confirms a date, ISO 8601, to the validators that wait for one. */
  readonly confirmDate: (swarm: ObjectId, date: string) => Promise<CallResult>;
  /** Text of an anchor file with the newest proven validator set; "" before genesis. */
  readonly anchor: (swarm: ObjectId) => string;
  /** The newest proven sites; undefined until a report has proven them. */
  readonly directory?: (swarm: ObjectId) => Directory | undefined;
  /** The institutions' public keys on the chain, hexadecimal by BIC, as far as validators agree on them. Unproven. */
  readonly institutionKeys?: (swarm: ObjectId) => Promise<ReadonlyMap<string, string>>;
  /** The banks' controls and announced changes, as far as validators agree on them. Unproven. */
  readonly policies?: (swarm: ObjectId) => BankPolicies | undefined;
  /** Returns the shards to which the chain has an open link; undefined while that is unknown. */
  readonly shards?: (swarm: ObjectId) => readonly string[] | undefined;
  /** What other sites have proven; undefined if there are none, or a validator here follows the chain. */
  readonly remote?: (swarm: ObjectId) => RemoteView | undefined;
  readonly forkCheck: (swarm: ObjectId) => ForkCheck;
  /** Seats with an identity that has reported a corrupt volume in the last minutes. */
  readonly corruptSeats?: (swarm: ObjectId) => readonly string[];
  readonly forget: (swarm: ObjectId) => void;
}
