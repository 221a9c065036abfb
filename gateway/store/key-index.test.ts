import fc from "fast-check";
import { expect, test } from "vitest";
import { KeyIndex, MAX_RECORDS_PER_KEY } from "./key-index.ts";

test("it finds the newest records of each key, like a map", () => {
  const key = fc.oneof(
    fc.integer({ min: 1, max: 3 }),
    fc.maxSafeNat().map((each) => 1 + (each % 2 ** 48)),
  );
  const agrees = fc.property(fc.array(key, { maxLength: 200, size: "max" }), (keys) => {
    const index = new KeyIndex(2 ** 20);
    // A record is entered again whenever its states are saved.
    for (const [id, each] of keys.entries()) for (const _ of [1, 2]) index.add(each, id);
    for (const each of [...keys, 2 ** 48 + 1]) {
      const ids = keys.flatMap((other, id) => (other === each ? id : []));
      expect(index.find(each)).toEqual(ids.reverse().slice(0, MAX_RECORDS_PER_KEY));
    }
  });
  fc.assert(agrees, { numRuns: 20 });
});

test("at its bound it forgets the oldest keys, and keeps more than its store can hold", () => {
  const storedKeys = 100_000;
  const index = new KeyIndex(100 * storedKeys);
  const last = 600_000;
  for (let key = 1; key <= last; key++) index.add(key, key);
  expect([1, last - storedKeys, last].map((key) => index.find(key))).toEqual([[], [last - storedKeys], [last]]);
});
