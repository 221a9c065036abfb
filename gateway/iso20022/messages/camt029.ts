/** camt.029: the answer to a recall, from the creditor's bank or, for a payment that still waited, from the gateway. */
import type { Recipient } from "../bank-profiles.ts";
import { ASSIGNMENT, assignmentXml, noticeTransaction, noticeType } from "../case-messages.ts";
import { agentXml, deriveMessageId, messageIdFor, writeMessage } from "../envelope.ts";
import { optionalXml } from "../escape.ts";
import { group, REVERSED_AGENTS, text, UNSUPPORTED, within } from "../field-mapping.ts";
import type { OrderType } from "../message-type.ts";
import type { Recall } from "./camt056.ts";

export const camt029: OrderType = {
  ...noticeType("camt.029", ["RsltnOfInvstgtn", "CxlDtls", "TxInfAndSts", "CxlStsId"]),
  versions: [9, 10, 11, 12],
  usualVersion: 9,
  mapping: {
    Assgnmt: ASSIGNMENT,
    RslvdCase: { role: "group-details" },
    Sts: { role: "group-details", children: { Conf: group("status") } },
    CxlDtls: within({
      OrgnlGrpInfAndSts: UNSUPPORTED,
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

interface Cancellation {
  readonly recall: Recall;
  /** The institution that recalled the payment. */
  readonly bic: string;
  /** ms since the Unix epoch. */
  readonly time: number;
}

/** Writes the gateway's own answer to a recall that has cancelled its payment. */
export function writeCancellation({ recall, bic, time }: Cancellation, to?: Recipient): string {
  const { original } = recall;
  const messageId = messageIdFor(to, deriveMessageId("C", `${bic}/cancelled/${recall.messageId}`), time);
  const bank = to?.agent ?? bic;
  const message =
    optionalXml("OrgnlMsgId", original.messageId ?? "NOTPROVIDED") +
    optionalXml("OrgnlMsgNmId", original.version || "pacs.008");
  const body = [
    `<RsltnOfInvstgtn>${assignmentXml(messageId, time, to?.profile.header?.operator ?? "NOTPROVIDED", bank)}`,
    `<RslvdCase>${optionalXml("Id", recall.caseId ?? recall.cancellationId ?? recall.messageId)}<Cretr>${agentXml("Agt", bank)}</Cretr></RslvdCase>`,
    "<Sts><Conf>CNCL</Conf></Sts><CxlDtls><TxInfAndSts>",
    `<OrgnlGrpInf>${message}${optionalXml("OrgnlCreDtTm", recall.originalCreationTime)}</OrgnlGrpInf>`,
    optionalXml("OrgnlInstrId", original.instructionId),
    optionalXml("OrgnlEndToEndId", original.endToEndId),
    optionalXml("OrgnlTxId", original.transactionId),
    optionalXml("OrgnlUETR", original.uetr),
    "</TxInfAndSts></CxlDtls></RsltnOfInvstgtn>",
  ];
  return [...writeMessage({ version: "camt.029.001.09", messageId, time, body }, to)].join("");
}
