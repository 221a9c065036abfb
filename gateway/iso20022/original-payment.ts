/** The earlier payment that a decision, status request, recall or return refers to. */
import type { GroupHeader, Transaction } from "./pacs008/types.ts";
import { type PaymentReferences, withoutPlaceholder } from "./payment-keys.ts";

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
