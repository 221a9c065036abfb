/**
 * Proofs of possession for governance keys. A proof is one word of text, `CHAIN.KEY.EXPIRY.SIGNATURE`, so that it passes
 * through mail, shells and YAML unchanged. It names its chain and expires, so a proof from a test chain, or of a key that
 * was lost long ago, convinces nobody.
 */
import { sha256 } from "@noble/hashes/sha2.js";
import { hexToBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import { z } from "zod";
import { concat } from "../../../codec/binary-reader-writer.ts";
import { domain } from "../../../codec/certificate.ts";
import { maxSignatureLength } from "../../../codec/signature.ts";

/** What the holder of a key states: until `expiresAt`, it agrees to become a governor of the chain. */
export interface KeyClaim {
  /** The chain's id or, before it is founded, its name. Names are shorter than ids, so neither passes for the other. */
  readonly chain: string;
  /** ed25519 or hybrid public key, hexadecimal. */
  readonly key: string;
  /** ms since the Unix epoch. */
  readonly expiresAt: number;
}

export type VerifySignature = (key: Uint8Array, message: Uint8Array, signature: Uint8Array) => boolean;

/** A proof that is made now outlasts a proposal that is opened within a week, ms. */
export const keyProofLifetimeMs = 14 * 86_400_000;

const hybridCharacters = Math.ceil((4 * maxSignatureLength) / 3);
const layout = new RegExp(
  `^[A-Za-z0-9-]{1,64}\\.[0-9a-f]{64}\\.[1-9]\\d{0,14}\\.([\\w-]{86}|[\\w-]{${hybridCharacters}})$`,
);

export const keyProofSchema = z.string().regex(layout, "must be a whole line that `swarm key prove` has printed");

const textOf = ({ chain, key, expiresAt }: KeyClaim) => `${chain}.${key}.${expiresAt}`;

/** Returns the 32 bytes that the key signs. */
export const claimBytes = (claim: KeyClaim): Uint8Array =>
  sha256(concat(domain("governor-possession"), utf8ToBytes(textOf(claim))));

/** Returns the proof. `sign` gets `claimBytes`. */
export const proveKey = (claim: KeyClaim, sign: (bytes: Uint8Array) => Uint8Array): string =>
  `${textOf(claim)}.${sign(claimBytes(claim)).toBase64({ alphabet: "base64url", omitPadding: true })}`;

/** Returns the key that a proof names. It does not check the proof. */
export const keyOfProof = (proof: string): string | undefined => proof.split(".")[1];

/**
 * Returns why the proofs do not show that the key can sign, and what to do; "" if they do. Only the first that names the
 * key counts. `time`: ms since the Unix epoch.
 */
export function checkKeyProof(
  key: string,
  proofs: readonly string[] = [],
  { chain, time }: { readonly chain: string; readonly time: number },
  verify: VerifySignature,
): string {
  const refusal = (fault: string) =>
    `the new governance key ${key.slice(0, 16)}… ${fault}: compare the key with its holder's, who makes a proof with \`swarm key prove FILE --chain ${chain}\``;
  const proof = proofs.find((each) => keyOfProof(each) === key);
  if (proof === undefined) return refusal("has no proof that it can sign");
  if (!layout.test(proof)) return refusal("has an incomplete proof");
  const [named, , expiry, encoded = ""] = proof.split(".");
  const expiresAt = Number(expiry);
  if (named !== chain) return refusal("has a proof for another chain");
  if (time >= expiresAt) return refusal("has an expired proof");
  const signature = Uint8Array.fromBase64(encoded, { alphabet: "base64url" });
  return verify(hexToBytes(key), claimBytes({ chain, key, expiresAt }), signature)
    ? ""
    : refusal("has a proof that it did not sign");
}
