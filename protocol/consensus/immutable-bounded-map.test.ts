import * as fc from "fast-check";
import { expect, test } from "vitest";
import { ImmutableBoundedMap } from "./immutable-bounded-map.ts";

test("has the newest entries, whatever the number that came at a time, and forgets old ones", async () => {
  const capacity = 400;
  await fc.assert(
    fc.property(fc.array(fc.integer({ min: 0, max: 300 }), { minLength: 1, maxLength: 20 }), (sizes) => {
      let map = new ImmutableBoundedMap<number, string>(capacity);
      let next = 0;
      for (const size of sizes) {
        const before = map;
        const added = Array.from({ length: size }, (_, i) => next + i);
        map = map.with(added.map((key) => [key, `${key}`]));
        expect(added.filter((key) => before.has(key))).toEqual([]);
        next += size;
      }
      const keys = Array.from({ length: next }, (_, key) => key);
      expect(keys.slice(-capacity).filter((key) => map.get(key) !== `${key}`)).toEqual([]);
      expect(keys.filter((key) => map.has(key)).length).toBeLessThan(capacity + 256);
    }),
    { numRuns: 50 },
  );
});
