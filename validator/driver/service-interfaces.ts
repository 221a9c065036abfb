/**
 * The services that `rpc/` needs from a running validator, and the events for metrics, log and traces. The driver
 * implements `ValidatorServices` and calls `Observer`. It knows nothing of HTTP, protobuf services, prom-client or
 * pino. `main.ts` provides identity and genesis, because a driver exists only once its chain does.
 */

import type { PendingPayment, Resolution } from "../../protocol/codec/pending-payment.ts";
import type { LeaderSchedule } from "../../protocol/consensus/leader-election.ts";
import type {
  Block,
  Certificate,
  DateProblem,
  Digest,
  Header,
  Height,
  NullifyReason,
  Observation,
  VoteKind,
} from "../../protocol/consensus/types.ts";
import type { CopyProgress } from "../../protocol/ledger/links/directory.ts";
import type { MessageOutcome } from "../../protocol/ledger/payments/message-outcome.ts";
import type { WaitState } from "../../protocol/ledger/payments/pending/wait-state.ts";
import type { ShareUse } from "../../protocol/ledger/payments/shares/meter.ts";
import type { RangeProof } from "../../protocol/ledger/proofs/block-range-codec.ts";
import type { CertifiedComponents } from "../../protocol/ledger/proofs/chain-report-verification.ts";
import type { FinalityProof } from "../../protocol/ledger/proofs/finality-proof.ts";
import type { DirectoryProof } from "../../protocol/ledger/proofs/proven-directory.ts";
import type { Proof } from "../../protocol/ledger/proofs/settlement-proof-codec.ts";
import type { ReferenceResult } from "../../protocol/ledger/reference-run.ts";
import type { AmountName, FlagName, LimitName } from "../../protocol/ledger/state/accounts/settings.ts";
import type { ChainState } from "../../protocol/ledger/state/chain-state.ts";
import type { Sections } from "../../protocol/ledger/state/extension-sections.ts";
import type { Access } from "../../protocol/ledger/state/institutions/access.ts";
import type { Home } from "../../protocol/ledger/state/links/homes.ts";
import type { Standing } from "../../protocol/ledger/state/membership/leader-reputation.ts";
import type { Site } from "../../protocol/ledger/state/membership/site.ts";
import type { Arrival, PendingFilter, PendingTable } from "../../protocol/ledger/state/pending/table.ts";
import type { PaymentIds } from "../../protocol/ledger/state/remembered-ids/payment-ids.ts";
import type { Notification } from "../../protocol/ledger/trees/notifications.ts";
import type { SealedBlock, SealedRoot } from "../../protocol/seals/sealed-proof.ts";
import type { SigningConflict, Statement } from "../signing/signing-record.ts";
import type { ArchiveProgress, ArchiveReport } from "../storage/history/archive-progress.ts";
import type { DialError, PeerName } from "./io-interfaces.ts";

/** A settled block with the outcomes of its messages, in chain order. */
export interface SettledBlock {
  readonly height: Height;
  readonly view: number;
  readonly epoch: number;
  /** Block time, ms since the Unix epoch. */
  readonly time: number;
  readonly block: Digest;
  /** 32 bytes, equal on all honest validators. */
  readonly receiptsRoot: Uint8Array;
  readonly messages: readonly MessageOutcome[];
  /** Absent: none. */
  readonly resolutions?: readonly Resolution[];
  readonly notifications?: readonly Notification[];
}

export type GovernanceResult =
  /** `hash`: sha256 of the transaction's bytes. It waits for a block and is gossiped to the leaders. */
  | { readonly kind: "accepted"; readonly hash: Uint8Array }
  | { readonly kind: "refused"; readonly reason: string }
  /** Too many others wait for a block, and nothing was kept. Try again after the given time. */
  | { readonly kind: "overloaded"; readonly retryAfterMs: number };

export type MessageState =
  | { readonly kind: "unknown" }
  /** The message is held here and in no final block yet. */
  | { readonly kind: "pending" }
  /** The message is in a final block that is not settled yet. */
  | { readonly kind: "ordered"; readonly height: Height }
  /** `outcome` is undefined if only the message's remembered id is known, because its block is not kept here. */
  | {
      readonly kind: "settled";
      readonly height: Height;
      readonly outcome: MessageOutcome | undefined;
      /** Number of its payments that did not settle. */
      readonly rejected: number;
      /** Of its block, ms since the Unix epoch. Only `messages` is sure to give it, and only beside an outcome. */
      readonly time?: number | undefined;
    };

