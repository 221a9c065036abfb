/** Keeps evenly spaced items of a series in bounded memory. */
export interface Sample<Item> {
  add(item: Item): void;
  readonly items: readonly Item[];
  /** Number of items of the series for which each kept one stands; 1 while all are kept. */
  readonly weight: number;
}

/** Factor by which a full sample is thinned. It is odd, because messages go to four validators in turn. */
const thinning = 3;

export function createSample<Item>(maxItems: number): Sample<Item> {
  let seen = 0;
  const sample = {
    items: [] as Item[],
    weight: 1,
    add(item: Item) {
      if (seen++ % sample.weight === 0) sample.items.push(item);
      if (sample.items.length <= maxItems) return;
      sample.items = sample.items.filter((_, at) => at % thinning === 0);
      sample.weight *= thinning;
    },
  };
  return sample;
}
