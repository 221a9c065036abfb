/** A sorted list in short chunks, so that adding or removing an item moves at most one chunk's items. */

const maxChunk = 256;

/** Returns the number of leading items for which `isBefore` holds. */
function countBefore<Item>(items: readonly Item[], isBefore: (item: Item) => boolean): number {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (isBefore(items[middle] as Item)) low = middle + 1;
    else high = middle;
  }
  return low;
}

export class SortedList<Item extends Key, Key = Item> {
  size = 0;
  private readonly chunks: Item[][] = [];
  private readonly compare: (a: Key, b: Key) => number;

  /** No two items may compare as equal. */
  constructor(compare: (a: Key, b: Key) => number) {
    this.compare = compare;
  }

  get first(): Item | undefined {
    return this.chunks[0]?.[0];
  }

  get last(): Item | undefined {
    return this.chunks.at(-1)?.at(-1);
  }

  private locate(key: Key) {
    const isBefore = (item: Item) => this.compare(item, key) < 0;
    const passed = countBefore(this.chunks, (each) => isBefore(each[each.length - 1] as Item));
    const index = Math.max(0, Math.min(passed, this.chunks.length - 1));
    const chunk = this.chunks[index] ?? [];
    return { index, chunk, at: countBefore(chunk, isBefore) };
  }

  add(item: Item): void {
    const { index, chunk, at } = this.locate(item);
    chunk.splice(at, 0, item);
    this.chunks[index] = chunk;
    if (chunk.length > maxChunk) this.chunks.splice(index + 1, 0, chunk.splice(maxChunk / 2));
    this.size += 1;
  }

  delete(item: Item): void {
    const { index, chunk, at } = this.locate(item);
    if (chunk[at] !== item) return;
    chunk.splice(at, 1);
    this.size -= 1;
    const before = this.chunks[index - 1];
    // Joining keeps the number of chunks in proportion to the number of items.
    if (before && before.length + chunk.length <= maxChunk / 2) before.push(...chunk.splice(0));
    if (chunk.length === 0) this.chunks.splice(index, 1);
  }

  /** Returns the number of items before the key. */
  rank(key: Key): number {
    const { index, at } = this.locate(key);
    return this.chunks.slice(0, index).reduce((sum, { length }) => sum + length, at);
  }

  /** Returns up to `count` items from the one at `start` on. */
  take(start: number, count: number): Item[] {
    const items: Item[] = [];
    let skip = start;
    for (const chunk of this.chunks) {
      if (items.length >= count) break;
      if (skip < chunk.length) items.push(...chunk.slice(skip, skip + count - items.length));
      skip = Math.max(0, skip - chunk.length);
    }
    return items;
  }
}
