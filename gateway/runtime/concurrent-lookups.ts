/** Runs many lookups, a few at a time. */

const CONCURRENCY = 16;

export async function forEachConcurrently<Item>(items: readonly Item[], work: (item: Item) => Promise<void>) {
  for (let at = 0; at < items.length; at += CONCURRENCY) await Promise.all(items.slice(at, at + CONCURRENCY).map(work));
}

/** Returns the answer for each item; undefined once one has none, without asking about the rest. */
export async function lookUpAll<Item, Found>(
  items: readonly Item[],
  lookUp: (item: Item) => Promise<Found | undefined>,
) {
  const all: Found[] = [];
  for (let at = 0; at < items.length; at += CONCURRENCY) {
    const some = await Promise.all(items.slice(at, at + CONCURRENCY).map(lookUp));
    if (some.includes(undefined)) return undefined;
    all.push(...(some as Found[]));
  }
  return all;
}
