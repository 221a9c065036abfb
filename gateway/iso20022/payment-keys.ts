/** The two keys by which the ledger recognises a payment: its UETR and its scheme's second reference. */
import type { ProfileName } from "../../protocol/schemes/releases.ts";
import type { Transaction } from "./pacs008/types.ts";
import type { Rulebook } from "./rulebook.ts";
import { deriveUetr } from "./uetr.ts";

/**
 * The element that a bank's scheme keeps unique beside the UETR. ISO 20022 says `TxId`. In Pix all payments to one
 * static code share a TxId, and `EndToEndId` is unique (github.com/bacen/pix-api, issue 64).
 */
export const SECOND_REFERENCES = ["TxId", "EndToEndId", "none"] as const;
export type SecondReference = (typeof SECOND_REFERENCES)[number];

/** A sending institution. `bic` has eleven letters. */
export interface KeyProfile {
  readonly bic: string;
  readonly secondReference: SecondReference;
  readonly profile?: ProfileName | undefined;
  /** Default: the built-in releases. */
  readonly rulebook?: Rulebook | undefined;
}

/** Both are UUIDs as text. */
export interface PaymentKeys {
  readonly uetr?: string | undefined;
  readonly reference?: string | undefined;
}

/** A payment's references as its sender wrote them. */
export interface PaymentReferences {
  readonly uetr?: string | undefined;
  readonly instructionId?: string | undefined;
  readonly endToEndId?: string | undefined;
  readonly transactionId?: string | undefined;
  readonly debtorAgent?: string | undefined;
}

const PLACEHOLDER = /^\s*(?:NOTPROVIDED|NONREF)?\s*$/;

/** Returns a reference, unless it is blank or a word that schemes use for "there is none". */
export const withoutPlaceholder = (text: string | undefined): string | undefined =>
  text === undefined || PLACEHOLDER.test(text) ? undefined : text;

/** Returns a payment's keys; none if it has neither a UETR nor a second reference. */
export function keysOf({ bic, secondReference }: KeyProfile, payment: PaymentReferences): PaymentKeys {
  const { uetr, transactionId, endToEndId, debtorAgent } = payment;
  const second = secondReference === "TxId" ? transactionId : endToEndId;
  const text = secondReference === "none" ? undefined : withoutPlaceholder(second);
  if (text === undefined) return { uetr, reference: undefined };
  return { uetr: uetr ?? substituteUetr(bic, payment), reference: deriveUetr(bic, text, debtorAgent) };
}

/**
 * Returns the UETR of a payment that has none. It does not depend on `secondReference`, so an unchanged payment is a
 * duplicate also after that setting has changed, or at a gateway with another one.
 */
export function substituteUetr(bic: string, { transactionId, endToEndId, debtorAgent }: PaymentReferences): string {
  return deriveUetr(bic, [transactionId, endToEndId].filter(withoutPlaceholder).join("\0"), debtorAgent);
}

/**
 * Derives a key of a message type other than pacs.008, e.g. `pacs.004`. It differs from all keys of other types: a
 * cover carries the UETR of its customer transfer.
 */
export const typedKey = (kind: string, identifier: string): string => deriveUetr(kind, identifier, undefined);

/** Returns the additional fields that distinguish transactions of other message types, separated by NUL. */
export function subjectOf(transaction: Transaction): string {
  const { originalUetr, originalTransactionId, originalInstructionId, endToEndId, status, debtorNumber, creditorBank } =
    transaction;
  return `${originalUetr}\0${originalTransactionId}\0${originalInstructionId}\0${endToEndId}\0${status}\0${debtorNumber}\0${creditorBank}\0`;
}

/**
 * Returns the key of a return, notice or liquidity transfer: by its own identifier, else by `place`, its file's MsgId
 * and its position there.
 */
export function keyByIdentifier(
  kind: string,
  { bic }: KeyProfile,
  transaction: Transaction,
  place: () => string,
): string {
  const identifier = withoutPlaceholder(transaction.transactionId) ?? `${place()}\0${subjectOf(transaction)}`;
  return typedKey(kind, deriveUetr(bic, identifier, transaction.debtorAgent));
}

/** A transaction's references and keys, as a gateway records and reports them. */
export interface RecordedReferences extends PaymentReferences, PaymentKeys {
  /** The message type, e.g. `pacs.004`; absent for pacs.008. */
  readonly kind?: string | undefined;
  /** For those types: the UETR in the document, which is not the key. */
  readonly statedUetr?: string | undefined;
}
