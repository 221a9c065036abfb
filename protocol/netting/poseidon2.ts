/**
 * Poseidon2 over the scalar field of BLS12-381, as in gnark-crypto 0.19.0: width 2, 8 full rounds around 56 partial ones.
 * gnark derives its own round constants, so other implementations give other hashes.
 */
import { keccak_256 } from "@noble/hashes/sha3.js";

/** The order of BLS12-381's groups. */
export const fieldOrder = 0x73eda753299d7d483339d80809a1d80553bda402fffe5bfeffffffff00000001n;

export const isFieldElement = (value: bigint): boolean => value >= 0n && value < fieldOrder;
/** Reads big-endian bytes. The result is not reduced. */
export const fieldFromBytes = (bytes: Uint8Array): bigint => BigInt(`0x0${Buffer.from(bytes).toString("hex")}`);

function deriveRoundConstants() {
  let seed = keccak_256(Buffer.from("Poseidon2-BLS12_381[t=2,rF=8,rP=56,d=5]"));
  const next = () => {
    seed = keccak_256(seed);
    return fieldFromBytes(seed) % fieldOrder;
  };
  return Array.from({ length: 64 }, (_, round) => [next(), round < 4 || round >= 60 ? next() : undefined] as const);
}
let roundConstants: ReturnType<typeof deriveRoundConstants> | undefined;

function sBox(value: bigint): bigint {
  const square = (value * value) % fieldOrder;
  return (square * square * value) % fieldOrder;
}

/** Hashes two field elements to one, in about 0.1 ms. */
export function compress(left: bigint, right: bigint): bigint {
  roundConstants ??= deriveRoundConstants();
  let a = 2n * left + right;
  let b = left + 2n * right;
  for (const [first, second] of roundConstants) {
    a = sBox(a + first);
    if (second !== undefined) b = sBox(b + second);
    const sum = a + b;
    a += sum;
    b += second === undefined ? sum + b : sum;
  }
  return (b + right) % fieldOrder;
}