export type PaymentState =
  | { readonly kind: "unknown" }
  /** With `pending` it is held, queued or scheduled; without, it waits for a block. */
  | {
      readonly kind: "pending";
      readonly messageIdHash: Uint8Array;
      readonly record: Uint8Array;
      readonly pending?: PendingPayment;
    }
  | {
      readonly kind: "ordered";
      readonly height: Height;
      readonly messageIdHash: Uint8Array;
      readonly record: Uint8Array;
    }
  | {
      readonly kind: "settled";
      readonly height: Height;
      /** Receipt code: 0 for settled, otherwise the reason for the rejection (`ledger/state/receipt-codes.ts`). */
      readonly code: number;
      readonly messageIdHash: Uint8Array;
      /** The 80-byte record; empty, and `messageIdHash` zeros, if its block is not kept here. */
      readonly record: Uint8Array;
      /** Present if a resolution ended it. */
      readonly pending?: PendingPayment;
      readonly reasonCode?: string;
    };

export type PendingState =
  | { readonly kind: "unknown" }
  /** `payment` is absent once a block that is not settled yet has ended it. */
  | { readonly kind: "pending"; readonly payment?: PendingPayment; readonly waitState?: WaitState }
  | ({ readonly kind: "resolved"; readonly height: number } & Pick<Resolution, "code" | "reasonCode">);

/** What became of a payment with either of two ids. */
export interface IdUse {
  /** The block that paid it; 0 if none within the horizon did. */
  readonly height: number;
  /** Present while it is held, queued or scheduled. */
  readonly pendingId?: Uint8Array | undefined;
}

/** The blocks whose settled messages and payments a validator finds. Times are ms since the Unix epoch. */
export interface Horizon {
  /** Time of the newest block whose ids may be forgotten; 0 if none are. */
  readonly forgottenUntil: number;
  /** The newest executed block. */
  readonly height: number;
  readonly time: number;
}

export interface ReceivedQuery extends PaymentIds {
  /** Absent: any institution. */
  readonly sender?: number | undefined;
  /** Institutions whose payments are not wanted. */
  readonly withoutSenders?: ReadonlySet<number>;
  /** Does not look for what was rejected, or awaits its block. */
  readonly skipsUnpaid?: boolean;
}

export interface ReceivedPayment {
  /** Institution that sent the payment. */
  readonly sender: number;
  readonly state: PaymentState;
}

export type ProofResult =
  /** Canonical bytes, as the offline verifier reads them. */
  | { readonly kind: "proof"; readonly bytes: Uint8Array }
  /** The payment has not settled, or its block was pruned here; `reason` says which. */
  | { readonly kind: "none"; readonly reason: string };

export interface RangeQuery {
  readonly first: number;
  /** Epoch whose validator set the reader trusts. */
  readonly fromEpoch: number;
  /** Leaf of the directory that the reader has; empty if none. */
  readonly knownDirectory: Uint8Array;
  readonly withEarlierGeneses?: boolean;
  readonly withFinalBlocks?: boolean;
  /** Asks for proven balances instead of a range. */
  readonly balances?: boolean;
}

/** Canonical bytes (docs/reference/formats.md, Block range). */
export interface RangeResult extends DirectoryProof {
  readonly range: Uint8Array;
  readonly handovers: Uint8Array[];
  /** Only the archive has them. */
  readonly earlierGeneses?: Uint8Array[];
  /** Only validators have them. */
  readonly finalBlocks?: Uint8Array;
}

/** Canonical bytes (docs/reference/formats.md, Proven balances). */
export interface BalancesResult extends Pick<RangeResult, "handovers"> {
  readonly balances: Uint8Array;
}

export type PrivateResult =
  /** The personal data was erased on request, or has expired. */
  | { readonly kind: "erased"; readonly institution: number; readonly creditors: readonly number[] }
  | {
      readonly kind: "found";
      readonly content: Uint8Array;
      /** Name of its residency zone; "" or absent if none. */
      readonly zone?: string | undefined;
      /** The signed message itself, header and records. */
      readonly signed: Uint8Array;
      /** Institution that may read the payload: the one that sent the message, or one that it pays or may yet pay. */
      readonly institution: number;
      readonly creditors: readonly number[];
      /** Returns the result for a later entry of the same bundle, from memory; undefined for any other name. */
      readonly laterEntry?: (name: Uint8Array) => PrivateResult | undefined;
    }
  /** The message has not settled, is outside this member's zones, or was pruned; `reason` says which. */
  | { readonly kind: "none"; readonly reason: string };

