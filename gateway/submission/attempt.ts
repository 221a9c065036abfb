/** What the steps of the pipeline hand to each other, and what they need of the gateway. */

import type { SpanContext } from "@opentelemetry/api";
import type { Validator } from "../../client/validator-pool.ts";
import type { KeyedMutex } from "../../lib/async/keyed-mutex.ts";
import type { BankSettings } from "../../protocol/bank-settings.ts";
import { bytesEqual } from "../../protocol/codec/binary-reader-writer.ts";
import type { Decision } from "../../protocol/codec/decision-record.ts";
import { MOVING, type Unavailable, unavailable } from "../chain/chains.ts";
import type { InstitutionKey, Keys } from "../chain/institution-keys.ts";
import type { LookupScope } from "../chain/message-lookup.ts";
import { type Directory, isAway } from "../chain/participant-directory.ts";
import type { Permit } from "../chain/permit.ts";
import type { Resolved } from "../chain/recent-blocks.ts";
import type { DocumentIdentity, Earlier } from "../history/copies.ts";
import { BankHistory } from "../history/history.ts";
import type { Books, HistoryChain } from "../history/views.ts";
import type { ValidationResult } from "../iso20022/file-validation.ts";
import { asksForFunding } from "../iso20022/funding-request.ts";
import type { CreditTransfer } from "../iso20022/message-type.ts";
import type { IdProfile } from "../iso20022/payment-ids.ts";
import type { ParseResult } from "../iso20022/reader/message-from-xml-events.ts";
import type { Finding } from "../iso20022/reason-codes.ts";
import type { ScreeningResult } from "../iso20022/screening-result.ts";
import type { VerifySignature } from "../iso20022/signature/forms.ts";
import type { ReserveCapacity } from "../runtime/http-responses.ts";
import type { Metrics } from "../runtime/metrics.ts";
import type { ScreeningService } from "../screening/service.ts";
import type { KnownPayment } from "../search/known-payment.ts";
import type { DeepScanner } from "../search/scan-types.ts";
import type { FileSpan } from "../tracing/files.ts";
import type { Tracing } from "../tracing/tracing.ts";
import type { Courier } from "./courier.ts";
import type { FundsWait, FundsWatch } from "./funds-watch.ts";
import type { Bundles } from "./payment-bundler.ts";
import type { CheckedFile } from "./refuse-payments.ts";
import type { FileResult } from "./submission-results.ts";
import { declineUsedId } from "./submission-results.ts";

/** A file as received. */
export interface ReceivedFile {
  readonly parsed: ParseResult;
  /** SHA-256 of the file's bytes, hexadecimal. */
  readonly digest: string;
  /** All payments or none, which is possible only for a file that fits one message. */
  readonly atomic: boolean;
  /** Asks for the result that the file would have now. Nothing is signed or sent. */
  readonly isDryRun: boolean;
  /** Present if a person has entered it. `by`: their name in the bank's access. */
  readonly entry?:
    | { readonly by: string; readonly since?: number | undefined; readonly needsApproval: boolean }
    | undefined;
  /** The payment that a notice of the gateway's own making is about. */
  readonly original?: KnownPayment | undefined;
  /** Asks the ledger to refuse whatever of the file it has not executed. */
  readonly isWithdrawal?: boolean | undefined;
  /** Its sender is answered once it is submitted, and so hears only what the feeds have. */
  readonly isAsync?: boolean | undefined;
  /** From the bank's `traceparent`. */
  readonly traceContext?: SpanContext | undefined;
  /** Takes memory for the reports on other files that a recall reads. */
  readonly reserve: ReserveCapacity;
  /** Present if the file may leave its slot while it waits for a bundle, or for its first copy. */
  readonly slot?: Slot | undefined;
  /** Is called when the file begins to wait for money in transit, perhaps more than once. */
  readonly onWaiting?: (() => void) | undefined;
  /** Is called when the file begins to wait for a block, perhaps more than once. */
  readonly onSubmitted?: (() => void) | undefined;
}

/** A file's part of what its bank may have judged and signed at once. */
export interface Slot {
  releaseSlot(): void;
  /** `size` in bytes. False if none is free. */
  takeFile(size: number): boolean;
}

/** An institution that this gateway signs for. */
export interface ClientInstitution extends IdProfile, Omit<BankSettings, "signedHeaders"> {
  readonly keys: Keys;
  /** Returns what the chain permits now. */
  readonly permit: () => Permit;
  readonly screening?: ScreeningService | undefined;
  /** Present if the institution has registered certificates for signed headers. */
  readonly verifySignature?: VerifySignature | undefined;
  readonly zone: string | undefined;
}

export interface SubmissionOptions extends HistoryChain {
  readonly refreshDirectory: () => void;
  readonly metrics: Metrics;
  readonly tracing?: Tracing | undefined;
  readonly courier: Courier;
  readonly bundles: Bundles;
  readonly funds: FundsWatch;
  readonly netting: NettingAccess;
  /** Submits an institution's large messages one at a time, so that others can pay while validators check one. */
  readonly withLargeMessageLock: KeyedMutex;
  /** Gives the follow-ups of one payment their turns, so that they do not race for its next number. */
  readonly withFollowUpLock: KeyedMutex;
  readonly scanDeeply: DeepScanner;
  /** Resolves with how a pending payment has ended, by this decision or otherwise; see `Decider`. */
  readonly decide: (sender: Sender, decision: Decision, messageIdHash: Uint8Array) => Promise<Resolved | undefined>;
  readonly messageLifetimeMs: number;
  /** How long a submission may go without progress, ms. */
  readonly submitTimeoutMs: number;
}

