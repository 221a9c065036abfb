/** What the steps of the pipeline hand to each other, and what they need of the gateway. */

import type { SpanContext } from "@opentelemetry/api";
import type { Validator } from "../../client/validator-pool.ts";
import type { KeyedMutex } from "../../lib/async/keyed-mutex.ts";
import type { BankSettings } from "../../protocol/bank-settings.ts";
import { bytesEqual } from "../../protocol/codec/binary-reader-writer.ts";
import type { Decision } from "../../protocol/codec/decision-record.ts";
import { type Chains, type Followed, isUnavailable, MOVING, type Unavailable, unavailable } from "../chain/chains.ts";
import type { InstitutionKey, Keys } from "../chain/institution-keys.ts";
import { type Directory, isAway, recipientOf } from "../chain/participant-directory.ts";
import type { RecentBlocks, Resolved } from "../chain/recent-blocks.ts";
import type { Archive } from "../chain/validator-client.ts";
import type { CreditTransfer } from "../iso20022/message-type.ts";
import type { IdProfile, PaymentIds } from "../iso20022/payment-ids.ts";
import type { ParseResult } from "../iso20022/reader/message-from-xml-events.ts";
import type { VerifySignature } from "../iso20022/signature/forms.ts";
import type { StatusReport } from "../iso20022/writers/pacs002-status.ts";
import type { IdempotencyScope } from "../outcomes/idempotency.ts";
import type { Metrics } from "../runtime/metrics.ts";
import type { Task } from "../runtime/tasks.ts";
import type { ScreeningService } from "../screening/service.ts";
import type { LinkedScopes, SearchableBooks, SearchScope } from "../search/known-payment.ts";
import type { DeepScanner } from "../search/scan-types.ts";
import type { FilePayment, FileRecord, FileState, ScreeningResult } from "../store/file-record.ts";
import type { Store } from "../store/idempotency-store.ts";
import type { FileSpan } from "../tracing/files.ts";
import type { Tracing } from "../tracing/tracing.ts";
import type { Bundles } from "./payment-bundler.ts";
import type { CheckedFile } from "./refuse-payments.ts";
import type { Resubmitter } from "./resubmission.ts";
import type { FileResult } from "./submission-results.ts";

/** A file as received. */
export interface ReceivedFile {
  readonly parsed: ParseResult;
  /** SHA-256 of the file's bytes, hexadecimal. */
  readonly digest: string;
  /** All payments or none, which is possible only for a file that fits one message. */
  readonly atomic: boolean;
  /** Asks for the result that the file would have now. Nothing is signed, sent or stored. */
  readonly isDryRun: boolean;
  /** From the bank's `traceparent`. */
  readonly traceContext?: SpanContext | undefined;
}

/** An institution that this gateway signs for. */
export interface ClientInstitution extends IdProfile, Omit<BankSettings, "signedHeaders"> {
  readonly keys: Keys;
  readonly screening?: ScreeningService | undefined;
  /** Present if the institution has registered certificates for signed headers. */
  readonly verifySignature?: VerifySignature | undefined;
  readonly zone: string | undefined;
}

/** What a submission needs of the chains besides its own. */
interface LinkedChain extends Followed {
  readonly submission: SubmissionOptions;
}

export interface SubmissionOptions {
  readonly chains: Pick<
    Chains<LinkedChain>,
    "all" | "named" | "homeOf" | "formerHomesOf" | "recentHomeOf" | "mayHavePaid"
  >;
  readonly refreshDirectory: () => void;
  readonly validators: readonly Validator[];
  readonly directory: () => Directory | undefined;
  readonly archives: readonly Archive[];
  readonly recent: RecentBlocks;
  readonly store: Store;
  readonly metrics: Metrics;
  readonly tracing?: Tracing | undefined;
  readonly bundles: Bundles;
  readonly netting: NettingAccess;
  readonly resubmitter: Resubmitter;
  /** Submits an institution's large messages one at a time, so that others can pay while validators check one. */
  readonly withLargeMessageLock: KeyedMutex;
  /** Gives the follow-ups of one payment their turns, so that they do not race for its next number. */
  readonly withFollowUpLock: KeyedMutex;
  readonly scanDeeply: DeepScanner;
  /** Resolves with how a pending payment has ended, by this decision or otherwise; see `Decider`. */
  readonly decide: (sender: Sender, decision: Decision, messageIdHash: Uint8Array) => Promise<Resolved | undefined>;
  readonly messageLifetimeMs: number;
  readonly submitTimeoutMs: number;
  readonly now: () => number;
}