export interface DirectoryInstitution extends Home {
  readonly index: number;
  readonly bic: string;
  /** ed25519, 32 bytes. */
  readonly key: Uint8Array;
  /** Who acts for it. Absent: nobody. */
  readonly access?: Access | undefined;
  /** Its access and controls (`encodePolicy`). */
  readonly policy?: string;
  readonly policyRevision?: number;
  readonly lei?: string;
  readonly secondReference?: string;
  /** The value before its last change, and that block's time, ms since the Unix epoch. */
  readonly formerReferences?: readonly { readonly name: string; readonly until: number }[];
  /** Present once it has paid in a netting cycle. */
  readonly hasNetted?: boolean;
  readonly suspended: boolean;
  /** Agents for which the institution sends and receives payments (`partySchema`). */
  readonly reachableParties: readonly string[];
  /** Absent if no delegate signs bundles for it. */
  readonly delegate?: DirectoryDelegate | undefined;
}

/** A party that signs bundles for an institution. */
export interface DirectoryDelegate {
  /** ed25519, 32 bytes. */
  readonly key: Uint8Array;
  /** Limit of a payment in minor units, by currency (ISO 4217 alphabetic). Other currencies are not allowed. */
  readonly limits: readonly { readonly currency: string; readonly payment: bigint }[];
  readonly decides?: boolean;
}

/** As in `accountSchema`; "" or absent if the account has none. */
interface AccountLabel {
  readonly name?: string;
  readonly iban?: string;
}

/** An account's settings that are money (`accountSettings`), in minor units. A limit that is not set is undefined. */
type MoneySettings = Readonly<Record<AmountName, bigint> & Record<LimitName, bigint | undefined>>;

export interface DirectoryAccount extends AccountLabel, Readonly<Partial<Record<FlagName, boolean>>> {
  readonly index: number;
  readonly institution: number;
  /** ISO 4217 alphabetic code. */
  readonly currency: string;
  /** Minor units. */
  readonly balance: bigint;
  readonly debitCap: bigint;
}

/** An account and the limits on what may still be paid from it. Amounts are in minor units. */
export interface AccountState extends AccountLabel, MoneySettings {
  readonly index: number;
  /** ISO 4217 alphabetic code. */
  readonly currency: string;
  /** May go down to −debitCap. */
  readonly balance: bigint;
  /** On a linked chain: the sum of all its sweeps, modulo 2^64. */
  readonly swept?: bigint;
  /** Sum paid, held or queued on the block's business day, whose date is yyyymmdd. */
  readonly paidToday: bigint;
  readonly businessDate: number;
  /** That day's close, and its cut-off for customer transfers if it has one, ms since the Unix epoch. */
  readonly closesAt: bigint;
  readonly customerCutOff?: bigint;
  readonly nextBusinessDate: number;
  readonly held: bigint;
  readonly queued: bigint;
  readonly queuedPayments: number;
  /** The reservations with which each business day begins, and what remains of them today. */
  readonly urgentReservation: bigint;
  readonly urgentRemaining: bigint;
  readonly instantReservation: bigint;
  readonly instantRemaining: bigint;
  readonly floor: bigint | undefined;
  readonly ceiling: bigint | undefined;
  /** See `DueToday`. */
  readonly dueScheduled: bigint;
  readonly dueUnderReview: bigint;
  readonly dueIncoming: bigint;
}

export interface PacketQuery {
  readonly name: string;
  /** The epoch whose set the receiver trusts, and how far it has copied the directory. */
  readonly fromEpoch: number;
  readonly copy: CopyProgress;
  /** The hash of an outbox that needs no packet, hexadecimal; "" for none. */
  readonly knownOutbox: string;
}

export interface PacketResult {
  /** The message to submit to the other chain; empty if the outbox is the known one. */
  readonly message: Uint8Array;
  readonly outbox: string;
  /** Height of the state, and time of the header that proves it, ms since the Unix epoch. */
  readonly height: number;
  readonly time: number;
}

/** An institution's accounts after the newest executed block. */
export interface AccountStates {
  readonly height: number;
  /** Time of that block, ms since the Unix epoch. */
  readonly time: number;
  readonly accounts: readonly AccountState[];
  /** Absent for an unknown institution. */
  readonly shareUse?: ShareUse | undefined;
}

export interface BankShare extends ShareUse {
  readonly bic: string;
}

