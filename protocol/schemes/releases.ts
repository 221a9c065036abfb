/**
 * Releases of payment schemes' rules. The gateway's own have this form too, so an operator can add a later one in the
 * manifest (docs/integration/gateway.md, Change a scheme's rules).
 */
import { z } from "zod";

/** The schemes that a payment can name. `Instant`: any other with the local instrument `INST`. */
export const marketNames = ["SCTInst", "FedNow", "Instant", "SCT"] as const;
export type MarketName = (typeof marketNames)[number];

/** The schemes in whose forms a bank can get its reports and deliveries. */
export const profileNames = ["SCTInst", "FedNow", "Fedwire", "T2"] as const;
export type ProfileName = (typeof profileNames)[number];

/** Elements of a payment that ISO 20022 leaves optional, and a scheme may demand. */
const demandableElements = ["PmtId/UETR", "PmtId/TxId", "AccptncDtTm", "DbtrAcct/Id/IBAN", "CdtrAcct/Id/IBAN"] as const;
export type DemandableElement = (typeof demandableElements)[number];

const code = (pattern: RegExp, length: number) => z.string().max(length).regex(pattern);
const reasonCode = () => code(/^[A-Z0-9]{4}$/, 4);

const identity = {
  release: z.string().min(1).max(64).describe("The release's name or version."),
  source: z.string().min(1).max(256).describe("The document that states these rules."),
};
const firstDay = () => code(/^[0-9]{4}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])$/, 10).optional();

const paymentRules = z
  .strictObject({
    timeLimitMs: z
      .int()
      .min(1_000)
      .max(60_000)
      .describe("Time within which an instant payment settles. Not for `SCT`."),
    maxPayments: z.int().min(1).max(1_000_000).describe("Most payments in a file."),
    currencies: z
      .array(code(/^[A-Z]{3}$/, 3))
      .min(1)
      .max(32)
      .describe("The currencies in which a payment may settle."),
    maxAmount: code(/^[0-9]{1,18}([.][0-9]{1,5})?$/, 24).describe(
      "Largest payment, in the major unit of its currency, such as `100000.00`.",
    ),
    chargeBearer: z.enum(["DEBT", "CRED", "SHAR", "SLEV"]).describe("The only `ChrgBr`."),
    requiredElements: z.array(z.enum(demandableElements)).max(8).describe("Elements that each payment must have."),
    ibanCountries: z
      .array(code(/^[A-Z]{2}$/, 2))
      .max(256)
      .describe("The countries that the debtor's and the creditor's IBAN may have."),
    maxNameLength: z.int().min(1).max(140).describe("Longest name of a party. Debtor and creditor then need one."),
    maxAddressLines: z.int().min(0).max(7).describe("Most `AdrLine` in an address."),
    addresses: z
      .enum(["AnyForm", "Structured"])
      .describe("An address needs `TwnNm` and `Ctry`. With `AnyForm`, lines with at most a `Ctry` pass too."),
  })
  .partial();

const documentRules = z
  .strictObject({
    headerVersion: z
      .enum(["head.001.001.01", "head.001.001.02", "head.001.001.03", "head.001.001.04"])
      .describe("Version of the header. `SCTInst` has none."),
    receiptVersion: z.enum(["camt.025.001.05", "camt.025.001.07"]).describe("Version of receipts."),
    settledStatus: z.enum(["ACSC", "ACCP"]).describe("The status of a settled payment."),
    returns: z.enum(["One", "Several"]).describe("Whether the bank may return one payment in several parts."),
    reasonCodes: z
      .array(
        z.strictObject({
          code: reasonCode().describe("A code that the scheme admits in a `pacs.002`."),
          replaces: z.array(reasonCode()).max(32).optional().describe("Other codes that are reported as this one."),
        }),
      )
      .max(128)
      .describe("The scheme's whole list of reasons. Any other is reported as `MS03`. Empty: ISO 20022's own codes."),
  })
  .partial();

export type PaymentRules = z.output<typeof paymentRules>;
export type DocumentRules = z.output<typeof documentRules>;

/** Each release changes the rules that it names, from its first day on. */
export const schemeReleases = z.strictObject({
  checkedUntil: firstDay().describe(
    "The day up to which you know that the schemes change no other rules, YYYY-MM-DD. The alert RenewalDue asks for the next check 60 days before it. Default: the day up to which this release knows that.",
  ),
  payments: z
    .array(
      z.strictObject({
        scheme: z.enum(marketNames).describe("The scheme that payments name. `SCTInst` also has the rules of `SCT`."),
        ...identity,
        from: firstDay().describe("The first settlement date that it applies to, YYYY-MM-DD. Default: all dates."),
        rules: paymentRules.describe("The rules that it changes."),
      }),
    )
    .max(32)
    .optional()
    .describe("Changes to the rules by which payments are checked."),
  profiles: z
    .array(
      z.strictObject({
        scheme: z.enum(profileNames).describe("The institutions' `profile`."),
        ...identity,
        from: firstDay().describe("The first day, in UTC, on which documents are so written. Default: at once."),
        rules: documentRules.describe("The rules that it changes."),
      }),
    )
    .max(32)
    .optional()
    .describe("Changes to the forms of reports and deliveries."),
});

export type SchemeReleases = z.output<typeof schemeReleases>;
