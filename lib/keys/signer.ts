/** The interface for signing with an ed25519 key, wherever the key is. */

import { ed25519Signer, verifyEd25519 } from "./ed25519.ts";
import { pairKeys } from "./hybrid.ts";

/** A signature, or why the key cannot be used now. The reason contains no secret. */
export type SignResult =
  { readonly kind: "signed"; readonly signature: Uint8Array } | { readonly kind: "failed"; readonly reason: string };

export interface Signer {
  /** ed25519 or hybrid public key, 32 bytes. */
  readonly publicKey: Uint8Array;
  /** Signs at most 4,096 bytes, the limit of AWS KMS. The same bytes get the same first 64 bytes (RFC 8032). */
  readonly sign: (bytes: Uint8Array) => Promise<SignResult>;
}

export type OpenedKey =
  | { readonly kind: "opened"; readonly signer: Signer }
  /** Trying again later is always safe. */
  | { readonly kind: "failed"; readonly reason: string };

/** Creates a signer from a 32-byte seed. */
export function seedSigner(seed: Uint8Array): Signer {
  const { publicKey, sign } = ed25519Signer(seed);
  return { publicKey, sign: async (bytes) => ({ kind: "signed", signature: sign(bytes) }) };
}

/** Adds the ML-DSA-65 key of a 32-byte seed to an ed25519 signer. */
export function withSecondKey(first: Signer, secondSeed: Uint8Array): Signer {
  const { publicKey, prepare, complete } = pairKeys(first.publicKey, secondSeed);
  return {
    publicKey,
    async sign(bytes) {
      const prepared = prepare(bytes);
      const signed = await first.sign(prepared);
      return signed.kind === "failed" ? signed : { kind: "signed", signature: complete(prepared, signed.signature) };
    },
  };
}

/** Wraps a device's signer and verifies each signature, because the device's key may have been replaced. */
export function checkedSigner(publicKey: Uint8Array, sign: Signer["sign"]): Signer {
  return {
    publicKey,
    async sign(bytes) {
      const signed = await sign(bytes);
      return signed.kind === "failed" || verifyEd25519(publicKey, bytes, signed.signature)
        ? signed
        : { kind: "failed", reason: "the device signs with another key than before under this name" };
    },
  };
}
