/** camt.056: requests to cancel payments that wait, or to return those that have settled. */
import { ASSIGNMENT, NO_ASSIGNEE, noticeList, noticeTransaction, noticeType, UNROUTED } from "../case-messages.ts";
import { AGENTS, group, reason, text, within } from "../field-mapping.ts";
import type { OrderType } from "../message-type.ts";
import type { OriginalPayment } from "../original-payment.ts";
import { type IdProfile, idsOf, type PaymentIds } from "../payment-ids.ts";
import { idOfRtrId } from "./pacs004.ts";
import { institutionTransferIds } from "./pacs009.ts";

const notice = noticeType("camt.056", ["FIToFIPmtCxlReq", "Undrlyg", "TxInf", "CxlId"]);

export const camt056: OrderType = {
  ...notice,
  followsUp: "recall",
  versions: [8, 9, 10, 11],
  usualVersion: 8,
  mapping: {
    Assgnmt: ASSIGNMENT,
    Case: { role: "group-details", children: { Id: group("caseId") } },
    Undrlyg: noticeList("OrgnlGrpInfAndCxl", "CxlRsnInf", {
      TxInf: noticeTransaction({
        CxlId: text("transactionId"),
        Case: within({ Id: text("caseId") }),
        CxlRsnInf: reason(text),
        OrgnlTxRef: within(AGENTS),
      }),
    }),
  },
  // The assignee may be the scheme's operator. The original then says where the recall goes.
  route(participants, sender, ...rest) {
    const route = notice.route(participants, sender, ...rest);
    return route === NO_ASSIGNEE ? { debtor: UNROUTED, creditor: UNROUTED, currency: "" } : route;
  },
};

/** Returns the ledger's ids of a payment that `bank` sent. That of a return needs its `RtrId` as `OrgnlTxId`. */
export function idsOfOriginal(bank: IdProfile, original: OriginalPayment): PaymentIds {
  const { version = "", transactionId, debtorAgent } = original;
  if (version.startsWith("pacs.004")) return { uetr: transactionId && idOfRtrId(bank, transactionId, debtorAgent) };
  return (version.startsWith("pacs.009") ? institutionTransferIds : idsOf)(bank, original);
}
