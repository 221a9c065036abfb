const pageBits = 10;
const slotMask = (1 << pageBits) - 1;

/** A map for nearly consecutive 32-bit keys. A `Map` scatters them, and misses the processor's cache on each access. */
export class PagedMap<Value> {
  readonly #pages = new Map<number, { readonly values: (Value | undefined)[]; size: number }>();
  size = 0;

  get(key: number): Value | undefined {
    return this.#pages.get(key >> pageBits)?.values[key & slotMask];
  }

  /** The key must be absent. */
  add(key: number, value: Value): void {
    const page = this.#pages.get(key >> pageBits) ?? { values: new Array(slotMask + 1), size: 0 };
    if (page.size++ === 0) this.#pages.set(key >> pageBits, page);
    page.values[key & slotMask] = value;
    this.size += 1;
  }

  /** The key must be present. */
  delete(key: number): void {
    const page = this.#pages.get(key >> pageBits)!;
    page.values[key & slotMask] = undefined;
    if (--page.size === 0) this.#pages.delete(key >> pageBits);
    this.size -= 1;
  }
}
