/** camt.056: a request to cancel a payment that waits, or to return one that has settled. */
import { ASSIGNMENT, noticeTransaction, noticeType } from "../case-messages.ts";
import { AGENTS, group, text, UNSUPPORTED, within } from "../field-mapping.ts";
import type { CreditTransfer, OrderType } from "../message-type.ts";
import { type OriginalPayment, originalOf } from "../original-payment.ts";
import { emptyTransaction } from "../pacs008/types.ts";
import { type KeyProfile, keysOf, type PaymentKeys } from "../payment-keys.ts";
import { pacs004 } from "./pacs004.ts";
import { institutionTransferKeys } from "./pacs009.ts";

export const camt056: OrderType = {
  ...noticeType("camt.056", ["FIToFIPmtCxlReq", "Undrlyg", "TxInf", "CxlId"]),
  versions: [8, 9, 10, 11],
  usualVersion: 8,
  mapping: {
    Assgnmt: ASSIGNMENT,
    Case: { role: "group-details", children: { Id: group("caseId") } },
    Undrlyg: within({
      OrgnlGrpInfAndCxl: UNSUPPORTED,
      TxInf: noticeTransaction({
        CxlId: text("transactionId"),
        Case: within({ Id: text("caseId") }),
        OrgnlTxRef: within(AGENTS),
      }),
    }),
  },
};

export interface Recall {
  readonly messageId: string;
  /** The header's `Fr` and the `Assgnr`, named like agents. Neither is verified yet. */
  readonly sender: string | undefined;
  readonly assigner: string | undefined;
  /** Of its creation, YYYY-MM-DD. */
  readonly date: string;
  readonly cancellationId: string | undefined;
  readonly caseId: string | undefined;
  readonly original: OriginalPayment;
  readonly originalCreationTime: string | undefined;
}

/** Returns what a valid camt.056 recalls; undefined for any other document. */
export function recallOf(parsed: { readonly kind: string; readonly transfer?: CreditTransfer }): Recall | undefined {
  if (parsed.transfer?.type !== camt056) return undefined;
  const {
    header,
    group: all,
    transactions: [one],
    findings,
  } = parsed.transfer;
  if (one === undefined || findings.length + one.findings.length > 0) return undefined;
  return {
    messageId: all.messageId ?? "",
    sender: header.sender,
    assigner: all.instructingAgent,
    date: one.settlementDate ?? "",
    cancellationId: one.transactionId,
    caseId: one.caseId ?? all.caseId,
    original: originalOf(all, one),
    originalCreationTime: one.originalCreationTime,
  };
}

/** Returns the ledger's keys of a payment that `bank` sent. That of a return needs its `RtrId` as `OrgnlTxId`. */
export function keysOfOriginal(bank: KeyProfile, { original }: Pick<Recall, "original">): PaymentKeys {
  const { version = "", transactionId, debtorAgent } = original;
  if (version.startsWith("pacs.004"))
    return pacs004.keys(bank, { ...emptyTransaction(), transactionId, debtorAgent }, () => "");
  return (version.startsWith("pacs.009") ? institutionTransferKeys : keysOf)(bank, original);
}
