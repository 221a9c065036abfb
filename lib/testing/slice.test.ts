import { expect, test } from "vitest";
import { parseSlice, takeSlice } from "./slice.ts";

test("each item is in one slice, with the others of its group", () => {
  const items = ["a1", "b1", "a2", "c1", "d1", "b2"];
  const slices = ["1/3", "2/3", "3/3"].map((text) => takeSlice(items, parseSlice(text), (item) => item[0]!));
  expect(slices).toEqual([["a1", "a2", "d1"], ["b1", "b2"], ["c1"]]);
});
