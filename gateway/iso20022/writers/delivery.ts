/** What an institution receives, and the layout that pacs.008, pacs.009 and pacs.004 share. */
import type { BankProfile } from "../bank-profiles.ts";
import type { Version } from "../document.ts";
import { agentXml, bodyOf, messageIdXml } from "../envelope.ts";
import { elementXml, optionalXml } from "../escape.ts";
import { formatDate, formatTime } from "../field-validation.ts";
import { formatMinorUnits } from "../money.ts";
import type { PrivateFields } from "../private-fields.ts";
import type { ShownIds } from "../shown-ids.ts";

/** Both are empty for a main account without an IBAN. */
export interface AccountName {
  /** Index of its owner. */
  readonly institution?: number;
  readonly name: string;
  readonly iban: string;
}

/** One record to deliver, with its private fields from the vault. */
export interface SettledPayment extends ShownIds {
  /** A message that fits the record's type. */
  readonly version: Version;
  /** Minor units. */
  readonly amount: bigint;
  readonly currency: { readonly code: string; readonly digits: number };
  /** The business date of its block, yyyymmdd. */
  readonly valueDate: number;
  /** Of the payment that it follows up, if that has one. */
  readonly originalUetr?: string | undefined;
  /** A BIC, or a clearing system's code, `/` and the member's number there. */
  readonly instructingAgent: string;
  readonly instructedAgent: string;
  readonly debtorAccount: AccountName | undefined;
  readonly creditorAccount: AccountName | undefined;
  /** Undefined when the message had no private payload, or none that can be trusted. */
  readonly fields: PrivateFields | undefined;
}

/** The payments of one document: at least one, all of its version. */
export interface Delivery {
  /** MsgId of at most 35 characters, the same at every attempt. */
  readonly messageId: string;
  /** Block time of the settlement, ms. */
  readonly time: number;
  readonly version: Version;
  readonly payments: readonly SettledPayment[];
}

/** The elements in which those messages differ. */
interface Layout {
  readonly root: string;
  readonly transaction: string;
  readonly identifier: string;
  readonly amount: string;
  readonly identify: (payment: SettledPayment) => string;
  /** Returns what the schema demands of a payment without private fields. */
  readonly placeholders: (payment: SettledPayment) => Pick<PrivateFields, "terms" | "parties">;
}

/** Returns the members of an `OrderType` that follow from its layout. */
export function paymentType(layout: Layout) {
  const { transaction, identifier, amount } = layout;
  return {
    answer: "pacs.002",
    paths: { messageId: "GrpHdr/MsgId", transaction, identifier, amount, date: "IntrBkSttlmDt" },
    write: (delivery: Delivery, profile: BankProfile | undefined) => writePayments(layout, delivery, profile),
  } as const;
}

/**
 * Writes payments. The rules of the messages require that agents, and a settlement date given with the total, stand in
 * the group header alone when all payments share them. Schemes with a header want them in the transaction.
 */
function writePayments(
  layout: Layout,
  { messageId, time, payments }: Delivery,
  profile: BankProfile | undefined,
): Iterable<string> {
  const { root, transaction, amount } = layout;
  const agents = profile?.header ? "" : sharedAgentsXml(payments);
  const shared = profile?.header ? "" : sharedXml(payments, `Ttl${amount}`);
  const system = profile?.clearingSystem ? `<ClrSys><Cd>${profile.clearingSystem}</Cd></ClrSys>` : "";
  const start = `<${root}><GrpHdr><MsgId>${messageIdXml(messageId, profile)}</MsgId><CreDtTm>${formatTime(time)}</CreDtTm><NbOfTxs>${payments.length}</NbOfTxs>${shared}<SttlmInf><SttlmMtd>CLRG</SttlmMtd>${system}</SttlmInf>${agents}</GrpHdr>${payments[0]?.fields?.groupDetails ?? ""}`;
  const transactionXml = (payment: SettledPayment): string => {
    const { terms, parties } = payment.fields ?? layout.placeholders(payment);
    const money = amountXml(amount, payment) + (shared === "" ? dateXml(payment.valueDate) : "");
    return elementXml(
      transaction,
      `${layout.identify(payment)}${payment.fields?.paymentType ?? ""}${money}${terms}${agents === "" ? agentsXml(payment) : ""}${parties}`,
    );
  };
  return bodyOf(start, payments, transactionXml, `</${root}>`);
}

export const amountXml = (name: string, { amount, currency }: Pick<SettledPayment, "amount" | "currency">): string =>
  `<${name} Ccy="${currency.code}">${formatMinorUnits(amount, currency.digits)}</${name}>`;

/** Writes the children of `PmtId`. Schemas admit version 4 UUIDs only, so derived ids travel beside the XML. */
export function referencesXml(fields: PrivateFields | undefined, uetr: string | undefined): string {
  return `${optionalXml("InstrId", fields?.instructionId)}${optionalXml("EndToEndId", fields?.endToEndId ?? "NOTPROVIDED")}${optionalXml("TxId", fields?.transactionId)}${uetr ? `<UETR>${uetr}</UETR>` : ""}${optionalXml("ClrSysRef", fields?.clearingSystemReference)}`;
}

/** Maximum digits that ISO 20022 allows in an amount. */
const MAX_DIGITS = 18;

/** Writes the total and date that all payments share; empty when currencies or days differ, or the sum is too long. */
function sharedXml(payments: readonly SettledPayment[], total: string): string {
  const { currency, valueDate } = payments[0]!;
  if (payments.some((one) => one.currency.code !== currency.code || one.valueDate !== valueDate)) return "";
  const amount = payments.reduce((sum, one) => sum + one.amount, 0n);
  return amount.toString().length > MAX_DIGITS ? "" : amountXml(total, { amount, currency }) + dateXml(valueDate);
}

/** Writes the instructing and the instructed agent that all payments share; empty when they differ. */
function sharedAgentsXml(payments: readonly SettledPayment[]): string {
  const first = payments[0]!;
  const isShared = payments.every(
    (one) => one.instructingAgent === first.instructingAgent && one.instructedAgent === first.instructedAgent,
  );
  return isShared ? agentsXml(first) : "";
}

function agentsXml({ version, instructingAgent, instructedAgent }: SettledPayment): string {
  const bic = version === "pacs.008.001.02" ? "BIC" : "BICFI";
  return agentXml("InstgAgt", instructingAgent, bic) + agentXml("InstdAgt", instructedAgent, bic);
}

const dateXml = (date: number): string => `<IntrBkSttlmDt>${formatDate(date)}</IntrBkSttlmDt>`;
