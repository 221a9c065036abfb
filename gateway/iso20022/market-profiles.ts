/**
 * The schemes that a payment can name, and the checks of their rules (docs/integration/gateway.md). A payment that names
 * none is checked by ISO 20022's rules alone. The rules themselves are dated: see `rulebook.ts`.
 */
import {
  type DemandableElement,
  type MarketName,
  marketNames,
  type PaymentRules,
} from "../../protocol/schemes/releases.ts";
import type { GroupHeader, Transaction } from "./document.ts";
import { unescapeXml } from "./escape.ts";
import { parseDecimal, type Scaled } from "./money.ts";
import { mergePaymentType } from "./payment-type.ts";
import type { Finding } from "./reason-codes.ts";

/** A scheme with its rules on some date. */
export interface Market {
  readonly name: string;
  readonly timeLimit: TimeLimit | undefined;
  readonly rules: PaymentRules;
  /** The value of the rule `maxAmount`. */
  readonly largest: Scaled | undefined;
}

/** The time within which an instant payment settles, or never will. */
export interface TimeLimit {
  readonly ms: number;
  /** `creation` is the group's `CreDtTm`, which also stands in for a missing `AccptncDtTm`. */
  readonly from: "acceptance" | "creation";
}

/** A payment names the scheme if it has all that is given of `clearingSystem` and `paymentType`. */
interface Scheme {
  readonly title: string;
  readonly clearingSystem?: string;
  /** XML in `PmtTpInf`. */
  readonly paymentType: readonly string[];
  /** Present if its payments are instant. */
  readonly timedFrom?: TimeLimit["from"];
}

const SEPA = "<SvcLvl><Cd>SEPA</Cd></SvcLvl>";
const INSTANT = "<LclInstrm><Cd>INST</Cd></LclInstrm>";

/** The first of `marketNames` that matches applies. */
const SCHEMES: Readonly<Record<MarketName, Scheme>> = {
  SCTInst: { title: "SCT Inst", paymentType: [SEPA, INSTANT], timedFrom: "acceptance" },
  FedNow: { title: "FedNow", clearingSystem: "FDN", paymentType: [], timedFrom: "creation" },
  Instant: { title: "other instant payments", paymentType: [INSTANT], timedFrom: "acceptance" },
  SCT: { title: "SCT", paymentType: [SEPA] },
};

export function createMarket(name: MarketName, rules: PaymentRules): Market {
  const { title, timedFrom } = SCHEMES[name];
  const largest = rules.maxAmount === undefined ? undefined : parseDecimal(rules.maxAmount);
  // Each instant scheme has a built-in release with its limit.
  return { name: title, timeLimit: timedFrom && { ms: rules.timeLimitMs!, from: timedFrom }, rules, largest };
}

/** Returns the scheme that a payment or its group names. */
export function findMarketName(group: GroupHeader, payment: Transaction): MarketName | undefined {
  const given = mergePaymentType(payment.paymentType, group.paymentType);
  for (const name of marketNames) {
    const { clearingSystem = group.clearingSystem, paymentType } = SCHEMES[name];
    if (clearingSystem === group.clearingSystem && hasAll(given, paymentType)) return name;
  }
  return undefined;
}

function hasAll(xml: string, parts: readonly string[]): boolean {
  for (const part of parts) if (!xml.includes(part)) return false;
  return true;
}

/** True for the XML of a `PmtTpInf` that names one of SEPA's schemes. */
export const isSepa = (paymentType: string): boolean => paymentType.includes(SEPA);

/** SIX Interbank Clearing has namespaces of its own for ISO's messages. The group captures a message's name. */
const SIC_NAMESPACE = /^http:\/\/www\.six-interbank-clearing\.com\/de\/([a-z]{4}\.\d{3}\.\d{3}\.\d{2})\.ch\.\d{2}$/;

/** Returns the ISO 20022 namespace that a document's namespace stands for; most stand for themselves. */
export function isoNamespaceOf(namespace: string): string {
  const name = SIC_NAMESPACE.exec(namespace)?.[1];
  return name === undefined ? namespace : `urn:iso:std:iso:20022:tech:xsd:${name}`;
}

/** Returns the first rule of its market that a payment breaks; `count` is the number of payments in the file. */
export function checkMarket(market: Market | undefined, payment: Transaction, count: number): Finding | undefined {
  return market && (checkFields(market, payment, count) ?? checkParties(market, payment));
}

const FIELDS: Readonly<Record<DemandableElement, keyof Transaction>> = {
  "PmtId/UETR": "uetr",
  "PmtId/TxId": "transactionId",
  AccptncDtTm: "acceptanceTime",
  "DbtrAcct/Id/IBAN": "debtorIban",
  "CdtrAcct/Id/IBAN": "creditorIban",
};

