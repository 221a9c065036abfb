/**
 * Spares tests the pairing for a sum of BLS signatures that their own process made: it is valid for exactly that message
 * and those keys. Everything else goes to the library, so every byte and every verdict stays the same.
 */
import blst from "@chainsafe/blst";
import { LRUCache } from "lru-cache";

/** For each signature or sum, who signed what: one `claimOf` for each part. */
const claims = new LRUCache<string, readonly string[]>({ max: 10_000 });
const publicKeys = new WeakMap<blst.SecretKey, blst.PublicKey>();

const claimOf = (key: blst.PublicKey, message: Uint8Array) => `${key.toHex()} ${Buffer.from(message).toString("hex")}`;

const { sign } = blst.SecretKey.prototype;
const { aggregateSignatures, fastAggregateVerify } = blst;

blst.SecretKey.prototype.sign = function (message) {
  const key = publicKeys.get(this) ?? this.toPublicKey();
  publicKeys.set(this, key);
  const signature = sign.call(this, message);
  claims.set(signature.toHex(), [claimOf(key, message)]);
  return signature;
};

blst.aggregateSignatures = (signatures, checksGroup) => {
  const sum = aggregateSignatures(signatures, checksGroup);
  const parts = signatures.map((signature) => claims.get(signature.toHex()));
  if (parts.every((part) => part !== undefined)) claims.set(sum.toHex(), parts.flat().sort());
  return sum;
};

/** Without trust, as in tests of the cryptography, the library verifies every sum. */
export function trustKnownSignatures(isTrusted: boolean): void {
  blst.fastAggregateVerify = isTrusted ? verifyUnlessKnown : fastAggregateVerify;
}

const verifyUnlessKnown: typeof fastAggregateVerify = (message, keys, signature, checksGroup) => {
  const wanted = keys.map((key) => claimOf(key, message)).sort();
  if (keys.length > 0 && claims.get(signature.toHex())?.join() === wanted.join()) return true;
  return fastAggregateVerify(message, keys, signature, checksGroup);
};
