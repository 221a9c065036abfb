/**
 * Signatures of institutions, delegates and governance: Ed25519, with ML-DSA-65 if the signer has a second key
 * (docs/decisions/cryptography.md). A hybrid public key is a tagged hash of both keys, which each signature carries.
 */
import { hash, randomBytes } from "node:crypto";
import { type Ed25519Signer, ed25519Signer, verifyEd25519 } from "./ed25519.ts";
import { hasSecondKey, hybridKeyTag, hybridOffset, hybridSignatureLength } from "./hybrid-layout.ts";
import { parseReference } from "./key-reference-parser.ts";
import { mlDsaSigner, verifyMlDsa } from "./ml-dsa.ts";

/** The algorithm byte, and two reserved ones. */
const mlDsa65 = Buffer.of(1, 0, 0);

const digestOf = (domain: string, ...parts: readonly Uint8Array[]) =>
  hash("sha256", Buffer.concat([Buffer.from(`validator-swarm/v1/${domain}`), ...parts]), "buffer");

const hybridKeyOf = (keys: Uint8Array) =>
  Uint8Array.of(...Buffer.from(hybridKeyTag, "hex"), ...digestOf("hybrid-key", keys).subarray(0, 28));

/** Covers both keys, so that the first signature is valid neither alone nor with another second key. */
const firstDigest = (key: Uint8Array, message: Uint8Array) => digestOf("first-signature", key, message);

/** Covers the first signature, so that forging Ed25519 cannot give a signed message another hash. */
const secondDigest = (digest: Uint8Array, first: Uint8Array) => digestOf("second-signature", digest, first);

/** Adds a second key to an Ed25519 public key: the latter signs `prepare(message)`, and `complete` adds the rest. */
export function pairKeys(firstKey: Uint8Array, secondSeed: Uint8Array) {
  const second = mlDsaSigner(secondSeed);
  const keys = Buffer.concat([mlDsa65, firstKey, second.publicKey]);
  const publicKey = hybridKeyOf(keys);
  return {
    publicKey,
    prepare: (message: Uint8Array): Uint8Array => firstDigest(publicKey, message),
    complete: (prepared: Uint8Array, first: Uint8Array): Uint8Array =>
      Buffer.concat([first, keys, second.sign(secondDigest(prepared, first))]),
  };
}

/** Creates a signer from 32-byte seeds; plain Ed25519 without the second. Only 64 bytes of a signature are deterministic. */
export function hybridSigner(seed: Uint8Array, secondSeed?: Uint8Array): Ed25519Signer {
  const first = ed25519Signer(seed);
  if (!secondSeed) return first;
  const { publicKey, prepare, complete } = pairKeys(first.publicKey, secondSeed);
  return {
    publicKey,
    sign(message) {
      const prepared = prepare(message);
      return complete(prepared, first.sign(prepared));
    },
  };
}

/** Returns the text of a key file with a new second key. `firstKey`: a seed, or a reference to a key in a device. */
export const generateKeyFile = (firstKey = randomBytes(32).toString("hex")): string =>
  `${firstKey}\nml-dsa-65:${randomBytes(32).toString("hex")}\n`;

/** Creates a signer from the text of a key file. Throws unless it holds seeds. */
export function keyFileSigner(text: string): Ed25519Signer {
  const read = parseReference(text);
  if (read.kind !== "ok" || read.reference.kind !== "seed") throw new Error("the key file holds no seed");
  return hybridSigner(read.reference.seed, read.reference.secondSeed);
}

/** Returns the hybrid key under which both parts of the signature are valid; undefined if there is none. */
export function recoverHybridKey(message: Uint8Array, signature: Uint8Array): Uint8Array | undefined {
  const { algorithm, firstKey, secondKey, secondSignature } = hybridOffset;
  const part = (from: number, to?: number) => signature.subarray(from, to);
  if (signature.length !== hybridSignatureLength || !mlDsa65.equals(part(algorithm, firstKey))) return undefined;
  const key = hybridKeyOf(part(algorithm, secondSignature));
  const digest = firstDigest(key, message);
  const first = part(0, algorithm);
  const isValid =
    verifyEd25519(part(firstKey, secondKey), digest, first) &&
    verifyMlDsa(part(secondKey, secondSignature), secondDigest(digest, first), part(secondSignature));
  return isValid ? key : undefined;
}

/** Returns whether the holder of a registered key signed. The key alone decides whether two signatures are required. */
export function verifySignature(key: Uint8Array, message: Uint8Array, signature: Uint8Array): boolean {
  if (!hasSecondKey(key)) return verifyEd25519(key, message, signature);
  const signer = recoverHybridKey(message, signature);
  return signer !== undefined && Buffer.compare(signer, key) === 0;
}
