/**
 * Writes camt.052, .053 and .054 in version 08. Many readers get other valid shapes wrong without an error, so read
 * docs/integration/statements.md before changing this one.
 */
import type { Currency } from "../../../protocol/ledger/state/accounts/currencies.ts";
import { escapeXml, xmlCharacters } from "../escape.ts";
import { formatDate, formatTime } from "../field-validation.ts";
import { formatMinorUnits } from "../money.ts";
import type { PrivateFields } from "../private-fields.ts";
import { isUetr } from "../uetr.ts";
import { element, entryDetailsOf } from "./entry-details.ts";

const FORMS = {
  "camt.052": { root: "BkToCstmrAcctRpt", body: "Rpt", lastBalance: "ITBD" },
  "camt.053": { root: "BkToCstmrStmt", body: "Stmt", lastBalance: "CLBD" },
  "camt.054": { root: "BkToCstmrDbtCdtNtfctn", body: "Ntfctn", lastBalance: "" },
} as const;

/** Amounts are in minor units, times in ms since the Unix epoch, dates yyyymmdd. */
export interface StatementHeader {
  readonly name: keyof typeof FORMS;
  /** At most 35 characters; the same for the same bookings. */
  readonly id: string;
  readonly time: number;
  /** `id` stands in for a missing IBAN. `owner`: BIC. */
  readonly account: { readonly iban: string | undefined; readonly id: string; readonly owner: string };
  readonly currency: Currency;
  /** Absent in a notification. */
  readonly day?: {
    readonly date: number;
    /** Of the day's statement among those of the account. A report has that of the statement that will follow. */
    readonly number: number;
    readonly from: number;
    readonly to: number;
    readonly opening: bigint;
    readonly closing: bigint;
  };
}

export interface StatementEntry {
  /** The running number of the entry in its account. Only the archive counts, so a feed's notification has none. */
  readonly number?: string;
  /** Unique over all linked chains. */
  readonly reference: string;
  /** Minor units; negative for a debit. */
  readonly amount: bigint;
  /** Business date, yyyymmdd. */
  readonly date: number;
  /** Time of the block that moved the money, ms since the Unix epoch. */
  readonly time: number;
  /** Family and subfamily of ISO's bank transaction codes, in the domain PMNT. */
  readonly code: readonly [string, string];
  readonly uetr: string | undefined;
  /** BICs of the owners of the debited and the credited account. */
  readonly agents: readonly [string, string] | undefined;
  readonly fields?: PrivateFields | undefined;
  /** See `Booking`. */
  readonly cycle?: string | undefined;
  readonly returnReason?: string | undefined;
  readonly note?: string | undefined;
  /** The reference of a booking that has no private fields. */
  readonly endToEndId?: string | undefined;
}

const amountXml = (amount: bigint, { code, digits }: Currency) =>
  `<Amt Ccy="${code}">${formatMinorUnits(amount < 0n ? -amount : amount, digits)}</Amt>`;
/** Writes `Amt` and `CdtDbtInd` of an amount in minor units, which is negative for a debit. */
export const signedXml = (amount: bigint, currency: Currency) =>
  amountXml(amount, currency) + element("CdtDbtInd", amount < 0n ? "DBIT" : "CRDT");
const dateXml = (name: string, date: number) => element(name, element("Dt", formatDate(date)));