/** The payment's amount has been read, so it is a decimal. */
function checkFields({ name, rules, largest }: Market, payment: Transaction, count: number): Finding | undefined {
  const { maxPayments = count, currencies, maxAmount, chargeBearer = payment.chargeBearer } = rules;
  const of = `of a payment in ${name}`;
  if (count > maxPayments)
    return { code: "AM18", element: "PmtTpInf/LclInstrm", message: `a file has ${maxPayments} ${name} at most` };
  const missing = rules.requiredElements?.find((element) => payment[FIELDS[element]] === undefined);
  if (missing) return { code: "CH21", element: missing, message: `the element ${of} is missing` };
  if (currencies?.includes(payment.currency!) === false)
    return {
      code: "AM03",
      element: "IntrBkSttlmAmt/@Ccy",
      message: `the currency ${of} is ${currencies.join(" or ")}`,
    };
  if (largest !== undefined && parseDecimal(payment.amount!)! > largest)
    return { code: "AM02", element: "IntrBkSttlmAmt", message: `the amount ${of} is at most ${maxAmount}` };
  if (payment.chargeBearer !== chargeBearer)
    return { code: "CH16", element: "ChrgBr", message: `the code ${of} is ${chargeBearer}` };
  for (const [element, iban] of [
    ["DbtrAcct/Id/IBAN", payment.debtorIban],
    ["CdtrAcct/Id/IBAN", payment.creditorIban],
  ] as const)
    if (iban !== undefined && rules.ibanCountries?.includes(iban.slice(0, 2)) === false)
      return { code: "AG03", element, message: `the account's country is outside ${name}` };
  return undefined;
}

/** The start of a party, or of the later elements, such as tax records, that reuse those names. */
const PARTY_OR_LATER = /<(?:UltmtDbtr|InitgPty|Dbtr|Cdtr|UltmtCdtr|Tax|RmtInf|SplmtryData)>/g;

/** Returns the element name and content of each party in XML that is valid by its schema. */
function partiesIn(xml: string): readonly { readonly party: string; readonly content: string }[] {
  const parties = [];
  PARTY_OR_LATER.lastIndex = 0;
  while (PARTY_OR_LATER.test(xml)) {
    const start = PARTY_OR_LATER.lastIndex;
    const party = xml.slice(xml.lastIndexOf("<", start - 1) + 1, start - 1);
    if (party === "Tax" || party === "RmtInf" || party === "SplmtryData") break;
    parties.push({ party, content: xml.slice(start, xml.indexOf(`</${party}>`, start)) });
  }
  return parties;
}

function checkParties(market: Market, { parties }: Transaction): Finding | undefined {
  for (const { party, content } of partiesIn(parties)) {
    const fault = checkAddress(market, party, content) ?? checkName(market, party, content);
    if (fault) return fault;
  }
  return undefined;
}

const VISIBLE = /[^\p{White_Space}\p{Cc}\p{Default_Ignorable_Code_Point}]/u;

function checkName(
  { name: market, rules: { maxNameLength } }: Market,
  party: string,
  xml: string,
): Finding | undefined {
  if (maxNameLength === undefined) return undefined;
  const element = `${party}/Nm`;
  const escaped = xml.startsWith("<Nm>") ? xml.slice(4, xml.indexOf("<", 4)) : undefined;
  if (escaped === undefined && party !== "Dbtr" && party !== "Cdtr") return undefined;
  const name = unescapeXml(escaped ?? "");
  if (!VISIBLE.test(name)) return { code: "CH21", element, message: `${market} needs a name that is not blank` };
  if (name.length > maxNameLength && [...name].length > maxNameLength)
    return { code: "CH16", element, message: `${market} limits names to ${maxNameLength} characters` };
  return undefined;
}

/** Lines, after at most a country. */
const UNSTRUCTURED = /^(?:<Ctry>\w+<\/Ctry>)?<AdrLine>/;

function checkAddress({ name: market, rules }: Market, party: string, xml: string): Finding | undefined {
  const { addresses, maxAddressLines = Number.POSITIVE_INFINITY } = rules;
  const address = /<PstlAdr>(.*)<\/PstlAdr>/s.exec(xml)?.[1];
  if (address === undefined) return undefined;
  const needsTown = addresses === "Structured" || (addresses === "AnyForm" && !UNSTRUCTURED.test(address));
  const missing = needsTown && ["TwnNm", "Ctry"].find((name) => !address.includes(`<${name}>`));
  if (missing) {
    const which = addresses === "Structured" ? "every address" : "an address with structured elements";
    const message = `the element is missing: ${market} needs it in ${which}`;
    return { code: "CH21", element: `${party}/PstlAdr/${missing}`, message };
  }
  if (address.split("<AdrLine>").length - 1 <= maxAddressLines) return undefined;
  const message = `${market} limits an address to ${maxAddressLines} lines`;
  return { code: "CH17", element: `${party}/PstlAdr/AdrLine`, message };
}
