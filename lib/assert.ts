/** Assertions for pure code, which cannot import `node:assert`. */

/** The program has a bug. A validator ends on it, because it must sign nothing from a state that it cannot trust. */
class AssertionError extends Error {
  override readonly name = "AssertionError";
}

/**
 * Throws unless an invariant holds. Never use it to check input: whoever can make an assertion fail can stop every
 * validator. `invariant` says what is true, in constant text on a hot path.
 */
export function assert(condition: unknown, invariant: string): asserts condition {
  if (!condition) throw new AssertionError(`invariant broken: ${invariant}`);
}
