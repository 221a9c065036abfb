/** Lengths of the signatures of institutions, delegates and governance (`lib/keys/hybrid.ts`). */
import { z } from "zod";
import { hasSecondKey, hybridSignatureLength } from "../../lib/keys/hybrid-layout.ts";

export { hasSecondKey };

export const maxSignatureLength = hybridSignatureLength;
/** Bytes that a second key adds after the Ed25519 signature. */
export const secondPartLength = maxSignatureLength - 64;

export const signatureLengthOf = (key: Uint8Array | string): number => (hasSecondKey(key) ? maxSignatureLength : 64);

/** A signature, hexadecimal. */
export const signatureSchema = z
  .string()
  .regex(
    new RegExp(`^[0-9a-f]{128}([0-9a-f]{${2 * secondPartLength}})?$`),
    `must be 64 or ${maxSignatureLength} bytes as lower-case hexadecimal`,
  );

export const missingSecondSignature = "the signer has registered a second key, and its ML-DSA-65 signature is missing";
