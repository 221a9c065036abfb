/** The releases of schemes' rules that this build knows. "Secondary": the scheme's own document was not at hand. */
import type { SchemeReleases } from "../../protocol/schemes/releases.ts";

const words = (text: string) => text.split(" ");

const SEPA_COUNTRIES = words(
  "AD AL AT BE BG CH CY CZ DE DK EE ES FI FR GB GI GR HR HU IE IS IT LI LT LU LV MC MD ME MK MT NL NO PL PT RO RS SE " +
    "SI SK SM VA",
);

/** The scheme's list is that of EPC059-18. Which of its codes stands for one of ours is our own choice. */
const SCT_INST_REASONS = [
  { code: "AB06", replaces: ["AB03"] },
  { code: "AB10", replaces: ["AB04"] },
  { code: "AC01", replaces: ["AC03"] },
  { code: "AG02", replaces: ["AG03"] },
  { code: "AM02", replaces: words("AM01 AM09 AM14") },
  { code: "AM05", replaces: words("DU01 DU03 DUPL") },
  { code: "AM23", replaces: words("AM04 AM21") },
  { code: "DNOR", replaces: words("AC02 DS0H") },
  { code: "FF01", replaces: words("AM03 AM10 AM12 AM18 BE09 BE15 CH16 CH17 CH20 CH21 DT01 DT04") },
  { code: "RC01", replaces: ["AGNT"] },
  { code: "TM01", replaces: ["DT05"] },
  ...words("AB05 AB07 AB08 AB09 AC04 AC06 AG01 AG09 AG10 AG11 BE04 CNOR MD07 MS02 MS03 RR01 RR02 RR03 RR04").map(
    (code) => ({ code }),
  ),
];

/**
 * The default of `schemeReleases.checkedUntil`. Schemes change their rules each November, and the releases below say
 * nothing of that month in this year. Move it with each comparison of them with the schemes' announcements.
 */
export const RULES_CHECKED_UNTIL = "2027-11-01";

export const BUILT_IN_RELEASES = {
  payments: [
    {
      scheme: "SCT",
      release: "2025",
      source: "EPC115-06, secondary",
      rules: {
        currencies: ["EUR"],
        maxAmount: "999999999.99",
        chargeBearer: "SLEV",
        requiredElements: ["PmtId/TxId", "DbtrAcct/Id/IBAN", "CdtrAcct/Id/IBAN"],
        maxNameLength: 70,
        maxAddressLines: 2,
      },
    },
    { scheme: "SCT", release: "8.0", source: "EPC409-09", rules: { ibanCountries: SEPA_COUNTRIES } },
    // Version 2.1 had ended unstructured addresses on 2026-11-15. The EPC withdrew that date, and has set no other yet.
    { scheme: "SCT", release: "2.2", source: "EPC153-22, secondary", rules: { addresses: "AnyForm" } },
    {
      scheme: "SCTInst",
      release: "2025",
      source: "EPC004-16 and EPC122-16, secondary",
      rules: { timeLimitMs: 7_000, maxPayments: 1, requiredElements: ["AccptncDtTm"] },
    },
    {
      scheme: "FedNow",
      release: "2026",
      source: "FedNow Service Operating Procedures, secondary",
      rules: { currencies: ["USD"], timeLimitMs: 20_000, maxNameLength: 140 },
    },
    {
      scheme: "Instant",
      release: "2024/886",
      source: "the payer's time limit in that regulation of the EU",
      rules: { timeLimitMs: 10_000 },
    },
  ],
  profiles: [
    {
      scheme: "SCTInst",
      release: "2025",
      source: "EPC122-16 and EPC059-18, secondary",
      rules: { returns: "One", settledStatus: "ACCP", reasonCodes: SCT_INST_REASONS },
    },
    {
      scheme: "FedNow",
      release: "2026",
      source: "message specifications, secondary",
      rules: { headerVersion: "head.001.001.02" },
    },
    {
      scheme: "Fedwire",
      release: "2025",
      source: "its schemas; returns secondary",
      rules: { headerVersion: "head.001.001.03" },
    },
    {
      scheme: "T2",
      release: "R2026.JUN",
      source: "UDFS and change request T2-0132-SYS, secondary",
      rules: { headerVersion: "head.001.001.04", receiptVersion: "camt.025.001.07" },
    },
  ],
} satisfies SchemeReleases;
