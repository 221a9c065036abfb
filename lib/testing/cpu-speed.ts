/** Measures the host against the reference machine, by verifying BLS signatures. */
import blst from "@chainsafe/blst";

/** Duration of one verification on the reference machine, ms (docs/internals/benchmarks.md). */
const referenceMs = 0.95;

const key = blst.SecretKey.fromKeygen(new Uint8Array(32).fill(1));
const publicKey = key.toPublicKey();
const message = new Uint8Array(32);
const signature = key.sign(message);

/** The machine's speed, including waits for a core; 1 is the reference machine. */
export function measureSpeed(iterations: number): number {
  const started = performance.now();
  for (let i = 0; i < iterations; i++) blst.verify(message, publicKey, signature);
  return Math.min(1, (iterations * referenceMs) / (performance.now() - started));
}
