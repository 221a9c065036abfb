/**
 * Rules and namespaces that markets add to ISO 20022, as data; docs/integration/gateway.md shows them. A payment is checked by the
 * rules of the scheme that it names; a payment that names none is checked by ISO 20022's rules alone.
 */
import { unescapeXml } from "./escape.ts";
import type { GroupHeader, Transaction } from "./pacs008/types.ts";
import type { Finding } from "./reason-codes.ts";

/** One market's additions to ISO 20022. */
export interface Profile {
  readonly name: string;
  /** The documents that define the rules, with their versions. */
  readonly source: string;
  /** Namespace of the market's documents; its only group captures the ISO name of the message. */
  readonly namespace?: RegExp;
  /** Codes that select a payment, which must have all that are given. The first matching profile applies. */
  readonly payments?: {
    readonly clearingSystem?: string;
    readonly serviceLevel?: string;
    readonly localInstrument?: string;
  };
  readonly timeLimit?: TimeLimit;
  /** Debtor and creditor must have names, and no party's name may be blank or have more characters than this. */
  readonly names?: { readonly maxLength: number };
  readonly rules?: ProfileRules;
}

/** The time within which an instant payment settles, or never will. */
export interface TimeLimit {
  readonly ms: number;
  /** `creation` is the group's `CreDtTm`, which also stands in for a missing `AccptncDtTm`. */
  readonly from: "acceptance" | "creation";
}

/** Rules that each payment of the market must satisfy. */
export interface ProfileRules {
  /** Maximum payments in one file. */
  readonly maxPayments: number;
  readonly currency: string;
  readonly chargeBearer: string;
  /** Elements that are optional in ISO 20022 but required here, and the fields that they are read to. */
  readonly required: Readonly<Record<string, keyof Transaction>>;
  /** Country codes allowed in the IBANs of both accounts. */
  readonly countries: string;
  /** Rules for an address, if there is one. */
  readonly address: { readonly required: readonly string[]; readonly maxLines: number };
}

export const PROFILES: readonly Profile[] = [
  {
    name: "SCT Inst",
    source:
      "EPC004-16 and EPC122-16 of 2025, time limit and length of names from secondary sources; addresses by EPC153-22 v2.1, from 2026-11-15",
    payments: { serviceLevel: "SEPA", localInstrument: "INST" },
    timeLimit: { ms: 7_000, from: "acceptance" },
    names: { maxLength: 70 },
    rules: {
      maxPayments: 1,
      currency: "EUR",
      chargeBearer: "SLEV",
      required: {
        "PmtId/TxId": "transactionId",
        AccptncDtTm: "acceptanceTime",
        "DbtrAcct/Id/IBAN": "debtorIban",
        "CdtrAcct/Id/IBAN": "creditorIban",
      },
      countries:
        "AD AL AT BE BG CH CY CZ DE DK EE ES FI FR GB GI GR HR HU IE IS IT LI LT LU LV MC MD ME MK MT NL NO PL PT RO RS SE SI " +
        "SK SM VA",
      address: { required: ["TwnNm", "Ctry"], maxLines: 2 },
    },
  },
  {
    name: "FedNow",
    source: "FedNow Service Operating Procedures, from secondary sources of 2026",
    payments: { clearingSystem: "FDN" },
    timeLimit: { ms: 20_000, from: "creation" },
    names: { maxLength: 140 },
  },
  {
    name: "other instant payments",
    source: "the payer's time limit in Regulation (EU) 2024/886, for want of a scheme's own",
    payments: { localInstrument: "INST" },
    timeLimit: { ms: 10_000, from: "acceptance" },
  },
  {
    name: "SCT",
    source: "EPC115-06 of 2025, from secondary sources",
    payments: { serviceLevel: "SEPA" },
    names: { maxLength: 70 },
  },
  {
    name: "SIC",
    source: "namespaces of SIX Interbank Clearing; ISO 20022's rules alone",
    namespace: /^http:\/\/www\.six-interbank-clearing\.com\/de\/([a-z]{4}\.\d{3}\.\d{3}\.\d{2})\.ch\.\d{2}$/,
  },
];

/** Returns the ISO 20022 namespace that a document's namespace stands for; most stand for themselves. */
export function isoNamespaceOf(namespace: string): string {
  for (const profile of PROFILES) {
    const name = profile.namespace?.exec(namespace)?.[1];
    if (name !== undefined) return `urn:iso:std:iso:20022:tech:xsd:${name}`;
  }
  return namespace;
}