/** Institutions and accounts of the executed state, and the current validator set. */
export interface Directory {
  readonly chainId: Digest;
  /** Position i holds the institution with index i. The same applies to accounts. */
  readonly institutions: readonly DirectoryInstitution[];
  /** Read from the ledger when first used, so use it before the next block. */
  readonly accounts: readonly DirectoryAccount[];
  /** BICs of the banks whose gateways must check each payment with a writer. */
  readonly banksWithWriter?: readonly string[];
  readonly links?: Sections["links"];
  /** True while a shard takes no payments, because it has not heard from its hub. */
  readonly awaitsHub?: boolean;
  readonly calendars?: ChainState["calendars"];
  readonly zones: readonly string[];
  /** Milliseconds of block time. */
  readonly expiryWindow: number;
  readonly duplicateWindow: number;
  readonly members: readonly {
    readonly seat: string;
    readonly power: number;
    readonly region: string;
    /** Residency zones whose payments this validator takes and keeps. */
    readonly zones: readonly string[];
  }[];
  /** `F`: the power the current set can lose. */
  readonly faultPower: number;
  readonly leaders?: LeaderSchedule;
  /** The chain that this one continues, and the newest block that both have. Absent if the chain began empty. */
  readonly restored?: { readonly chainId: Digest; readonly height: number } | undefined;
}

export interface PeerState {
  readonly seat: string;
  readonly region: string;
  readonly connected: boolean;
  /** Smoothed round trip; 0 while unknown. */
  readonly rttMs: number;
  readonly dialErrors?: readonly DialError[] | undefined;
}

export interface ArchiveStatus
  extends Pick<
    ArchiveProgress,
    "height" | "firstHeight" | "highest" | "time" | "problem" | "signers" | "wrappingKeys"
  > {
  /** True while blocks or this validator's audit trail of earlier epochs are not archived. */
  readonly pending: boolean;
}

export interface ValidatorStatus {
  readonly seat: string;
  readonly region: string;
  readonly epoch: number;
  readonly view: number;
  readonly finalizedHeight: number;
  readonly settledHeight: number;
  /** Lowest height whose payments this validator can still answer for and prove. */
  readonly historyFrom: number;
  /** What the archivers have reported; absent if none is configured. */
  readonly archive?: ArchiveStatus | undefined;
  /** The chain's duplicate window, ms. */
  readonly duplicateWindow: number;
  /** The capacity that the chain declares. */
  readonly paymentsPerDay: number;
  /** Whether the chain takes no payments until it hears from its hub or, as a restored hub, its shards. Absent without links. */
  readonly awaitsHub?: boolean;
  /** No executed block above this height has a governance transaction. */
  readonly governanceHeight: number;
  /** No later block has a payment, a rejection or a governance transaction. */
  readonly changedHeight: number;
  readonly executedHeight: number;
  /** State root after `executedHeight`. */
  readonly stateRoot: Digest;
  readonly role: "validator" | "learner" | "quarantined";
  readonly voting: boolean;
  /** Why it is not ready, a sentence; "" if it is (storage healthy, a quorum connected, not quarantined, caught up). */
  readonly notReady: string;
  /** How block time and the clock disagree; absent if they do not, or while the validator catches up. */
  readonly dateProblem?: DateProblem | undefined;
  readonly queuedPayments: number;
  /** Payments settled since genesis. */
  readonly settledPayments: number;
  readonly degradedRegions: readonly string[];
  /** Leader reputation of the seats that are demoted or lack the full score. */
  readonly standings: readonly Standing[];
  /** True while its chain of seals does not reach the current validator set, but still can. */
  readonly awaitsSeal: boolean;
  readonly releaseChecks: ReleaseChecks;
  /** Each residency zone that has members, with the reason why it cannot sign; "" if it can. */
  readonly zones: readonly { readonly name: string; readonly outage: string }[];
  readonly peers: readonly PeerState[];
  /** Seat that leads the current view. */
  readonly leader: string;
  readonly timeouts: number;
  /** Time of the newest final block. */
  readonly blockTime: number;
  /** Time since then in which the chain has rested, ms. */
  readonly restedMs: number;
  /** How late a block was in a stall that lasts or has just ended, ms; 0 without one (`stall-detector.ts`). */
  readonly stallMs: number;
  readonly block: Digest;
  readonly blockPayments: number;
  readonly blockView: number;
  /** Seats whose votes were seen here in the last views (`liveness-tracker.ts`). */
  readonly liveMembers: readonly string[];
}

/** Outcome of a governance transaction, as far as this validator can prove it. */
export interface GovernanceOutcome {
  /** sha256 of the transaction's bytes. */
  readonly hash: Uint8Array;
  readonly granted: boolean;
  /** Why it was refused; "" if it was granted, or if only the outcome is still kept here. */
  readonly reason: string;
  /** Canonical bytes (`proofs/chain-report-verification.ts`) that lead to the root named by the report's header. */
  readonly receipt: Uint8Array;
}

/** A block whose computed and certified roots differ. */
export interface RootMismatch {
  readonly height: Height;
  /** The root named by a final header. */
  readonly expected: Digest;
  readonly computed: Digest;
}

