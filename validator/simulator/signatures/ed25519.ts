/**
 * A cheap model of ed25519 signatures for the simulator (`install.ts`): a signature is a hash of the public key and the
 * message. It is trivially forgeable, and only detects corrupted or mismatched signatures.
 */
import { hash } from "node:crypto";
import type { Ed25519Signer } from "../../../lib/keys/ed25519.ts";

const signatureOf = (publicKey: Uint8Array, message: Uint8Array) =>
  hash("sha512", Buffer.concat([publicKey, message]), "buffer");

export function ed25519Signer(seed: Uint8Array): Ed25519Signer {
  const publicKey = hash("sha512", seed, "buffer").subarray(0, 32);
  return { publicKey, sign: (message) => signatureOf(publicKey, message) };
}

export function verifyEd25519(publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array): boolean {
  return publicKey.length === 32 && signatureOf(publicKey, message).equals(signature);
}
