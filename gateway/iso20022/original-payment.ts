/** The earlier payment that a decision, status request, recall or return refers to. */
import type { GroupHeader, Transaction } from "./document.ts";
import { type PaymentReferences, withoutPlaceholder } from "./payment-ids.ts";

/** Placeholders such as `NOTPROVIDED` are undefined. */
export interface OriginalPayment extends PaymentReferences {
  readonly messageId: string | undefined;
  /** `OrgnlMsgNmId` in lower case. */
  readonly version: string | undefined;
}

export function originalOf(group: GroupHeader, transaction: Partial<Transaction> = {}): OriginalPayment {
  return {
    messageId: withoutPlaceholder(transaction.originalMessageId ?? group.originalMessageId),
    version: (transaction.originalVersion ?? group.originalVersion)?.trim().toLowerCase(),
    uetr: transaction.originalUetr,
    transactionId: withoutPlaceholder(transaction.originalTransactionId),
    endToEndId: withoutPlaceholder(transaction.endToEndId),
    instructionId: withoutPlaceholder(transaction.originalInstructionId),
    debtorAgent: withoutPlaceholder(transaction.debtorAgent),
  };
}

/** Returns a fault unless the transaction has a reference by which its receiver can find the original. */
export function checkOriginalIsNamed(transaction: Transaction, group: GroupHeader) {
  const { uetr, transactionId, endToEndId, instructionId, messageId } = originalOf(group, transaction);
  if (uetr ?? transactionId ?? endToEndId ?? instructionId ?? messageId) return undefined;
  return { code: "CH21", element: "OrgnlUETR", message: "no element names the original payment" } as const;
}

/** In a return and in a recall, `OrgnlUETR` follows these. */
const BEFORE_UETR = ["OrgnlTxId", "OrgnlEndToEndId", "OrgnlInstrId", "OrgnlGrpInf", "Case", "CxlId"];

/** Adds the UETR that the ledger vouches for to a transaction's XML, if its sender has quoted other references. */
export function withOriginalUetr(xml: string, uetr: string | undefined): string {
  if (uetr === undefined || xml.includes("<OrgnlUETR>")) return xml;
  const end = BEFORE_UETR.map((name) => `</${name}>`).find((tag) => xml.includes(tag)) ?? "";
  const at = xml.indexOf(end) + end.length;
  return `${xml.slice(0, at)}<OrgnlUETR>${uetr}</OrgnlUETR>${xml.slice(at)}`;
}