/** An institution that the chain knows, and for which this gateway submits messages. */
export interface Sender {
  readonly options: SubmissionOptions;
  readonly client: ClientInstitution;
  readonly directory: Directory;
  readonly institution: number;
}

/** One attempt of such an institution to submit a payment order. */
export interface SubmissionAttempt extends Sender {
  readonly kind: "attempt";
  readonly messageId: string;
  readonly transfer: CreditTransfer;
  readonly file: ReceivedFile;
  /** The latest settlement date, yyyymmdd; undefined if none is readable. */
  readonly lastDate: number | undefined;
  /** Spreads first submissions over the validators. */
  readonly turn: number;
  /** Present if the file asks to be netted. */
  readonly nettingRoute: Route | undefined;
  /** Present if this attempt is traced. */
  readonly span?: FileSpan | undefined;
  /** By position in the file, once it has been screened. */
  screened?: readonly (ScreeningResult | undefined)[];
}

/** A file with payments that may be signed. */
export interface PreparedFile {
  readonly kind: "prepared";
  readonly checked: CheckedFile;
  /** ms since the Unix epoch. */
  readonly expiry: number;
  /** Present once the bank's netting books have reserved the file's message id and payment ids. */
  readonly fencingToken?: number;
  /** Record of an earlier attempt that got no answer. */
  readonly record: FileState | undefined;
}

type Stage<Kind> = { readonly kind: Kind };

/**
 * A way into settlement: under the bank's own signature, in its delegate's bundle, or by netting. A step that returns a
 * `FileResult` ends the attempt with it. Steps throw a `StorageError` while their store cannot be used.
 */
export interface Route<Signed extends Stage<"signed"> = Stage<"signed">, Recorded = Stage<"recorded">> {
  /** Answers a file by what only this route knows of earlier attempts, or one that the route cannot take. */
  admit?(attempt: SubmissionAttempt): Task<FileResult | undefined>;
  /** Gives the payments the form that a signature covers. One that many files share is made for all of them later. */
  sign(attempt: SubmissionAttempt, prepared: PreparedFile): Task<Signed | FileResult>;
  /** Makes the file durable, so that a crash from here on leaves no payment without an answer. */
  record(attempt: SubmissionAttempt, signed: Signed): Task<Recorded | FileResult>;
  /** Returns undefined once every payment is accepted or has an outcome. */
  submit(attempt: SubmissionAttempt, recorded: Recorded): Task<FileResult | undefined>;
  report(attempt: SubmissionAttempt, recorded: Recorded): Task<FileResult>;
}

/** What submission needs of netting. The ledger knows neither the ids nor the outcomes of netted payments. */
export interface NettingAccess {
  routeOf(transfer: CreditTransfer): Route | undefined;
  /** Undefined for a bank that has no such payments. */
  booksOf(institution: number): NettingBooks | undefined;
}

/** A message that is signed outside its file's submission. `expiry`: ms since the Unix epoch. */
export interface FencedMessage extends Pick<FileRecord, "messageId" | "version" | "expiry"> {
  /** Those that it may pay; none for a refusal. */
  readonly payments: readonly PaymentIds[];
}

/** One bank's. While they cannot answer, claims reject with a `StorageError`, and lookups resolve with undefined. */
export interface NettingBooks extends SearchableBooks {
  /** Reserves a file's message id and payment ids until it expires. Returns it with the payments refused that the books have. */
  claimIds(attempt: SubmissionAttempt, prepared: PreparedFile): Promise<PreparedFile | FileResult>;
  /** The same for one message. Returns its fencing token: 0 if it needs none, undefined if the books have one of its ids. */
  claimToken(message: FencedMessage): Promise<number | undefined>;
  findFile(messageId: string): Promise<NettedOutcomes | undefined>;
  /** Finds one payment by its UETR, or else its second reference. */
  findPayment(ids: PaymentIds): Promise<NettedOutcomes | undefined>;
}

/** Some or all payments of a file. A received payment has no file. */
export interface NettedOutcomes {
  readonly file?: { readonly total: number; readonly received: number } | undefined;
  readonly payments: readonly {
    readonly state: "refused" | "open" | "settled" | "void" | "received";
    readonly references: FilePayment;
  }[];
  /** Returns the report, whose rejections are not reviewed yet, with the heights at which the payments settled. */
  report(): Generator<void, { record: FileRecord; report: StatusReport; heights: readonly number[] }>;
}