/** How far own execution has been compared since this process began. A root covers everything before it. */
export interface ShadowState {
  /** Newest height compared; undefined before the first. */
  readonly compared: { readonly height: Height; readonly root: Digest } | undefined;
  /** Number of blocks executed here up to the compared height. */
  readonly blocks: number;
  /** Number of payments in them. */
  readonly payments: number;
  readonly mismatch: RootMismatch | undefined;
}

/** How far a new validator has executed blocks from before its first state again (`shadow/history-replay.ts`). */
export interface HistoryReplay {
  readonly isDone: boolean;
  /** Number of blocks whose result a final header has confirmed. */
  readonly blocks: number;
  /** Number of payments in them. */
  readonly payments: number;
  readonly mismatch: RootMismatch | undefined;
  /** The error with which the ledger failed on a block; "" if it did not. */
  readonly failure: string;
  /** Why it ended before it had replayed all that there is; "" if it did not. */
  readonly problem: string;
}

export interface ReleaseChecks {
  readonly replay: HistoryReplay;
  /** Undefined until the chain has had a learner in the life of this process. */
  readonly reference: ReferenceResult | undefined;
}

/** Result of one fork. */
export interface RehearsalResult {
  readonly version: number;
  /** Height of the fork's last block; it began `rehearsedBlocks` before. */
  readonly height: number;
  /** Undefined if the fork's execution failed. */
  readonly root: Digest | undefined;
  /** Why the fork failed; "" if it did not. */
  readonly failure: string;
}

/**
 * Everything that this validator can prove of the chain, each part in the bytes that the proof's verifier reads
 * (docs/reference/formats.md, Chain report).
 */
export interface ChainReport {
  /** The newest header that a finalization of its own block made final; undefined if there was none since the start. */
  readonly final: { readonly header: Header; readonly finalization: Certificate } | undefined;
  /** Handovers from the reader's validator set to that of the header's epoch, which is included. */
  readonly handovers: readonly Uint8Array[];
  /** Components under the header's root; undefined until this validator has executed them. */
  readonly components: CertifiedComponents | undefined;
  readonly outcomes: readonly GovernanceOutcome[];
  /** If there is a mismatch, `final` is the header that shows it. */
  readonly shadow: ShadowState;
  /** Results of rules that are not in force yet; empty if none are tried here. */
  readonly rehearsed: readonly RehearsalResult[];
}

/**
 * A part of a checkpoint being copied from the volume, in this order: the head, the final blocks above the checkpoint
 * each with its batches, the state, the remembered ids.
 */
export type BackupPart =
  | {
      readonly kind: "head";
      readonly height: Height;
      readonly root: Digest;
      /** Canonical JSON whose hash is the chain's id. */
      readonly genesis: Uint8Array;
      /** The final block that names the checkpoint's height and root. */
      readonly proof: { readonly block: Block; readonly finalization: Certificate };
      /** The newest seal, encoded; empty if there is none. */
      readonly seal: Uint8Array;
      /** Handovers from genesis to the validator set of the proof's epoch. */
      readonly handovers: readonly Uint8Array[];
      /** Makes the last of the blocks final, which names the root at `replayTo`. */
      readonly finalization: Certificate;
      /** Blocks up to this height come with their batches. */
      readonly replayTo: Height;
    }
  | { readonly kind: "block"; readonly block: Block }
  | { readonly kind: "batch" | "state" | "ids"; readonly content: Uint8Array };

export type BackupResult =
  | { readonly kind: "parts"; readonly parts: AsyncIterable<BackupPart> }
  /** The checkpoint is not stored here, or cannot be proven yet; `reason` says which. */
  | { readonly kind: "none"; readonly reason: string };

export interface BackupOptions {
  /** Height of the checkpoint; undefined for the newest proven one. */
  readonly height: Height | undefined;
  /** Number of blocks above the checkpoint to be executed again. One is enough if the chain is idle. */
  readonly replay: number;
}

/** The requested block is no longer kept here. */
export class BlockPrunedError extends RangeError {
  /** Lowest height that is kept. */
  readonly keptFrom: number;
  constructor(keptFrom: number) {
    super(`blocks below ${keptFrom} are not kept here`);
    this.keptFrom = keptFrom;
  }
}

/** The queue is full and nothing was kept. Try again after the given time. */
export interface Overloaded {
  readonly kind: "overloaded";
  readonly retryAfterMs: number;
}

