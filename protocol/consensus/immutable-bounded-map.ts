/** Number of recent entries at which they are merged into a copy of the older ones. */
const mergeThreshold = 256;

/**
 * An immutable map that remembers its newest entries. Adding to it copies the few entries that came last and not the
 * thousands before them, because the core adds to such a map with every block.
 */
export class ImmutableBoundedMap<Key, Value> {
  readonly #capacity: number;
  readonly #older: ReadonlyMap<Key, Value>;
  readonly #recent: ReadonlyMap<Key, Value>;

  /** Keeps at least the newest `capacity` entries, and at most `mergeThreshold` more. */
  constructor(
    capacity: number,
    older: ReadonlyMap<Key, Value> = new Map(),
    recent: ReadonlyMap<Key, Value> = new Map(),
  ) {
    this.#capacity = capacity;
    this.#older = older;
    this.#recent = recent;
  }

  has(key: Key): boolean {
    return this.#recent.has(key) || this.#older.has(key);
  }

  get(key: Key): Value | undefined {
    return this.#recent.get(key) ?? this.#older.get(key);
  }

  /** Returns this map with the entries added. */
  with(entries: Iterable<readonly [Key, Value]>): ImmutableBoundedMap<Key, Value> {
    const recent = new Map(this.#recent);
    for (const [key, value] of entries) recent.set(key, value);
    if (recent.size < mergeThreshold) return new ImmutableBoundedMap(this.#capacity, this.#older, recent);
    const all = new Map([...this.#older, ...recent]);
    for (const oldest of all.keys()) {
      if (all.size <= this.#capacity) break;
      all.delete(oldest);
    }
    return new ImmutableBoundedMap(this.#capacity, all);
  }
}
