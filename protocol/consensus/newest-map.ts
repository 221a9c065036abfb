/** From so many recent entries on they join the older ones, which are copied then. */
const mostRecent = 256;

/**
 * An immutable map that remembers its newest entries. Adding to it copies the few entries that came last and not the
 * thousands before them, because the core adds to such a map with every block.
 */
export class NewestMap<Key, Value> {
  readonly #most: number;
  readonly #older: ReadonlyMap<Key, Value>;
  readonly #recent: ReadonlyMap<Key, Value>;

  /** Keeps at least the newest `most` entries, and at most `mostRecent` more. */
  constructor(most: number, older: ReadonlyMap<Key, Value> = new Map(), recent: ReadonlyMap<Key, Value> = new Map()) {
    this.#most = most;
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
  with(entries: Iterable<readonly [Key, Value]>): NewestMap<Key, Value> {
    const recent = new Map(this.#recent);
    for (const [key, value] of entries) recent.set(key, value);
    if (recent.size < mostRecent) return new NewestMap(this.#most, this.#older, recent);
    const all = new Map([...this.#older, ...recent]);
    for (const oldest of all.keys()) {
      if (all.size <= this.#most) break;
      all.delete(oldest);
    }
    return new NewestMap(this.#most, all);
  }
}
