/** camt.007: a bank changes the priority of one of its waiting payments, or its place in the queue. */

import { priorities } from "../../../protocol/codec/record-types.ts";
import { moves } from "../../../protocol/ledger/payments/pending/reordering.ts";
import { UNROUTED } from "../case-messages.ts";
import { agent, group, type Mappings, text, UNSUPPORTED, within } from "../field-mapping.ts";
import type { OrderType } from "../message-type.ts";
import { idByReference } from "../payment-ids.ts";

const kind = "camt.007";

const SHORT_ID: Mappings = {
  TxId: text("originalTransactionId"),
  IntrBkSttlmDt: text("originalDate"),
  InstgAgt: agent(text("instructingAgent")),
};

const CHANGES: readonly string[] = [...priorities, moves.front, moves.end];

export const camt007: OrderType = {
  kind,
  versions: [8],
  usualVersion: 8,
  maxTransactions: 1,
  recordType: "reorder",
  answer: "camt.025",
  paths: { messageId: "MsgHdr/MsgId", transaction: "Mod", identifier: "PmtId", date: "MsgHdr/CreDtTm" },
  mapping: {
    MsgHdr: within({ MsgId: group("messageId"), CreDtTm: group("creationTime") }),
    Mod: {
      role: "transaction",
      children: {
        PmtId: within({
          TxId: text("originalTransactionId"),
          QId: UNSUPPORTED,
          LngBizId: within({
            ...SHORT_ID,
            UETR: text("originalUetr"),
            IntrBkSttlmAmt: text("amount"),
            PmtMtd: within({ XMLMsgNm: text("originalVersion") }),
            EndToEndId: text("endToEndId"),
          }),
          ShrtBizId: within(SHORT_ID),
          PrtryId: text("originalTransactionId"),
        }),
        NewPmtValSet: within({
          Instr: UNSUPPORTED,
          Tp: UNSUPPORTED,
          Prty: within({ Cd: text("change"), Prtry: text("change") }),
          PrcgVldtyTm: UNSUPPORTED,
        }),
      },
    },
  },
  complete(transaction, { creationTime }, header) {
    // With a date of the document's own, an old copy is refused before the ledger forgets its id.
    transaction.settlementDate = (creationTime ?? header.creationTime)?.slice(0, 10) ?? transaction.originalDate;
  },
  check({ change = "", originalUetr, originalTransactionId, endToEndId }) {
    if (!(originalUetr ?? originalTransactionId ?? endToEndId))
      return { code: "CH21", element: "PmtId/LngBizId/UETR", message: "no element names the payment" };
    if (CHANGES.includes(change)) return undefined;
    const message = "give a Cd of URGT, HIGH or NORM, or a Prtry of INCR for the front or DECR for the end";
    return { code: change === "" ? "CH21" : "CH16", element: "NewPmtValSet/Prty", message };
  },
  ids: (bank, transaction, place) => ({ uetr: idByReference(kind, bank, transaction, place) }),
  // The accounts are those of the payment, which a later step finds.
  route(participants, sender, { instructingAgent }) {
    if (sender === undefined || (instructingAgent !== undefined && participants.agent(instructingAgent) !== sender))
      return { code: "AGNT", element: "PmtId", message: "only the bank that sent a payment can change it" };
    return { debtor: UNROUTED, creditor: UNROUTED, currency: "" };
  },
  // No other bank learns of it.
  write: () => [],
};
