/** The two keys by which the ledger recognises a payment: its UETR and its scheme's second reference. */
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
  const text = withoutPlaceholder({ TxId: transactionId, EndToEndId: endToEndId, none: undefined }[secondReference]);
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
