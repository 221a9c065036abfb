/** A model of ML-DSA like that of `ed25519.ts`, with the real lengths. Real signatures are randomized, and no seed would replay. */
import { hash } from "node:crypto";
import type { MlDsaSigner } from "../../../lib/keys/ml-dsa.ts";

export const mlDsaPublicKeyLength = 1_952;
export const mlDsaSignatureLength = 3_309;

const signatureOf = (publicKey: Uint8Array, message: Uint8Array) =>
  Buffer.alloc(mlDsaSignatureLength, hash("sha256", Buffer.concat([publicKey, message]), "buffer"));

export function mlDsaSigner(seed: Uint8Array): MlDsaSigner {
  const publicKey = Buffer.alloc(mlDsaPublicKeyLength, hash("sha256", seed, "buffer"));
  return { publicKey, sign: (message) => signatureOf(publicKey, message) };
}

export function verifyMlDsa(publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array): boolean {
  return publicKey.length === mlDsaPublicKeyLength && signatureOf(publicKey, message).equals(signature);
}
