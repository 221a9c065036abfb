/** camt.029: the answer of a payment's receiver to its recall. */
import { ASSIGNMENT, noticeList, noticeTransaction, noticeType } from "../case-messages.ts";
import { group, REVERSED_AGENTS, text, UNSUPPORTED, within } from "../field-mapping.ts";
import type { OrderType } from "../message-type.ts";

export const camt029: OrderType = {
  ...noticeType("camt.029", ["RsltnOfInvstgtn", "CxlDtls", "TxInfAndSts", "CxlStsId"]),
  followsUp: "answer",
  versions: [9, 10, 11, 12, 13],
  usualVersion: 9,
  mapping: {
    Assgnmt: ASSIGNMENT,
    RslvdCase: { role: "group-details" },
    Sts: { role: "group-details", children: { Conf: group("status") } },
    CxlDtls: noticeList("OrgnlGrpInfAndSts", "CxlStsRsnInf", {
      OrgnlPmtInfAndSts: UNSUPPORTED,
      TxInfAndSts: noticeTransaction({
        CxlStsId: text("transactionId"),
        TxCxlSts: text("status"),
        OrgnlTxRef: within(REVERSED_AGENTS),
      }),
    }),
    ModDtls: UNSUPPORTED,
    ClmNonRctDtls: UNSUPPORTED,
    StmtDtls: UNSUPPORTED,
    CrrctnTx: UNSUPPORTED,
    RsltnRltdInf: UNSUPPORTED,
  },
};
