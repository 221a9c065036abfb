/**
 * How gateways treat one bank, declared once. These fields are part of `spec.gateway.institutions[]` in the CRD and of
 * `institutions[]` in a gateway's configuration, and travel from one to the other unchanged
 * (docs/internals/architecture.md, Add a setting).
 */
import { z } from "zod";
import { profileNames } from "./schemes/releases.ts";

/** The forms of XML signature in a business application header. A bank registers exactly one. */
export const signatureForms = [
  "ExclusiveRSA",
  "InclusiveRSA",
  "C14N11RSA",
  "ExclusiveECDSA",
  "ThreeReferencesRSA",
] as const;
export type SignatureFormName = (typeof signatureForms)[number];

/** Fits within the default limits on a request's body: 100 kB in Express, and 1 MiB in nginx. */
export const defaultEntryBytes = 100_000;

/** All are optional, because a bank that only the genesis names is served without an entry of its own. */
export const bankSettings = z.strictObject({
  profile: z
    .enum(profileNames)
    .optional()
    .describe(
      "Scheme whose forms the institution's reports and deliveries have, the same at all its gateways. Default: plain ISO 20022.",
    ),
  signedHeaders: z
    .strictObject({
      form: z.enum(signatureForms).describe("The one form of XML signature that is accepted."),
      certificates: z
        .array(z.string())
        .min(1)
        .max(4)
        .describe("The signers' own certificates, PEM. List the old and the new one during a rotation."),
    })
    .optional()
    .describe("Refuses every document of the institution without a valid signature in its header."),
  maxEntryBytes: z
    .int()
    .min(16_000)
    .max(3 * 2 ** 20)
    .optional()
    .describe(
      `Largest feed entry and webhook body that the institution takes, in bytes of JSON, the same at all its gateways. If one payment alone is larger, the feed still delivers it whole, and a webhook is told where to fetch it. Default: ${defaultEntryBytes}.`,
    ),
});

export type BankSettings = Readonly<z.output<typeof bankSettings>>;
