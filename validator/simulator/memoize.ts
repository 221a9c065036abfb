/** Cache capacity. A run has a few thousand messages. */
const maxCached = 20_000;

/**
 * Memoizes a pure function by its input bytes, because the same bytes reach many members. Callers must not change the
 * results.
 */
export function memoizeByBytes<T>(compute: (bytes: Uint8Array) => T): (bytes: Uint8Array) => T {
  const known = new Map<string, T>();
  return (bytes) => {
    const name = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("latin1");
    const before = known.get(name);
    if (before !== undefined) return before;
    if (known.size >= maxCached) known.clear();
    const answer = compute(bytes);
    known.set(name, answer);
    return answer;
  };
}
