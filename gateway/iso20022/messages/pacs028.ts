/** pacs.028: a request for the status of one transaction or one file. */
import { AGENTS, GROUP_HEADER, group, ORIGINAL_PAYMENT, originalMessage, within } from "../field-mapping.ts";
import type { RequestType } from "../message-type.ts";
import { type OriginalPayment, originalOf } from "../original-payment.ts";

export interface StatusRequest {
  readonly kind: "status-request";
  readonly messageId: string | undefined;
  /** The header's `Fr`, else the group's instructing agent. */
  readonly sender: string | undefined;
  /** For several transactions: only their file, if they share one. */
  readonly original: OriginalPayment;
}

export const pacs028: RequestType<StatusRequest> = {
  kind: "pacs.028",
  versions: [1, 2, 3, 4, 5, 6],
  maxTransactions: 10_000,
  mapping: {
    GrpHdr: GROUP_HEADER,
    OrgnlGrpInf: { role: "single", children: originalMessage(group) },
    TxInf: { role: "transaction", children: { ...ORIGINAL_PAYMENT, OrgnlTxRef: within(AGENTS) } },
  },
  interpret({ header, group: all, transactions }) {
    const first = originalOf(all, transactions[0]);
    const isOneFile = transactions.every((one) => (one.originalMessageId ?? all.originalMessageId) === first.messageId);
    const file = { version: first.version, messageId: isOneFile ? first.messageId : undefined };
    const original = transactions.length > 1 ? file : first;
    return {
      kind: "status-request",
      messageId: all.messageId,
      sender: header.sender ?? all.instructingAgent,
      original,
    };
  },
};
