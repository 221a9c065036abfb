/**
 * Rules and namespaces that markets add to ISO 20022, as data; docs/integration/gateway.md shows them. A payment is checked by the
 * rules of the scheme that it names; a payment that names none is checked by ISO 20022's rules alone.
 */
import type { Transaction } from "./pacs008-types.ts";
import type { Finding } from "./reason-codes.ts";

/** One market's additions to ISO 20022. */
export interface Profile {
  readonly name: string;
  /** The documents that define the rules, with their versions. */
  readonly source: string;
  /** Namespace of the market's documents; its only group captures the ISO name of the message. */
  readonly namespace?: RegExp;
  /** Codes that select a payment; without `serviceLevel`, any service level does. */
  readonly payments?: { readonly serviceLevel?: string; readonly localInstrument: string };
  /** Time from an instant payment's acceptance by which it has settled, or never will, ms. */
  readonly timeLimit?: number;
  readonly rules?: ProfileRules;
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
      "EPC004-16 and EPC122-16 of 2025; addresses by EPC153-22 v2.1, from 2026-11-15; time by Regulation (EU) 2024/886, from 2025-10-09",
    payments: { serviceLevel: "SEPA", localInstrument: "INST" },
    timeLimit: 10_000,
    rules: {
      maxPayments: 1,
      currency: "EUR",
      chargeBearer: "SLEV",
      required: {
        "PmtId/TxId": "transactionId",
        AccptncDtTm: "acceptanceTime",
        "Dbtr/Nm": "debtorName",
        "DbtrAcct/Id/IBAN": "debtorIban",
        "Cdtr/Nm": "creditorName",
        "CdtrAcct/Id/IBAN": "creditorIban",
      },
      countries:
        "AD AL AT BE BG CH CY CZ DE DK EE ES FI FR GB GI GR HR HU IE IS IT LI LT LU LV MC MD ME MK MT NL NO PL PT RO RS SE SI " +
        "SK SM VA",
      address: { required: ["TwnNm", "Ctry"], maxLines: 2 },
    },
  },
  {
    name: "other instant payments",
    source: "the time of SCT Inst, for want of a scheme's own",
    payments: { localInstrument: "INST" },
    timeLimit: 10_000,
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

/** Returns the market whose payments have the codes in this XML of `PmtTpInf`. */
export function profileOf(paymentType: string): Profile | undefined {
  if (paymentType === "") return undefined;
  return PROFILES.find(({ payments }) => {
    if (payments === undefined) return false;
    const { serviceLevel, localInstrument } = payments;
    return (
      paymentType.includes(`<LclInstrm><Cd>${localInstrument}</Cd></LclInstrm>`) &&
      (serviceLevel === undefined || paymentType.includes(`<SvcLvl><Cd>${serviceLevel}</Cd></SvcLvl>`))
    );
  });
}

/** Returns the first rule of its market that a payment breaks; `count` is the number of payments in the file. */
export function checkProfile(profile: Profile | undefined, payment: Transaction, count: number): Finding | undefined {
  const { rules, payments } = profile ?? {};
  if (rules === undefined || payments === undefined) return undefined;
  const { localInstrument } = payments;
  const { maxPayments, currency, chargeBearer } = rules;
  const of = `of a payment that is ${localInstrument}`;
  if (count > maxPayments)
    return {
      code: "AM18",
      element: "PmtTpInf/LclInstrm",
      message: `a file has ${maxPayments} ${localInstrument} at most`,
    };
  const missing = Object.entries(rules.required).find(([, field]) => payment[field] === undefined)?.[0];
  if (missing !== undefined) return { code: "CH21", element: missing, message: `the element ${of} is missing` };
  if (payment.currency !== currency)
    return { code: "AM03", element: "IntrBkSttlmAmt/@Ccy", message: `the currency ${of} is ${currency}` };
  if (payment.chargeBearer !== chargeBearer)
    return { code: "CH16", element: "ChrgBr", message: `the code ${of} is ${chargeBearer}` };
  for (const [element, iban = ""] of [
    ["DbtrAcct/Id/IBAN", payment.debtorIban],
    ["CdtrAcct/Id/IBAN", payment.creditorIban],
  ] as const)
    if (!rules.countries.includes(iban.slice(0, 2)))
      return { code: "AG03", element, message: `the account's country has no payments that are ${localInstrument}` };
  return checkAddresses(rules, payment.parties);
}

const PARTIES = /<(UltmtDbtr|InitgPty|Dbtr|Cdtr|UltmtCdtr)>(.*?)<\/\1>/gs;

function checkAddresses({ address }: ProfileRules, parties: string): Finding | undefined {
  // Supplementary data is left out, because its elements may have the same names.
  const [own = ""] = parties.split("<SplmtryData>", 1);
  for (const [, party = "", content = ""] of own.matchAll(PARTIES)) {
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