const codeXml = (element: string, code: string | undefined): string =>
  code === undefined ? "" : `<${element}><Cd>${code}</Cd></${element}>`;

/** The profiles that select payments, with the XML that those have in `PmtTpInf`. */
const SELECTORS = PROFILES.filter(({ payments }) => payments !== undefined).map((profile) => ({
  profile,
  clearingSystem: profile.payments?.clearingSystem,
  localInstrument: codeXml("LclInstrm", profile.payments?.localInstrument),
  serviceLevel: codeXml("SvcLvl", profile.payments?.serviceLevel),
}));

/** Returns the market that a payment or its group names. */
export function profileOf(group: GroupHeader, payment: Transaction): Profile | undefined {
  const paymentType = payment.paymentType + group.paymentType;
  for (const { profile, clearingSystem, localInstrument, serviceLevel } of SELECTORS) {
    if (clearingSystem !== undefined && clearingSystem !== group.clearingSystem) continue;
    if (paymentType.includes(localInstrument) && paymentType.includes(serviceLevel)) return profile;
  }
  return undefined;
}

/** Returns the first rule of its market that a payment breaks; `count` is the number of payments in the file. */
export function checkProfile(profile: Profile | undefined, payment: Transaction, count: number): Finding | undefined {
  return profile && (checkRules(profile, payment, count) ?? checkNames(profile, payment));
}

function checkRules({ name, rules }: Profile, payment: Transaction, count: number): Finding | undefined {
  if (rules === undefined) return undefined;
  const { maxPayments, currency, chargeBearer } = rules;
  const of = `of a payment in ${name}`;
  if (count > maxPayments)
    return {
      code: "AM18",
      element: "PmtTpInf/LclInstrm",
      message: `a file has ${maxPayments} ${name} at most`,
    };
  for (const element in rules.required)
    if (payment[rules.required[element]!] === undefined)
      return { code: "CH21", element, message: `the element ${of} is missing` };
  if (payment.currency !== currency)
    return { code: "AM03", element: "IntrBkSttlmAmt/@Ccy", message: `the currency ${of} is ${currency}` };
  if (payment.chargeBearer !== chargeBearer)
    return { code: "CH16", element: "ChrgBr", message: `the code ${of} is ${chargeBearer}` };
  for (const [element, iban = ""] of [
    ["DbtrAcct/Id/IBAN", payment.debtorIban],
    ["CdtrAcct/Id/IBAN", payment.creditorIban],
  ] as const)
    if (!rules.countries.includes(iban.slice(0, 2)))
      return { code: "AG03", element, message: `the account's country is outside ${name}` };
  return checkAddresses(rules, payment.parties);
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

const VISIBLE = /[^\p{White_Space}\p{Cc}\p{Default_Ignorable_Code_Point}]/u;

function checkNames({ name: market, names }: Profile, { parties }: Transaction): Finding | undefined {
  if (names === undefined) return undefined;
  for (const { party, content } of partiesIn(parties)) {
    const element = `${party}/Nm`;
    const escaped = content.startsWith("<Nm>") ? content.slice(4, content.indexOf("<", 4)) : undefined;
    if (escaped === undefined && party !== "Dbtr" && party !== "Cdtr") continue;
    const name = unescapeXml(escaped ?? "");
    if (!VISIBLE.test(name)) return { code: "CH21", element, message: `${market} needs a name that is not blank` };
    if (name.length > names.maxLength && [...name].length > names.maxLength)
      return { code: "CH16", element, message: `${market} limits names to ${names.maxLength} characters` };
  }
  return undefined;
}

function checkAddresses({ address }: ProfileRules, parties: string): Finding | undefined {
  for (const { party, content } of partiesIn(parties)) {
    const given = /<PstlAdr>(.*)<\/PstlAdr>/s.exec(content)?.[1];
    if (given === undefined) continue;
    const missing = address.required.find((name) => !given.includes(`<${name}>`));
    if (missing !== undefined)
      return {
        code: "CH21",
        element: `${party}/PstlAdr/${missing}`,
        message: "the element is missing: unstructured addresses are no longer admitted",
      };
    if (given.split("<AdrLine>").length - 1 > address.maxLines)
      return {
        code: "CH17",
        element: `${party}/PstlAdr/AdrLine`,
        message: `there are more than ${address.maxLines} lines beside a structured address`,
      };
  }
  return undefined;
}
