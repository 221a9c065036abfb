import fc from "fast-check";
import { expect, test } from "vitest";
import { MAX_RECORDS_PER_TERM, RecordIndex } from "./record-index.ts";

test("it finds the newest records of each term, like a map", () => {
  const term = fc.oneof(
    fc.integer({ min: 1, max: 3 }),
    fc.maxSafeNat().map((each) => 1 + (each % 2 ** 48)),
  );
  const agrees = fc.property(fc.array(term, { maxLength: 200, size: "max" }), (terms) => {
    const index = new RecordIndex(2 ** 20);
    // A record is entered again whenever its states are saved.
    for (const [id, each] of terms.entries()) for (const _ of [1, 2]) index.add(each, id);
    for (const each of [...terms, 2 ** 48 + 1]) {
      const ids = terms.flatMap((other, id) => (other === each ? id : []));
      expect(index.find(each)).toEqual(ids.reverse().slice(0, MAX_RECORDS_PER_TERM));
    }
  });
  fc.assert(agrees, { numRuns: 20 });
});

test("at its bound it forgets the oldest terms, and keeps more than its store can hold", () => {
  const storedTerms = 100_000;
  const index = new RecordIndex(100 * storedTerms);
  const last = 600_000;
  for (let term = 1; term <= last; term++) index.add(term, term);
  expect([1, last - storedTerms, last].map((term) => index.find(term))).toEqual([[], [last - storedTerms], [last]]);
});
