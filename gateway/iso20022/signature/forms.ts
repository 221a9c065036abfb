/** The forms of XML signature in a business application header. A bank registers exactly one. */

import type { SignatureFormName } from "../../../protocol/bank-settings.ts";
import type { Finding } from "../reason-codes.ts";

export interface SignatureForm {
  readonly canonicalization: "exclusive" | "inclusive" | "1.1";
  /** With SHA-256. */
  readonly key: "rsa" | "ec";
  /** `whole`: one enveloped reference. `parts`: one each to `KeyInfo`, the header and, without a URI, the document. */
  readonly references: "whole" | "parts";
}

export const SIGNATURE_FORMS: Readonly<Record<SignatureFormName, SignatureForm>> = {
  ExclusiveRSA: { canonicalization: "exclusive", key: "rsa", references: "whole" },
  InclusiveRSA: { canonicalization: "inclusive", key: "rsa", references: "whole" },
  C14N11RSA: { canonicalization: "1.1", key: "rsa", references: "whole" },
  ExclusiveECDSA: { canonicalization: "exclusive", key: "ec", references: "whole" },
  ThreeReferencesRSA: { canonicalization: "exclusive", key: "rsa", references: "parts" },
};

/** A signed document is verified in one step, which delays all other requests. */
export const MAX_SIGNED_BYTES = 256 * 1024;

/** Returns the canonical XML that was signed, which alone may be read, or the fault. */
export type VerifySignature = (document: Uint8Array) => Uint8Array | Finding;
