import { expect, test } from "vitest";
import { createSample } from "./bounded-downsampler.ts";

function sampleOf(count: number) {
  const sample = createSample<number>(10);
  for (let i = 0; i < count; i++) sample.add(i);
  return { items: sample.items, weight: sample.weight };
}

test("keeps all of a short series, and evenly spaced, weighted items of a long one", () => {
  expect(sampleOf(10)).toEqual({ items: [0, 1, 2, 3, 4, 5, 6, 7, 8, 9], weight: 1 });
  expect(sampleOf(50)).toEqual({ items: [0, 9, 18, 27, 36, 45], weight: 9 });
});
