/**
 * A model of BLS signatures for the simulator, a thousand times cheaper: sums of signatures over one message verify
 * with the sum of the keys, and nothing else does. A public key equals its secret, so it is trivially forgeable. It has
 * the names and lengths of `@chainsafe/blst`, which it replaces (`install.ts`).
 */

/** Order of the group, a prime. */
const order = 2n ** 61n - 1n;

const secretOf = (bytes: Uint8Array) => numberAt(bytes, 0) % order;
/** Messages are digests, so they need no hashing. */
const pointOf = secretOf;

function numberAt(bytes: Uint8Array, offset: number): bigint {
  return new DataView(bytes.buffer, bytes.byteOffset).getBigUint64(offset);
}

/** Encodes a number of the group in the length of the real point. */
function encode(value: bigint, length: number): Uint8Array {
  const bytes = new Uint8Array(length);
  new DataView(bytes.buffer).setBigUint64(0, value);
  return bytes;
}

/** Throws for bytes that are no point, like the real library. */
function decode(bytes: Uint8Array): bigint {
  const value = numberAt(bytes, 0);
  if (value >= order || bytes.some((byte, i) => i >= 8 && byte !== 0)) throw new Error("no point of the group");
  return value;
}

class SecretKey {
  readonly #secret: bigint;
  private constructor(secret: bigint) {
    this.#secret = secret;
  }
  static fromKeygen(entropy: Uint8Array): SecretKey {
    return new SecretKey(secretOf(entropy));
  }
  toPublicKey(): PublicKey {
    return new PublicKey(this.#secret);
  }
  sign(message: Uint8Array): Signature {
    return new Signature((this.#secret * pointOf(message)) % order);
  }
}

class PublicKey {
  readonly value: bigint;
  constructor(value: bigint) {
    this.value = value;
  }
  static fromBytes(bytes: Uint8Array): PublicKey {
    return new PublicKey(decode(bytes));
  }
  toBytes(): Uint8Array {
    return encode(this.value, 48);
  }
}

class Signature {
  readonly value: bigint;
  constructor(value: bigint) {
    this.value = value;
  }
  static fromBytes(bytes: Uint8Array): Signature {
    return new Signature(decode(bytes));
  }
  toBytes(): Uint8Array {
    return encode(this.value, 96);
  }
}

const sum = (points: readonly { readonly value: bigint }[]) =>
  points.reduce((total, { value }) => total + value, 0n) % order;

function verify(message: Uint8Array, key: PublicKey, signature: Signature): boolean {
  return (key.value * pointOf(message)) % order === signature.value;
}

const aggregatePublicKeys = (keys: readonly PublicKey[]) => new PublicKey(sum(keys));

export default {
  SecretKey,
  PublicKey,
  Signature,
  verify,
  aggregatePublicKeys,
  aggregateSignatures: (signatures: readonly Signature[]) => new Signature(sum(signatures)),
  fastAggregateVerify: (message: Uint8Array, keys: readonly PublicKey[], signature: Signature) =>
    verify(message, aggregatePublicKeys(keys), signature),
  verifyMultipleAggregateSignatures: (
    sets: readonly { readonly msg: Uint8Array; readonly pk: PublicKey; readonly sig: Signature }[],
  ) => sets.every(({ msg, pk, sig }) => verify(msg, pk, sig)),
};
