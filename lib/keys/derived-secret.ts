/** Derives a secret from a key, also from one that never leaves its device. */
import type { KeyReference } from "./key-reference-parser.ts";
import type { Signer } from "./signer.ts";

export type DerivedSecret =
  { readonly kind: "ok"; readonly secret: Uint8Array } | { readonly kind: "failed"; readonly reason: string };

/**
 * Returns a seed itself, and for a device its signature of `label`, 64 bytes. Nothing else may have the label signed.
 * A device with randomized signatures is refused, because the secret would not come again.
 */
export async function deriveSecret(
  reference: KeyReference,
  { sign }: Signer,
  label: Uint8Array,
): Promise<DerivedSecret> {
  if (reference.kind === "seed") return { kind: "ok", secret: reference.seed };
  const signed = await sign(label);
  const again = await sign(label);
  if (signed.kind === "failed") return signed;
  if (again.kind === "failed") return again;
  // A second signature is randomized.
  const secret = signed.signature.subarray(0, 64);
  return Buffer.compare(secret, again.signature.subarray(0, 64)) === 0
    ? { kind: "ok", secret }
    : { kind: "failed", reason: "the device gives the same bytes another signature each time, against RFC 8032" };
}
