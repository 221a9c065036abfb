/** Result of decoding: a value, or the reason why the bytes are refused. */

/**
 * `malformed`: wrong layout. `not-canonical`: another encoding of a value. `too-large`: above the structure's bound.
 * `unknown`: possibly from a later release, and ignored by this one.
 */
export interface DecodeError {
  readonly kind: "malformed" | "not-canonical" | "too-large" | "unknown";
  /** Names the structure and the field. */
  readonly reason: string;
}

export type Decoded<T> =
  { readonly kind: "ok"; readonly value: T } | { readonly kind: "refused"; readonly error: DecodeError };

export const decoded = <T>(value: T): Decoded<T> => ({ kind: "ok", value });

export function refused(
  reason: string,
  kind: DecodeError["kind"] = "malformed",
): { readonly kind: "refused"; readonly error: DecodeError } {
  return { kind: "refused", error: { kind, reason } };
}

/** Memoizes a parser by input array. Callers must not change the bytes afterwards. */
export function memoizeParser<T>(parse: (bytes: Uint8Array) => Decoded<T>): (bytes: Uint8Array) => Decoded<T> {
  const parsed = new WeakMap<Uint8Array, Decoded<T>>();
  return (bytes) => {
    const known = parsed.get(bytes) ?? parse(bytes);
    parsed.set(bytes, known);
    return known;
  };
}