/** Returns the client as the chain knows it, or the result that asks for a retry. */
export function senderOf(options: SubmissionOptions, client: ClientInstitution): Sender | FileResult {
  const directory = options.directory();
  const institution = directory?.institution(client.bic);
  if (directory === undefined) return unavailable("the chain's directory is not known yet");
  if (institution === undefined) return unavailable("the institution is not in the chain's directory yet");
  if (directory.awaitsHub) return unavailable("the institution's shard was restored, and waits for its hub");
  if (!isAway(directory, institution)) return { options, client, directory, institution };
  options.refreshDirectory();
  return MOVING;
}

/** See `Chains.recentHomeOf`. The time is the newest block's, once there is one. */
export const oldHomeOf = ({ chains, recent, now }: SubmissionOptions, institution: number) =>
  chains.recentHomeOf(institution, recent.time || now());

export const hasMoved = (directory: Directory | undefined, institution: number): boolean =>
  Boolean(directory?.institutions.get(institution)?.moves);

/** Returns where else a moved bank's payments may have settled; see `IdempotencyScope.otherHomes`. */
export function otherHomesOf(options: SubmissionOptions, institution: number): IdempotencyScope["otherHomes"] {
  if (!hasMoved(options.directory(), institution)) return undefined;
  const home = options.chains.homeOf(institution);
  const recent = oldHomeOf(options, institution);
  const homes = [isUnavailable(home) ? home : { chain: home, height: 0 }, ...(recent ? [recent] : [])];
  return homes.flatMap((one) => {
    if (isUnavailable(one)) return [undefined];
    if (one.chain.submission === options) return [];
    const { validators, archives, directory, store, submitTimeoutMs: timeoutMs } = one.chain.submission;
    const known = { appliedHeight: Math.max(one.height, store.appliedHeight) };
    return [{ validators, archives, directory: directory()!, institution, timeoutMs, store: known, books: undefined }];
  });
}

export function lookupScopeOf({ options, directory, institution }: Sender): IdempotencyScope {
  const { validators, archives, store, netting, submitTimeoutMs: timeoutMs } = options;
  const books = netting.booksOf(institution);
  const otherHomes = otherHomesOf(options, institution);
  return { validators, archives, directory, institution, timeoutMs, store, books, otherHomes };
}

export function searchScopeOf(sender: Sender): SearchScope {
  const { options, client, directory, institution } = sender;
  const books = options.netting.booksOf(institution);
  const to = recipientOf(client, directory);
  return { ...lookupScopeOf(sender), books, recent: options.recent, to, terms: client, linked: linkedScopesOf(sender) };
}

export function linkedScopesOf({
  options: { chains },
  client,
  directory,
  institution,
}: Sender): LinkedScopes | undefined {
  if (!directory.isLinked) return undefined;
  /** Below `height`, a former home may lack some of a bank's payments. */
  function view(chain: LinkedChain | Unavailable, height = 0): SearchScope | undefined {
    if (isUnavailable(chain) || chain.submission.store.appliedHeight < height) return undefined;
    return searchScopeOf({ options: chain.submission, client, directory: chain.directory()!, institution });
  }
  return {
    named: (name) => view(chains.named(name)),
    all: () => [chains.all()].flat().map((chain) => view(chain)),
    mayHavePaid: (bank) => chains.mayHavePaid(directory.name, bank),
    homesOf: (bank) => [
      view(chains.homeOf(bank)),
      ...chains.formerHomesOf(bank).map((one) => (isUnavailable(one) ? undefined : view(one.chain, one.height))),
    ],
  };
}

/** See `NettingBooks.claimToken`. */
export const claimToken = async ({ options, institution }: Sender, message: FencedMessage) =>
  options.netting.booksOf(institution)?.claimToken(message) ?? 0;

/** Returns the keys, the one registered on chain first: the key file may name the next key already, or an old one. */
export function signingKeysOf({ client, directory, institution }: Omit<Sender, "options">): readonly InstitutionKey[] {
  const known = directory.institutions.get(institution)?.key;
  const isKnown = ({ signer }: InstitutionKey) => known !== undefined && bytesEqual(signer.publicKey, known);
  const keys = client.keys.all();
  return keys.length < 2 ? keys : [...keys.filter(isKnown), ...keys.filter((key) => !isKnown(key))];
}

/** Resolves with the first truthy answer, asking after each block; with the last one after a submission's timeout. */
export async function awaitBlocks<Found>(
  { recent, submitTimeoutMs }: SubmissionOptions,
  find: () => Found,
): Promise<Found> {
  const signal = AbortSignal.timeout(submitTimeoutMs);
  for (;;) {
    const found = find();
    if (found || signal.aborted) return found;
    await recent.waitFor(recent.height + 1, signal);
  }
}