/** Result of a submission. All four are ordinary answers; a rejected promise is a bug. */
export type SubmitResult =
  /** Members with `F + 1` power have each said that they hold the batch durably, or a final block has it. */
  | {
      readonly kind: "accepted";
      readonly messageHash: Uint8Array;
      /** Height of the block that has already executed it; absent if none has. */
      readonly height?: Height;
    }
  /** Only after `AM04` can the same message be accepted later. Carries an ISO external status reason code and a sentence. */
  | { readonly kind: "refused"; readonly code: string; readonly reason: string }
  | Overloaded
  /** This validator cannot accept now (learner, quarantined, disk, too few members reached, the zone cannot sign). */
  | { readonly kind: "not-ready"; readonly reason: string };

/** A running validator as its RPC services see it. */
export interface ValidatorServices {
  /**
   * Takes a signed payment message (`docs/reference/formats.md`). The callee keeps the arrays. `traceparents` (a list as
   * in `SubmitRequest`) comes back in `batch-sealed`, for spans.
   */
  submit(message: Uint8Array, privatePayload: Uint8Array | undefined, traceparents: string): Promise<SubmitResult>;
  /**
   * Returns the response of `submit` if there is no capacity for an institution's message of this size; else undefined.
   */
  shed(header: { readonly institution: number; readonly count: number }): Overloaded | undefined;
  /** Returns how long after its last submission a client's next one is just in time for a paced block, ms. */
  gatherMs(): number;
  /** Keeps an idle chain from resting for some seconds. */
  requestBlocks(): void;
  /**
   * Streams settled blocks from a height on (0: from the next one), each once, ascending, without end. Blocks without
   * messages are included for their time: a message that expires before a block's time and has not settled never will.
   * Ends when `signal` aborts. A slow reader costs only its cursor, since blocks are reread from the store. Throws
   * `BlockPrunedError` if `fromHeight` is below the lowest retained height. With `institution`, others' resolutions may
   * be left out.
   */
  settlements(fromHeight: number, signal: AbortSignal, institution?: number): AsyncIterable<SettledBlock>;
  message(institution: number, messageIdHash: Uint8Array): Promise<MessageState>;
  /** Like `message` for each id. It reads each block once, and gives its time. */
  messages(
    institution: number,
    messageIdHashes: readonly Uint8Array[],
    signal?: AbortSignal,
  ): Promise<readonly MessageState[]>;
  /** Finds a payment that settled within the horizon, or else one that waits or was rejected recently. */
  payment(institution: number, ids: PaymentIds): Promise<PaymentState>;
  /** Finds the record that has used up a follow-up's number within the horizon, or holds it while it is pending. */
  followUp(institution: number, reference: Uint8Array): Promise<PaymentState>;
  /** Like `payment`, for its receiver. Undefined if there is none, or once `signal` aborts. */
  received(institution: number, query: ReceivedQuery, signal: AbortSignal): Promise<ReceivedPayment | undefined>;
  paidAt(institution: number, payments: readonly PaymentIds[]): Promise<readonly IdUse[]>;
  findPending(ids: readonly Uint8Array[]): Promise<readonly PendingState[]>;
  /** Returns pending payments from settled blocks, as `PendingTable.list` does. */
  listPending(
    institution: number,
    page: { readonly from: Arrival; readonly count: number; readonly filter: PendingFilter },
  ): readonly PendingPayment[];
  /** Returns the number of payments that `listPending` has in all, once the executed blocks have settled. */
  countPending(institution: number, filter: PendingFilter): number;
  /** Returns a part of an account's queue, from position `start` on, and its length. Another bank's account has none. */
  listQueue(
    institution: number,
    page: { readonly account: number; readonly start: number; readonly count: number },
  ): { readonly payments: readonly PendingPayment[]; readonly total: number };
  /** Takes a payment that one of these lists has just returned. */
  waitStateOf(payment: PendingPayment): WaitState;
  /** Returns for each payment whether a held message that may still execute has either id. Partial once `signal` aborts. */
  pending(institution: number, payments: readonly PaymentIds[], signal: AbortSignal): Promise<readonly boolean[]>;
  horizon(): Horizon;
  /** `fromEpoch`: the epoch whose validator set the reader trusts; genesis by default. */
  proof(institution: number, uetr: Uint8Array, fromEpoch?: number): Promise<ProofResult>;
  /** Returns a saved proof with a path to a recent root, also when the payment's block is no longer kept. */
  refreshProof(saved: Proof, fromEpoch: number): Promise<ProofResult>;
  /** The same for a whole block; undefined if there is no such path here. */
  refreshBlockProof(
    saved: Pick<Proof, "height" | "history">,
    fromEpoch: number,
  ): Promise<(RangeProof & Pick<Proof, "handovers">) | undefined>;
  /** Absent if this process has no seal key. */
  readonly seals?: SealServices | undefined;
  /** `height`: height of the block that has the message. Without it only recent blocks are searched. */
  privatePayload(messageHash: Uint8Array, height?: Height): Promise<PrivateResult>;
  /** Undefined if the first block cannot be proven yet. Rejects with `BlockPrunedError` if a block is not kept. */
  blockRange(query: RangeQuery): Promise<RangeResult | BalancesResult | undefined>;
  /** Yields the whole private payloads that are kept here, by messageHash. */
  privatePayloads(
    wanted: readonly { readonly height: number; readonly message: Uint8Array }[],
  ): AsyncIterable<{ readonly message: Uint8Array; readonly content: Uint8Array; readonly zone?: string | undefined }>;
  reportArchive(report: ArchiveReport): Promise<void>;
  /** Returns the directory after the newest block. Cheap enough for every request: rebuilt only after a block. */
  directory(): Directory;
  /** Returns the same array until the sites change. */
  sites(): readonly Site[] | undefined;
  accounts(institution: number): AccountStates;
  /** Returns every institution's share and use after the newest executed block. */
  shares(): readonly BankShare[];
  /** Returns the extensions' state after the newest settled block (time in ms); undefined if memory does not reach it. */
  settledSections(): { chainId: string; sections: Sections; height: number; time: number } | undefined;
  /** Returns a link's newest packet; undefined if no settled header proves its outbox yet. */
  packet(query: PacketQuery): PacketResult | undefined;
  /** Returns counters without I/O. */
  status(): ValidatorStatus;
  /**
   * Calls `changed` after a view ended, a block became final or settled, a peer came or went, or readiness changed. The
   * function that it returns unsubscribes.
   */
  watchStatus(changed: () => void): () => void;
  /** Lets block time cross a gap up to this date, ms since the Unix epoch. Returns why it is refused, or "". */
  confirmDate(date: number): string;
  submitGovernance(transaction: Uint8Array): Promise<GovernanceResult>;
  /**
   * Returns the report for a reader who trusts the validator set of epoch `from`. `transactions`: hashes of
   * transactions whose outcome is wanted.
   */
  chainReport(from: number, transactions: readonly Uint8Array[]): Promise<ChainReport>;
  /**
   * Returns the proof that the block at a height (0: the newest) is final; undefined if the block is not kept here, or
   * if there is none yet. `trustedEpoch`: that of the reader's validator set; by default 0.
   */
  finality(height: number, trustedEpoch?: number): Promise<FinalityProof | undefined>;
  /** Copies a checkpoint for storage elsewhere. What `parts` needs stays on the volume until the reader ends it. */
  backup(options: BackupOptions, signal: AbortSignal): Promise<BackupResult>;
}

