/** Measures the host against the reference machine, by verifying BLS signatures. */
import blst from "@chainsafe/blst";

/** Duration of one verification on the reference machine, ms (docs/internals/speed-checks.md). */
const referenceMs = 0.95;
const verifications = 200;

/**
 * The host's speed: 1 for the reference machine or a faster one, and 0.25 for one that takes four times as long.
 *
 * The first call measures it, and leaves it in the environment's `HOST_SPEED` for later calls and for child processes.
 * A runner calls this before it starts anything. A measurement beside a running swarm would take the swarm's own load
 * for a slow host, so a product that wasted CPU time would be given less load and more time.
 *
 * Throws a `RangeError` if `HOST_SPEED` is not a number above 0 and at most 1.
 */
export function hostSpeed(): number {
  process.env["HOST_SPEED"] ||= measureSpeed().toPrecision(3);
  const text = process.env["HOST_SPEED"];
  const speed = Number(text);
  if (!(speed > 0 && speed <= 1)) throw new RangeError(`HOST_SPEED must be above 0 and at most 1, but is "${text}"`);
  return speed;
}

function measureSpeed(): number {
  const key = blst.SecretKey.fromKeygen(new Uint8Array(32).fill(1));
  const publicKey = key.toPublicKey();
  const message = new Uint8Array(32);
  const signature = key.sign(message);
  const started = performance.now();
  for (let i = 0; i < verifications; i++) blst.verify(message, publicKey, signature);
  return Math.min(1, (verifications * referenceMs) / (performance.now() - started));
}