/** An institution that the chain knows, and for which this gateway submits messages. */
export interface Sender {
  readonly options: SubmissionOptions;
  readonly client: ClientInstitution;
  readonly directory: Directory;
  readonly institution: number;
  readonly history: BankHistory;
}

/** What one request's tries at a message have in common. */
export interface Tries {
  /** Counts from 0. */
  round: number;
  /** When it gives up, as `performance.now()`; 0 until its first submission. */
  endsAt: number;
  /** Spreads submissions over the validators. */
  readonly turn: number;
  /** Set once a bundle has failed it, so that the bank's own key signs. */
  signsItself: boolean;
  /** Hash of its newest first message, hexadecimal. */
  name: string;
  /** Present if it is traced. */
  readonly span?: FileSpan | undefined;
  readonly onSubmitted?: (() => void) | undefined;
  readonly slot?: Slot | undefined;
}

/** One request of such an institution to submit a payment order. */
export interface SubmissionAttempt extends Sender, DocumentIdentity, Tries {
  readonly transfer: CreditTransfer;
  readonly file: ReceivedFile;
  /** Present if the file asks to be netted. */
  readonly nettingRoute: Route | undefined;
  /** Some parts of the file are executed, so it cannot be declined. Its pending payments may well be its own. */
  isBegun: boolean;
  /** When this round began to derive the payments' ids, ms since the Unix epoch. */
  judgedAt: number;
  /** By position in the file, once it has been screened. */
  screened: readonly (ScreeningResult | undefined)[] | undefined;
  /** Set once validators have turned its message away, for which the next round refuses the file. */
  turnedAway: Finding | undefined;
  /** Set once it has waited for money in transit. */
  fundsWait: FundsWait | undefined;
}

/** A file with a verdict on each payment, or with the faults for which it is refused as a whole. */
export type JudgedFile = ValidationResult;

/** No block has executed this round's message, so the file's id is looked up and, if it is free, signed for anew. */
export const AGAIN = { kind: "again" } as const;

/** A way into settlement besides the ledger. Its steps throw a `StorageError` while its writer cannot answer. */
export interface Route {
  /** Answers a file by what only this route knows of earlier attempts, or refuses one that the route cannot take. */
  admit(attempt: SubmissionAttempt): Promise<FileResult | JudgedFile | undefined>;
  /** Returns the file's result, or the refusal that the ledger has to make final. */
  send(attempt: SubmissionAttempt, file: CheckedFile): Promise<FileResult | JudgedFile>;
}

/** What submission needs of netting. The ledger knows neither the ids nor the outcomes of netted payments. */
export interface NettingAccess {
  routeOf(transfer: Pick<CreditTransfer, "group">): Route | undefined;
  /** Undefined for a bank that has no such payments. */
  booksOf(institution: number): NettingBooks | undefined;
}

export interface NettingBooks extends Books {
  /**
   * Reserves a file's message id and payment ids until `expiry`, ms since the Unix epoch. Returns it with the payments
   * refused that the books have, or else its result. Rejects with a `StorageError` while the books cannot answer.
   */
  claimIds(attempt: SubmissionAttempt, file: JudgedFile, expiry: number): Promise<ClaimedFile | FileResult>;
}

export interface ClaimedFile {
  readonly kind: "claimed";
  readonly file: JudgedFile;
  readonly fencingToken: number | undefined;
}

/** Returns the client as the chain knows it, or the result that asks for a retry. */
export function senderOf(
  options: SubmissionOptions,
  client: ClientInstitution,
  file?: ReceivedFile,
): Sender | Unavailable {
  const directory = options.directory();
  const institution = directory?.institution(client.bic);
  if (directory === undefined) return unavailable("the chain's directory is not known yet");
  if (institution === undefined) return unavailable("the institution is not in the chain's directory yet");
  if (directory.awaitsHub)
    return unavailable("the institution's home waits for a linked chain: repeat the request later, unchanged");
  if (!isAway(directory, institution) || (file && asksForFunding(directory, institution, file.parsed)))
    return {
      options,
      client,
      directory,
      institution,
      history: new BankHistory(options, { institution, bank: client }),
    };
  options.refreshDirectory();
  return MOVING;
}

/**
 * Returns the keys, the one registered on chain first: the key file may name the next key already, or an old one. There
 * are none while the chain does not permit this gateway's settings.
 */
export function signingKeysOf({
  client,
  directory,
  institution,
}: Pick<Sender, "client" | "directory" | "institution">): readonly InstitutionKey[] {
  if (client.permit().signingRefusal !== undefined) return [];
  const known = directory.institutions.get(institution)?.key;
  const isKnown = ({ signer }: InstitutionKey) => known !== undefined && bytesEqual(signer.publicKey, known);
  const keys = client.keys.all();
  return keys.length < 2 ? keys : [...keys.filter(isKnown), ...keys.filter((key) => !isKnown(key))];
}

/** Returns the validators that may see the client's payments. */
export const validatorsFor = (
  { validators, directory }: LookupScope,
  { zone }: ClientInstitution,
): readonly Validator[] =>
  zone === undefined ? validators : validators.filter(({ seat }) => directory.zonesOf.get(seat)?.includes(zone));

/** Returns the answer to a document whose id is used up, or may be. */
export function resultOfEarlier(
  earlier: Exclude<Earlier, { kind: "free" | "executed" }>,
  { options, messageId, name, span }: SubmissionAttempt,
): FileResult {
  if (earlier.kind === "taken") return declineUsedId(options.now(), messageId);
  if (earlier.kind === "reported" && earlier.messages && name !== "") span?.booked(earlier.messages);
  // A gateway that has missed a block finds its own message by its id.
  return earlier.kind === "reported" && earlier.messages?.[0]?.name !== name ? { ...earlier, repeated: true } : earlier;
}
