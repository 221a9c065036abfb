/** What a module of `messages/` defines. */
import type { RecordType } from "../../protocol/codec/record-types.ts";
import type { routePayment } from "./agent-routing.ts";
import type { BankProfile } from "./bank-profiles.ts";
import type { GroupHeader, Header, ReadDocument, Transaction } from "./document.ts";
import type { Mappings } from "./field-mapping.ts";
import type { IdProfile, PaymentIds, RecordedReferences } from "./payment-ids.ts";
import type { Finding } from "./reason-codes.ts";
import type { Delivery } from "./writers/delivery.ts";

interface ReadableType {
  /** E.g. `pacs.004`. */
  readonly kind: string;
  readonly versions: readonly number[];
  /** Per document, where that is below the gateway's limit. */
  readonly maxTransactions?: number;
  /** The children of the message's root. */
  readonly mapping: Mappings;
  /** Fills in fields that follow from others, at the end of each transaction. */
  readonly complete?: (transaction: Transaction, group: GroupHeader, header: Header) => void;
}

/** A message that is answered without becoming a message of the ledger. */
export interface RequestType<Request> extends ReadableType {
  /** Called only for a document that is valid by its schema. */
  readonly interpret: (document: ReadDocument) => Request | Finding;
}

/** An answer is a notice from a payment's receiver. */
export type FollowUpKind = "return" | "recall" | "answer";

/** A message whose transactions each become one record. All share store, idempotency, signing and feeds. */
export interface OrderType extends ReadableType {
  readonly recordType: RecordType;
  /** Present if its transactions are about earlier payments. */
  readonly followsUp?: FollowUpKind;
  /** The version that is written where the sender's is not known. */
  readonly usualVersion: number;
  /** The message that reports on it. */
  readonly answer: "pacs.002" | "camt.025";
  /** Paths for findings: the first two below the root, the others below a transaction. A notice has no amount. */
  readonly paths: {
    readonly messageId: string;
    readonly transaction: string;
    readonly identifier: string;
    readonly amount?: string;
    readonly date: string;
  };
  /** Its transactions may name a scheme, whose rules and time limit then apply. */
  readonly hasMarkets?: true;
  /** Returns the first broken rule that the schema cannot express. */
  readonly check?: (transaction: Transaction, group: GroupHeader) => Finding | undefined;
  /** `place` returns the file's MsgId with the transaction's position. */
  readonly ids: (bank: IdProfile, transaction: Transaction, place: () => string) => PaymentIds;
  readonly route: typeof routePayment;
  /** Writes the root element of the document that the receiver gets. */
  readonly write: (delivery: Delivery, profile: BankProfile | undefined) => Iterable<string>;
}

/** A document whose transactions become records of the ledger. */
export interface CreditTransfer extends ReadDocument {
  readonly type: OrderType;
}

/** Returns the ids of the transaction at a position of a document. */
export const idsAt = (bank: IdProfile, { type, group, transactions }: CreditTransfer, at: number): PaymentIds =>
  type.ids(bank, transactions[at]!, () => `${group.messageId}\0${at}`);

/** Returns the references of the transaction at a position, which has these ids. */
export function referencesAt(
  { type, transactions }: CreditTransfer,
  at: number,
  { uetr, reference }: PaymentIds,
): RecordedReferences {
  const { instructionId, endToEndId, transactionId, debtorAgent, uetr: own, originalUetr } = transactions[at]!;
  const references = { instructionId, endToEndId, transactionId, debtorAgent, uetr, reference };
  if (type.kind === "pacs.008") return references;
  // A follow-up's number is no reference of its own: another may take it.
  return {
    ...references,
    reference: type.followsUp ? undefined : reference,
    kind: type.kind,
    statedUetr: own ?? originalUetr,
  };
}
