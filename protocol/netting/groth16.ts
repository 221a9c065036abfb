/** Verifies a cycle's Groth16 proof on BLS12-381. It uses no randomness, so all validators reach one verdict. */
import type { G1 } from "mcl-wasm";
import { createCache } from "../../lib/cache.ts";
import { fieldToHex } from "./group.ts";
import { maxGroupMembers } from "./journal.ts";
import { fieldOrder, isFieldElement } from "./poseidon2.ts";

/** A, B and C, compressed. */
export const proofLength = 192;
/** α, β, γ and δ, then one point for the constant 1, the root and each of a position's five values. */
export const verifyingKeyLength = 336 + 48 * (2 + 5 * maxGroupMembers);

/** What a proof says of one member. Amounts in minor units, within ±(2^53 − 1). */
export interface ProvenPosition {
  readonly from: bigint;
  readonly to: bigint;
  readonly net: bigint;
  readonly paymentLimit: bigint;
  /** Bounds the sum of what the member pays, before netting. */
  readonly cycleLimit: bigint;
}

export interface CycleStatement {
  readonly root: bigint;
  /** Up to 16. The rest count as zeros, so they neither pay nor receive. */
  readonly positions: readonly ProvenPosition[];
}

type Mcl = typeof import("mcl-wasm");
let loading: Promise<void> | undefined;
let loaded: Mcl | undefined;

/** Compiles the pairing library, once. Await it before `verifyCycleProof` and `isVerifyingKey`. */
export function loadProofVerifier(): Promise<void> {
  loading ??= import("mcl-wasm").then(async ({ default: mcl }) => {
    await mcl.init(mcl.BLS12_381);
    mcl.setETHserialization(true);
    mcl.verifyOrderG1(true);
    mcl.verifyOrderG2(true);
    loaded = mcl;
  });
  return loading;
}

/** Throws rather than refuse a proof that other validators accept. */
function library(): Mcl {
  if (!loaded) throw new Error("loadProofVerifier has not finished");
  return loaded;
}

/** Returns undefined unless the bytes are a point of the subgroup other than the identity. */
function readPoint<Point extends Pick<G1, "deserialize" | "isZero">>(point: Point, bytes: Uint8Array) {
  try {
    point.deserialize(bytes);
    return point.isZero() ? undefined : point;
  } catch {
    return undefined;
  }
}
const readG1 = (bytes: Uint8Array, at: number) => readPoint(new (library().G1)(), bytes.subarray(at, at + 48));
const readG2 = (bytes: Uint8Array, at: number) => readPoint(new (library().G2)(), bytes.subarray(at, at + 96));

function parseKey(bytes: Uint8Array) {
  if (bytes.length !== verifyingKeyLength) return undefined;
  const alpha = readG1(bytes, 0);
  const beta = readG2(bytes, 48);
  const gamma = readG2(bytes, 144);
  const delta = readG2(bytes, 240);
  const bases = Array.from({ length: (bytes.length - 336) / 48 }, (_, index) => readG1(bytes, 336 + 48 * index));
  if (!alpha || !beta || !gamma || !delta || !bases.every((base) => base !== undefined)) return undefined;
  // γ equals δ until the ceremony's second phase, and such a key is unsound.
  return gamma.isEqual(delta) ? undefined : { alphaBeta: library().millerLoop(alpha, beta), gamma, delta, bases };
}

/** Parsing a key costs more than verifying a proof. */
const parsedKeys = createCache<string, NonNullable<ReturnType<typeof parseKey>>>(64);

function keyOf(bytes: Uint8Array) {
  const name = Buffer.from(bytes).toString("latin1");
  const key = parsedKeys.get(name) ?? parseKey(bytes);
  if (key) parsedKeys.set(name, key);
  return key;
}

export const isVerifyingKey = (bytes: Uint8Array): boolean => keyOf(bytes) !== undefined;

/** Returns the circuit's public inputs in order; undefined if a value is out of range. */
function publicInputs({ root, positions }: CycleStatement): bigint[] | undefined {
  const inputs = [root];
  for (const { from, to, net, paymentLimit, cycleLimit } of positions) {
    if ([net < 0n ? -net : net, paymentLimit, cycleLimit].some((amount) => amount >> 53n !== 0n)) return undefined;
    inputs.push(from, to, (net + fieldOrder) % fieldOrder, paymentLimit, cycleLimit);
  }
  return positions.length <= maxGroupMembers && inputs.every(isFieldElement) ? inputs : undefined;
}

/** Checks e(A, B) = e(α, β) · e(Σ inputs·K, γ) · e(C, δ), in about 15 ms. Returns false for any malformed argument. */
export function verifyCycleProof(verifyingKey: Uint8Array, statement: CycleStatement, proof: Uint8Array): boolean {
  const mcl = library();
  const key = keyOf(verifyingKey);
  const inputs = publicInputs(statement);
  if (!key || !inputs || proof.length !== proofLength) return false;
  const a = readG1(proof, 0);
  const b = readG2(proof, 48);
  const c = readG1(proof, 144);
  if (!a || !b || !c) return false;
  const scalars = [1n, ...inputs].map((input) => mcl.deserializeHexStrToFr(fieldToHex(input)));
  const sum = mcl.mulVec(key.bases.slice(0, scalars.length), scalars);
  const loops = [mcl.millerLoop(mcl.neg(a), b), mcl.millerLoop(sum, key.gamma), mcl.millerLoop(c, key.delta)];
  return mcl.finalExp(loops.reduce((product, loop) => mcl.mul(product, loop), key.alphaBeta)).isOne();
}
