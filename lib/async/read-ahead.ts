/**
 * Reads a sequence from something that is slow to answer, such as a disk on a busy host or an object store, with
 * several reads under way at once.
 */

export interface ReadAheadOptions<Result> {
  /** Most reads under way at once. Default: 16. */
  readonly most?: number;
  /** Returns a result's size in bytes. After a large one, reads go one by one again, so that few are in memory. */
  readonly bytesOf?: (result: Result) => number;
}

const largeBytes = 64 * 1024;

/**
 * Yields each item's result, in the items' order. The number of reads grows from one, so that a caller who stops early
 * has wasted no more of them than it has used. A read that fails rejects in its turn. No read is under way while the
 * caller has a result.
 */
export async function* readAhead<Item, Result>(
  items: Iterable<Item> | AsyncIterable<Item>,
  read: (item: Item) => Promise<Result>,
  { most = 16, bytesOf }: ReadAheadOptions<Result> = {},
): AsyncGenerator<Result> {
  const waiting: Item[] = [];
  let count = 1;
  async function* readWaiting() {
    count = Math.min(2 * count, most);
    for (const outcome of await Promise.allSettled(waiting.splice(0).map((item) => read(item)))) {
      if (outcome.status === "rejected") throw outcome.reason;
      if (bytesOf && bytesOf(outcome.value) > largeBytes) count = 1;
      yield outcome.value;
    }
  }
  for await (const item of items) if (waiting.push(item) >= count) yield* readWaiting();
  yield* readWaiting();
}
