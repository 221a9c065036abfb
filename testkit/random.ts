/** Repeatable random numbers. */

/** Returns a function that gives numbers below its argument, the same in every run. */
export function createSeededRandom(seed: number): (below: number) => number {
  let state = seed * 2_654_435_761;
  return (below) => {
    state = (Math.imul(state ^ (state >>> 15), 2_246_822_519) + 374_761_393) >>> 0;
    return (state >>> 8) % below;
  };
}