/** Stages of work whose CPU time is measured. */
export type Stage =
  | "ingress-check"
  | "batch-store"
  | "dissemination"
  | "batch-verify"
  | "execute"
  | "root"
  | "bls-sign"
  | "bls-verify"
  | "persist"
  | "step";

/** Every event that a validator reports, synchronously and in order, where it happens. The union is closed. */
export type DriverEvent =
  /** An observation of the core. */
  | { readonly kind: "consensus"; readonly event: Observation }
  | {
      readonly kind: "vote-cast";
      readonly vote: VoteKind;
      readonly view: number;
      readonly reason: NullifyReason | undefined;
    }
  /** A vote from a peer whose connection was authenticated. The vote's own signature has not been checked yet. */
  | {
      readonly kind: "vote-received";
      readonly from: PeerName;
      /** The member's seat; undefined if the peer has none, or the vote is of another epoch or another signer. */
      readonly seat: string | undefined;
      readonly vote: VoteKind;
      readonly epoch: number;
      readonly view: number;
      /** The block that the vote is for. Two votes of one kind for different blocks of a view are a double vote. */
      readonly block: Digest;
    }
  /** Microseconds spent in a stage, possibly over several calls. For `persist` this is waiting, not CPU time. */
  | { readonly kind: "stage"; readonly stage: Stage; readonly microseconds: number }
  /** An own batch was sealed. `traceparents` are the lists of its traced messages. */
  | {
      readonly kind: "batch-sealed";
      readonly digest: Digest;
      readonly messages: number;
      readonly payments: number;
      readonly bytes: number;
      readonly traceparents: readonly string[];
    }
  /** Members with `F + 1` power reported an own batch durable, so its messages are accepted. */
  | { readonly kind: "batch-available"; readonly digest: Digest; readonly milliseconds: number }
  /** A batch became durable here. */
  | {
      readonly kind: "batch-stored";
      readonly bytes: number;
      readonly payments: number;
      readonly source: "own" | "pushed" | "fetched";
    }
  /** Submissions that wait for a block, after each change. */
  | { readonly kind: "queue"; readonly payments: number; readonly bytes: number }
  | {
      readonly kind: "block-final";
      readonly height: number;
      readonly view: number;
      readonly block: Digest;
      readonly batches: readonly Digest[];
      readonly payments: number;
    }
  | { readonly kind: "block-executed"; readonly height: number; readonly settled: number; readonly rejected: number }
  /** Follows each executed block, with the state after it. */
  | {
      readonly kind: "pending-payments";
      readonly counts: PendingTable["counts"];
      readonly resolutions: readonly Resolution[];
    }
  /** `missing`: messages with waiting payments whose private payload this validator should have, and has not. */
  | { readonly kind: "retained-payloads"; readonly bytes: number; readonly missing: number }
  | { readonly kind: "block-settled"; readonly height: number }
  /** A message accepted here settled, `milliseconds` after its acceptance. */
  | { readonly kind: "message-settled"; readonly payments: number; readonly milliseconds: number }
  | { readonly kind: "peer"; readonly seat: string; readonly connected: boolean }
  | { readonly kind: "round-trip"; readonly seat: string; readonly milliseconds: number }
  | { readonly kind: "peer-penalized"; readonly peer: string; readonly reason: string }
  | {
      readonly kind: "equivocation";
      readonly offender: string;
      readonly evidence: "conflicting-votes" | "conflicting-proposals";
    }
  /** The core asked for a signature that contradicts an earlier one or a final block. It was refused. */
  | { readonly kind: "signing-refused"; readonly asked: Statement; readonly against: SigningConflict }
  | { readonly kind: "quarantined"; readonly height: number; readonly own: Digest; readonly certified: Digest }
  /** `fault` names kind and file while the disk is unhealthy, e.g. `no-space: votes.log`. */
  | { readonly kind: "disk"; readonly healthy: boolean; readonly fault: string }
  | { readonly kind: "clock-step"; readonly milliseconds: number }
  | { readonly kind: "voting"; readonly allowed: boolean; readonly reason: string }
  /** The chain has rules from this height on that this release lacks. Height 0 and version 0: it no longer has. */
  | { readonly kind: "unsupported-protocol"; readonly version: number; readonly height: number }
  | { readonly kind: "region-mode"; readonly region: string; readonly degraded: boolean; readonly height: number }
  /** `powers`: the members' power by seat. `others`: ids of all members but this one. */
  | {
      readonly kind: "epoch";
      readonly epoch: number;
      readonly powers: readonly number[];
      readonly others: readonly string[];
    }
  | { readonly kind: "catch-up"; readonly from: number; readonly to: number; readonly source: "blocks" | "checkpoint" }
  | ({ readonly kind: "history-replayed" } & HistoryReplay)
  | { readonly kind: "history-not-kept"; readonly height: number; readonly error: string }
  /** The newest validator set known at the start, that of `epoch`, is older than the trusting period. */
  | { readonly kind: "trust-expired"; readonly epoch: number }
  | { readonly kind: "checkpoint-refused"; readonly peer: string; readonly reason: string }
  /** The remembered ids of the blocks (from, to] are still to be fetched for a peer's checkpoint. */
  | { readonly kind: "checkpoint-ids"; readonly from: number; readonly to: number }
  | { readonly kind: "checkpoint"; readonly height: number }
  /** The CPU time of a small block, and the pace that follows from it and earlier ones. Both in ms. */
  | { readonly kind: "block-cost"; readonly milliseconds: number; readonly pace: number }
  /**
   * Payments of settled blocks from height `from` on can be answered for and proven here. `bytes`: size of the blocks
   * that moved from the log to the history.
   */
  | { readonly kind: "history"; readonly from: number; readonly bytes: number };

/** Receives every event. Must not throw and must not call back into the driver. */
export type Observer = (event: DriverEvent) => void;

/** `fromEpoch`: the epoch of the validator set that the reader trusts. */
export interface SealServices {
  /** Returns the newest seal with the directory under its root; undefined if there is none since the start. */
  newest(fromEpoch: number): (SealedRoot & { readonly directory: Record<"leaf" | "bytes", Uint8Array> }) | undefined;
  /** Links a block to the newest seal, given its current path; undefined if no seal covers it yet. */
  cover(proof: Pick<Proof, "height" | "history">, fromEpoch: number): Promise<SealedBlock | undefined>;
  /** `age`: block time since the newest seal, ms. `gaps`: breaks in the chain of seals within the trusting period. */
  status(): { readonly age: number; readonly gaps: number };
}
