import * as fc from "fast-check";
import { expect, test } from "vitest";
import { sized } from "../../../testkit/size.ts";
import { playOrder } from "./orders.ts";
import { anyOrder } from "./random-orders.ts";

test("in any order of payments, moves, restores and resends, banks can spend what their books allow", async () => {
  const property = fc.property(fc.noBias(anyOrder), (steps) => void expect(playOrder(steps)).toBe(""));
  await fc.assert(property, { numRuns: sized({ usual: 30, long: 1_500 }) });
});
