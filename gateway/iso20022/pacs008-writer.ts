/** The pacs.008 that an institution receives once payments to it have settled. */
import { escapeXml, optionalXml, xmlText } from "./escape.ts";
import { formatDate, formatTime } from "./field-validation.ts";
import { formatMinorUnits } from "./money.ts";
import { FIRST_VERSION_WITH_UETR, namespaceOf, type Version } from "./pacs008-types.ts";
import type { PrivateFields } from "./private-fields.ts";
import { isUetr } from "./uetr.ts";

/** One settled payment, with its private fields from the vault. */
export interface SettledPayment {
  readonly uetr: string;
  /** Minor units. */
  readonly amount: bigint;
  readonly currency: { readonly code: string; readonly digits: number };
  /** yyyymmdd. */
  readonly valueDate: number;
  /** A BIC, or a clearing system's code, `/` and the member's number there. */
  readonly instructingAgent: string;
  readonly instructedAgent: string;
  /** Undefined when the message had no private payload. */
  readonly fields: PrivateFields | undefined;
}

/** Payments of one message to one institution, in one version of pacs.008. */
export interface Delivery {
  /** MsgId of at most 35 characters, the same at every attempt. */
  readonly messageId: string;
  /** Block time of the settlement, ms. */
  readonly time: number;
  readonly version: Version;
  readonly payments: readonly SettledPayment[];
}

/**
 * Writes a delivery as XML, in the version that its payments came in. The rules of the message require that agents, and
 * a settlement date given with the total, stand in the group header alone when all payments share them.
 */
export function* writeDelivery(delivery: Delivery): Generator<string> {
  const { version, payments } = delivery;
  const agents = sharedAgentsXml(delivery);
  const shared = sharedXml(payments);
  const head = [
    '<?xml version="1.0" encoding="UTF-8"?>\n',
    `<Document xmlns="${namespaceOf(version)}"><FIToFICstmrCdtTrf>`,
    `<GrpHdr><MsgId>${xmlText(delivery.messageId, 35)}</MsgId><CreDtTm>${formatTime(delivery.time)}</CreDtTm>`,
    `<NbOfTxs>${payments.length}</NbOfTxs>${shared}<SttlmInf><SttlmMtd>CLRG</SttlmMtd></SttlmInf>`,
    `${agents}</GrpHdr>`,
  ];
  yield head.join("");
  for (const payment of payments) yield paymentXml(version, payment, shared === "", agents === "");
  yield "</FIToFICstmrCdtTrf></Document>\n";
}

/** Maximum digits that ISO 20022 allows in an amount. */
const MAX_DIGITS = 18;

/** Writes the total and date that all payments share; empty when currencies or days differ, or the sum is too long. */
function sharedXml(payments: readonly SettledPayment[]): string {
  const [first] = payments;
  if (first === undefined) return "";
  const { currency, valueDate } = first;
  if (payments.some((one) => one.currency.code !== currency.code || one.valueDate !== valueDate)) return "";
  const total = payments.reduce((sum, { amount }) => sum + amount, 0n);
  if (total.toString().length > MAX_DIGITS) return "";
  return `<TtlIntrBkSttlmAmt Ccy="${currency.code}">${formatMinorUnits(total, currency.digits)}</TtlIntrBkSttlmAmt>${dateXml(valueDate)}`;
}

/** Writes the instructing and the instructed agent that all payments share; empty when they differ. */
function sharedAgentsXml({ version, payments }: Delivery): string {
  const [first] = payments;
  if (first === undefined) return "";
  const isShared = payments.every(
    (one) => one.instructingAgent === first.instructingAgent && one.instructedAgent === first.instructedAgent,
  );
  return isShared ? agentsXml(version, first) : "";
}

const agentsXml = (version: Version, { instructingAgent, instructedAgent }: SettledPayment): string =>
  agentXml("InstgAgt", version, instructingAgent) + agentXml("InstdAgt", version, instructedAgent);

const dateXml = (date: number): string => `<IntrBkSttlmDt>${formatDate(date)}</IntrBkSttlmDt>`;

function paymentXml(version: Version, payment: SettledPayment, hasOwnDate: boolean, hasOwnAgents: boolean): string {
  const { fields, currency, instructingAgent, instructedAgent } = payment;
  const agents = hasOwnAgents ? agentsXml(version, payment) : "";
  // Schemas admit version 4 UUIDs only, so derived references travel beside the XML.
  const uetr = version >= FIRST_VERSION_WITH_UETR && isUetr(payment.uetr) ? `<UETR>${payment.uetr}</UETR>` : "";
  const amount = `<IntrBkSttlmAmt Ccy="${currency.code}">${formatMinorUnits(payment.amount, currency.digits)}</IntrBkSttlmAmt>${hasOwnDate ? dateXml(payment.valueDate) : ""}`;
  if (fields === undefined) {
    const debtor = agentXml("DbtrAgt", version, instructingAgent);
    const creditor = agentXml("CdtrAgt", version, instructedAgent);
    const transactionId = version < FIRST_VERSION_WITH_UETR ? "<TxId>NOTPROVIDED</TxId>" : "";
    return `<CdtTrfTxInf><PmtId><EndToEndId>NOTPROVIDED</EndToEndId>${transactionId}${uetr}</PmtId>${amount}<ChrgBr>SHAR</ChrgBr>${agents}<Dbtr/>${debtor}${creditor}<Cdtr/></CdtTrfTxInf>`;
  }
  const ids = `<PmtId>${optionalXml("InstrId", fields.instructionId)}<EndToEndId>${escapeXml(fields.endToEndId)}</EndToEndId>${optionalXml("TxId", fields.transactionId)}${uetr}${optionalXml("ClrSysRef", fields.clearingSystemReference)}</PmtId>`;
  return `<CdtTrfTxInf>${ids}${fields.paymentType}${amount}${fields.terms}${agents}${fields.parties}</CdtTrfTxInf>`;
}

/** The element for a BIC is called `BICFI` since version 03. */
function agentXml(name: string, version: Version, agent: string): string {
  const tag = version >= 3 ? "BICFI" : "BIC";
  const slash = agent.indexOf("/");
  const id =
    slash < 0
      ? `<${tag}>${escapeXml(agent)}</${tag}>`
      : `<ClrSysMmbId><ClrSysId><Cd>${escapeXml(agent.slice(0, slash))}</Cd></ClrSysId><MmbId>${xmlText(agent.slice(slash + 1), 35)}</MmbId></ClrSysMmbId>`;
  return `<${name}><FinInstnId>${id}</FinInstnId></${name}>`;
}