/** Returns the XML before and after the entries. */
export function writeStatementFrame({ name, id, time, account, currency, day }: StatementHeader): [string, string] {
  const { root, body, lastBalance } = FORMS[name];
  const created = element("CreDtTm", formatTime(time));
  const balance = (type: string, amount: bigint, date: number) =>
    `<Bal><Tp><CdOrPrtry><Cd>${type}</Cd></CdOrPrtry></Tp>${signedXml(amount, currency)}${dateXml("Dt", date)}</Bal>\n`;
  const number = account.iban ? element("IBAN", escapeXml(account.iban)) : element("Othr", element("Id", account.id));
  const head = [
    `<?xml version="1.0" encoding="UTF-8"?>\n<Document xmlns="urn:iso:std:iso:20022:tech:xsd:${name}.001.08">`,
    `<${root}><GrpHdr><MsgId>${id}</MsgId>${created}</GrpHdr>\n<${body}><Id>${id}</Id>`,
    // Optional in ISO 20022, but readers made for Swift's CBPR+ require it.
    day && element(`${body}Pgntn`, "<PgNb>1</PgNb><LastPgInd>true</LastPgInd>"),
    day && element("ElctrncSeqNb", String(day.number)),
    created,
    day && element("FrToDt", element("FrDtTm", formatTime(day.from)) + element("ToDtTm", formatTime(day.to))),
    `<Acct><Id>${number}</Id><Ccy>${currency.code}</Ccy>`,
    `<Ownr><Id><OrgId><AnyBIC>${account.owner}</AnyBIC></OrgId></Id></Ownr></Acct>\n`,
    day && balance("OPBD", day.opening, day.date) + balance(lastBalance, day.closing, day.date),
  ];
  return [head.join(""), `</${body}></${root}></Document>\n`];
}

export function writeStatementEntry(entry: StatementEntry, currency: Currency): string {
  const { reference, amount, date, code, agents, fields, note } = entry;
  const id = (name: string, value = "") => element(name, xmlCharacters(value, 35));
  const agent = (name: string, bic: string) => element(name, element("FinInstnId", element("BICFI", bic)));
  const uetr = [entry.uetr, fields?.statedUetr].find((each) => each !== undefined && isUetr(each));
  const details = entryDetailsOf(fields, currency.code);
  const { originator, reason, lines } = details.returned;
  // The record has the reason's code also when the details are missing.
  const returnReason = element("Rsn", element("Cd", entry.returnReason)) || reason;
  return [
    `<Ntry>${element("NtryRef", entry.number)}${signedXml(amount, currency)}<Sts><Cd>BOOK</Cd></Sts>`,
    `${dateXml("BookgDt", date)}${dateXml("ValDt", date)}<AcctSvcrRef>${reference}</AcctSvcrRef>`,
    `<BkTxCd><Domn><Cd>PMNT</Cd><Fmly><Cd>${code[0]}</Cd><SubFmlyCd>${code[1]}</SubFmlyCd></Fmly></Domn></BkTxCd>`,
    `<NtryDtls><TxDtls><Refs>${id("MsgId", fields?.messageId)}<AcctSvcrRef>${reference}</AcctSvcrRef>`,
    `${id("InstrId", fields?.instructionId)}${id("EndToEndId", fields?.endToEndId ?? entry.endToEndId)}`,
    `${element("UETR", uetr)}${id("TxId", fields?.transactionId)}${id("ClrSysRef", entry.cycle)}</Refs>`,
    signedXml(amount, currency),
    element("AmtDtls", details.instructedAmount + element("TxAmt", amountXml(amount, currency))),
    details.charges,
    element("RltdPties", details.parties),
    element("RltdAgts", (agents ? agent("InstgAgt", agents[0]) + agent("InstdAgt", agents[1]) : "") + details.agents),
    details.remittance,
    // With the time in `BookgDt`, AqBanking loses the date, and other readers the business day.
    element("RltdDts", element("TxDtTm", formatTime(entry.time))),
    code[1] === "RRTN" ? element("RtrInf", originator + returnReason + lines) : "",
    `</TxDtls></NtryDtls>${element("AddtlNtryInf", note)}</Ntry>\n`,
  ].join("");
}

/** Returns the inner XML of the first element of this name; "" if there is none. */
export function contentOf(xml: string, name: string): string {
  const start = xml.indexOf(`<${name}>`);
  const end = start < 0 ? -1 : xml.indexOf(`</${name}>`, start);
  return end < 0 ? "" : xml.slice(start + name.length + 2, end);
}
