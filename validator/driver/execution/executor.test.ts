import { expect, test } from "vitest";
import { createTimeSlicer } from "./executor.ts";

/** Returns the times at which the executor yields, ms. Each step takes half a millisecond. */
async function yieldTimes(batches: number, steps: number, backlog: number): Promise<readonly number[]> {
  let monotonic = 0;
  const turns: number[] = [];
  const clock = { now: () => ({ monotonic, wall: 0 }), yield: async () => void turns.push(monotonic) };
  function* batch() {
    for (let step = 0; step < steps; step++) {
      if (step > 0) yield;
      monotonic += 0.5;
    }
  }
  const slicer = createTimeSlicer(clock, () => backlog);
  for (let i = 0; i < batches; i++) await slicer.run(batch());
  // The executor yields at the end of each block.
  await clock.yield();
  return turns;
}

test("many small batches take as many time slices as one large one", async () => {
  expect(await yieldTimes(12, 1, 0)).toEqual([2, 4, 6]);
  expect(await yieldTimes(1, 12, 0)).toEqual([2, 4, 6]);
});

test("time slices grow with the backlog, but votes wait for at most 16 ms", async () => {
  expect(await yieldTimes(8, 4, 3)).toEqual([8, 16]);
  expect(await yieldTimes(16, 4, 100)).toEqual([16, 32]);
});

test("work without steps yields only when it has used up a slice", async () => {
  let monotonic = 0;
  const turns: number[] = [];
  const clock = { now: () => ({ monotonic, wall: 0 }), yield: async () => void turns.push(monotonic) };
  const slicer = createTimeSlicer(clock, () => 0);
  for (; monotonic <= 5; monotonic++) await slicer.yieldIfDue();
  expect(turns).toEqual([2, 4]);
});
