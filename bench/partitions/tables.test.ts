import { expect, test } from "vitest";
import { costOfLinks } from "./tables.ts";

test("links that add half at 20 documents a second would add a quarter at 40", () => {
  const cost = costOfLinks({ all: 15, hub: 3, relayers: 1 }, { all: 10 }, 4, 20);
  expect(cost).toEqual({ ratio: 1.5, fixed: 400, hubAndRelayers: 320, targetRate: 40 });
});
