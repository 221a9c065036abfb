/**
 * Reads a sequence from something that is slow to answer, such as a disk on a busy host or an object store, with
 * several reads under way at once.
 */

/**
 * Counts the bytes that a read is about to take into memory. After false, the read must take no more, and may return
 * anything.
 */
export type MayRead = (bytes: number) => boolean;

/** For a read that takes whatever it finds. */
export const anySize: MayRead = () => true;

/** Most bytes that a read may take while others are under way. */
const smallBytes = 64 * 1024;

/**
 * Yields each item's result, in the items' order. The number of reads grows from one to `most`, so that a caller who
 * stops early has wasted no more of them than it has used. A read that `mayRead` has stopped is repeated alone in its
 * turn, so there is never more than one large read. A read that fails rejects in its turn. No read is under way while
 * the caller has a result.
 */
export async function* readAhead<Item, Result>(
  items: Iterable<Item> | AsyncIterable<Item>,
  read: (item: Item, mayRead: MayRead) => Promise<Result>,
  { most = 16 }: { readonly most?: number } = {},
): AsyncGenerator<Result> {
  async function attempt(item: Item, isAlone: boolean) {
    let taken = 0;
    const result = await read(item, (bytes) => {
      taken += bytes;
      return isAlone || taken <= smallBytes;
    });
    return { item, result, isLarge: taken > smallBytes };
  }

  const waiting: Item[] = [];
  let count = 1;
  async function* readWaiting() {
    count = Math.min(2 * count, most);
    const isAlone = waiting.length === 1;
    for (const outcome of await Promise.allSettled(waiting.splice(0).map((item) => attempt(item, isAlone)))) {
      if (outcome.status === "rejected") throw outcome.reason;
      const { item, result, isLarge } = outcome.value;
      // The next item is probably large too, and would be read twice.
      if (isLarge) count = 1;
      yield isLarge && !isAlone ? await read(item, anySize) : result;
    }
  }
  for await (const item of items) if (waiting.push(item) >= count) yield* readWaiting();
  yield* readWaiting();
}
