/** pacs.002 as a notice: whether the receiver of a settled payment has credited its customer. */
import { hash } from "node:crypto";
import { dateAt } from "../../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { routePayment } from "../agent-routing.ts";
import type { BankProfile } from "../bank-profiles.ts";
import { emptyGroup, emptyHeader, emptyTransaction } from "../document.ts";
import { agentXml, deriveMessageId, messageIdXml } from "../envelope.ts";
import { optionalXml } from "../escape.ts";
import { formatDate, formatTime } from "../field-validation.ts";
import type { CreditTransfer, OrderType } from "../message-type.ts";
import { typedId } from "../payment-ids.ts";
import type { PrivateFields } from "../private-fields.ts";
import { reasonXml } from "../writers/pacs002-status.ts";

const version = "pacs.002.001.10";

const REASON = /<StsRsnInf><Rsn><Cd>(\w{4})<\/Cd><\/Rsn><\/StsRsnInf>$/;

/** The sender's gateway does not know the receiver's profile. */
const withReasonFor = (profile: BankProfile | undefined, xml: string): string =>
  xml.replace(REASON, (_, code: string) => reasonXml({ code, message: "" }, profile));

/** No document is parsed as this type: the gateway makes it from a bank's pacs.002. */
export const postingStatus: OrderType = {
  kind: "pacs.002",
  versions: [10],
  usualVersion: 10,
  maxTransactions: 1,
  recordType: "notice",
  followsUp: "answer",
  answer: "camt.025",
  paths: { messageId: "GrpHdr/MsgId", transaction: "TxInfAndSts", identifier: "TxSts", date: "GrpHdr/CreDtTm" },
  mapping: {},
  ids: (_, __, place) => ({ uetr: typedId("pacs.002", place()) }),
  route: routePayment,
  write: ({ messageId, time, payments }, profile) =>
    payments.map(
      ({ fields, instructingAgent, instructedAgent }) =>
        `<FIToFIPmtStsRpt><GrpHdr><MsgId>${messageIdXml(messageId, profile)}</MsgId><CreDtTm>${formatTime(time)}</CreDtTm></GrpHdr><TxInfAndSts>${withReasonFor(profile, fields?.parties ?? "")}${agentXml("InstgAgt", instructingAgent)}${agentXml("InstdAgt", instructedAgent)}</TxInfAndSts></FIToFIPmtStsRpt>`,
    ),
};

export interface Posting {
  /** Identifies the payment among all that the bank has received. */
  readonly name: string;
  readonly uetr: string | undefined;
  /** MsgId of the pacs.002 with the status. */
  readonly documentId: string;
  /** BIC of its sender. */
  readonly payer: string;
  readonly fields: PrivateFields | undefined;
  /** ACCC, ACWP, PDNG, BLCK or RJCT. */
  readonly status: string;
  readonly reasonCode: string | undefined;
}

/** Its id follows from payment, status and document, so a resend is not delivered. `now`: ms since the Unix epoch. */
export function postingNotice(
  { name, uetr, documentId, payer, fields, status, reasonCode }: Posting,
  now: number,
): CreditTransfer {
  const messageId = deriveMessageId("F", `${name}/${status}/${documentId}`);
  const file = fields && optionalXml("OrgnlMsgId", fields.messageId) + optionalXml("OrgnlMsgNmId", fields.version);
  const parties = [
    file && `<OrgnlGrpInf>${file}</OrgnlGrpInf>`,
    optionalXml("OrgnlInstrId", fields?.instructionId),
    optionalXml("OrgnlEndToEndId", fields?.endToEndId),
    optionalXml("OrgnlTxId", fields?.transactionId),
    optionalXml("OrgnlUETR", uetr),
    optionalXml("TxSts", status),
    reasonCode && `<StsRsnInf><Rsn>${optionalXml("Cd", reasonCode)}</Rsn></StsRsnInf>`,
  ].join("");
  const settlementDate = formatDate(dateAt(now));
  return {
    type: postingStatus,
    version,
    header: emptyHeader(),
    group: { ...emptyGroup(), messageId, creationTime: formatTime(now) },
    transactions: [
      { ...emptyTransaction(), originalUetr: uetr, instructedAgent: payer, settlementDate, status, parties },
    ],
    content: hash("sha256", messageId),
    findings: [],
  };
}
