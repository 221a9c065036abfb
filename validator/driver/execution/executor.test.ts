import { expect, test } from "vitest";
import { createPace } from "./executor.ts";

/** Returns the times at which other work gets a turn, ms. Each step takes half a millisecond. */
async function turnsOf(batches: number, steps: number, backlog: number): Promise<readonly number[]> {
  let monotonic = 0;
  const turns: number[] = [];
  const clock = { now: () => ({ monotonic, wall: 0 }), yield: async () => void turns.push(monotonic) };
  function* batch() {
    for (let step = 0; step < steps; step++) {
      if (step > 0) yield;
      monotonic += 0.5;
    }
  }
  const pace = createPace(clock, () => backlog);
  for (let i = 0; i < batches; i++) await pace(batch());
  // The executor ends each block with a turn.
  await clock.yield();
  return turns;
}

test("many small batches take as many turns as one large one", async () => {
  expect(await turnsOf(12, 1, 0)).toEqual([2, 4, 6]);
  expect(await turnsOf(1, 12, 0)).toEqual([2, 4, 6]);
});

test("turns are longer while blocks wait, but votes wait for at most 16 ms", async () => {
  expect(await turnsOf(8, 4, 3)).toEqual([8, 16]);
  expect(await turnsOf(16, 4, 100)).toEqual([16, 32]);
});
