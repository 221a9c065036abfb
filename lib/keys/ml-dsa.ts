/** ML-DSA-65 (FIPS 204) with raw keys and an empty context. A private key is its 32-byte seed. */

import { createPrivateKey, createPublicKey, sign, verify } from "node:crypto";
import { createPublicKeyCache } from "./public-key-cache.ts";

export const mlDsaPublicKeyLength = 1_952;
export const mlDsaSignatureLength = 3_309;

// DER prefixes of PKCS #8 with only the seed, and of SubjectPublicKeyInfo (RFC 9881).
const privatePrefix = Buffer.from("3034020100300b060960864801650304031204228020", "hex");
const publicPrefix = Buffer.from("308207b2300b0609608648016503040312038207a100", "hex");

export interface MlDsaSigner {
  readonly publicKey: Uint8Array;
  /** Randomized: two signatures of one message differ. */
  sign(message: Uint8Array): Uint8Array;
}

/** Creates a signer from a 32-byte seed. */
export function mlDsaSigner(seed: Uint8Array): MlDsaSigner {
  const key = createPrivateKey({ key: Buffer.concat([privatePrefix, seed]), format: "der", type: "pkcs8" });
  const publicKey = createPublicKey(key).export({ format: "der", type: "spki" }).subarray(publicPrefix.length);
  return { publicKey, sign: (message) => sign(null, message, key) };
}

/** Each key takes about 12 kB. */
const publicKeyObject = createPublicKeyCache(publicPrefix, 1_024);

/** Returns false also for a key or signature of the wrong length. */
export function verifyMlDsa(publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array): boolean {
  if (publicKey.length !== mlDsaPublicKeyLength || signature.length !== mlDsaSignatureLength) return false;
  return verify(null, message, publicKeyObject(publicKey), signature);
}
