/**
 * Spares tests the BLS arithmetic whose result their own process already knows. Test chains share their members, so the
 * same ballots are signed again and again. A signature that this process made, or a sum of such,
 * is valid for exactly that message and those keys. Everything else goes to the library, so every byte and every verdict
 * stays the same.
 */
import blst from "@chainsafe/blst";
import { LRUCache } from "lru-cache";

const max = 10_000;
/** For each signature or sum, who signed what: one `claimOf` for each part. */
const claims = new LRUCache<string, readonly string[]>({ max });
/** By `claimOf`. BLS is deterministic: a key has one signature for a message. */
const signatures = new LRUCache<string, blst.Signature>({ max });
const publicKeys = new WeakMap<blst.SecretKey, blst.PublicKey>();
let isTrusted = true;

/** Without trust, as in tests of the cryptography, the library does all the work. */
export function trustKnownSignatures(trust: boolean): void {
  isTrusted = trust;
}

const hexOf = (bytes: Uint8Array) => Buffer.from(bytes).toString("hex");
const claimOf = (key: blst.PublicKey, message: Uint8Array) => `${key.toHex()} ${hexOf(message)}`;

function isKnown(message: Uint8Array, keys: readonly blst.PublicKey[], signature: blst.Signature): boolean {
  if (!isTrusted || keys.length === 0) return false;
  const wanted = keys.map((key) => claimOf(key, message)).sort();
  return claims.get(signature.toHex())?.join() === wanted.join();
}

const { sign } = blst.SecretKey.prototype;
const { aggregateSignatures, fastAggregateVerify, verify } = blst;

blst.SecretKey.prototype.sign = function (message) {
  const key = publicKeys.get(this) ?? this.toPublicKey();
  publicKeys.set(this, key);
  const claim = claimOf(key, message);
  const signature = (isTrusted && signatures.get(claim)) || sign.call(this, message);
  signatures.set(claim, signature);
  claims.set(signature.toHex(), [claim]);
  return signature;
};

blst.aggregateSignatures = (parts, checksGroup) => {
  const sum = aggregateSignatures(parts, checksGroup);
  const claimed = parts.map((signature) => claims.get(signature.toHex()));
  if (claimed.every((claim) => claim !== undefined)) claims.set(sum.toHex(), claimed.flat().sort());
  return sum;
};

blst.fastAggregateVerify = (message, keys, signature, ...checks) =>
  isKnown(message, keys, signature) || fastAggregateVerify(message, keys, signature, ...checks);

blst.verify = (message, key, signature, ...checks) =>
  isKnown(message, [key], signature) || verify(message, key, signature, ...checks);
