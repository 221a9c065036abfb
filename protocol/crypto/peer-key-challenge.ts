/** Proves on a connection that the process at the other end holds its peer key: it signs the caller's random bytes. */

import { type Ed25519Signer, verifyEd25519 } from "../../lib/keys/ed25519.ts";
import { domain } from "../codec/certificate.ts";
import { sha256 } from "./hash.ts";

/** Length of a challenge in bytes. */
export const challengeLength = 32;

const challengeDigest = (blsKey: Uint8Array, peerKey: Uint8Array, challenge: Uint8Array) =>
  sha256(domain("identity"), challenge, blsKey, peerKey);

/** Returns a signature of 64 bytes. Its domain keeps a chosen challenge from passing for another signed message. */
export function signChallenge(peer: Ed25519Signer, blsKey: Uint8Array, challenge: Uint8Array): Uint8Array {
  return peer.sign(challengeDigest(blsKey, peer.publicKey, challenge));
}

/** Returns whether the holder of the peer key signed this challenge for these keys; false for malformed keys. */
export function verifyChallenge(
  keys: { readonly blsKey: Uint8Array; readonly peerKey: Uint8Array },
  challenge: Uint8Array,
  signature: Uint8Array,
): boolean {
  const { blsKey, peerKey } = keys;
  if (blsKey.length !== 48 || peerKey.length !== 32 || challenge.length !== challengeLength) return false;
  return verifyEd25519(peerKey, challengeDigest(blsKey, peerKey, challenge), signature);
}
