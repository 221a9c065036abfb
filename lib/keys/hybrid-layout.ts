/** The bytes of hybrid keys and signatures (docs/reference/formats.md, Hybrid signatures). */

/** The first bytes of a key that stands for an Ed25519 key together with an ML-DSA-65 key, hexadecimal. */
export const hybridKeyTag = "ed0d5a65";
const tagValue = Number.parseInt(hybridKeyTag, 16);

/** Offsets in a hybrid signature, which begins with the Ed25519 signature. Its length keeps records aligned. */
export const hybridOffset = { algorithm: 64, firstKey: 67, secondKey: 99, secondSignature: 2_051 } as const;
export const hybridSignatureLength = 5_360;

/** Returns whether a public key (32 bytes, or hexadecimal) requires a second signature. */
export function hasSecondKey(key: Uint8Array | string): boolean {
  if (typeof key === "string") return key.startsWith(hybridKeyTag);
  return ((key[0]! << 24) | (key[1]! << 16) | (key[2]! << 8) | key[3]!) >>> 0 === tagValue;
}
