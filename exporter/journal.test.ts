import * as fc from "fast-check";
import { expect, test } from "vitest";
import { type JournalEntry, type JournalLink, unwind } from "./journal.ts";

test("after any appends and restores, exactly the standing items above a restored height are reversed", async () => {
  // A list appends items, each that many blocks after the last. A number restores that many blocks back.
  const step = fc.oneof(fc.array(fc.nat(2), { minLength: 1, maxLength: 4 }), fc.nat(6));
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 30, size: "max" }), (steps) => {
      type Item = { height: number; id: number };
      const entries: JournalEntry<Item>[] = [];
      let standing: Item[] = [];
      let top: JournalLink | undefined;
      let [height, id] = [0, 0];
      for (const each of steps) {
        if (typeof each !== "number") {
          const items = each.map((gap) => {
            height += gap;
            return { height, id: id++ };
          });
          top = { at: entries.push({ previous: top, items }) - 1, height };
          standing.push(...items);
          continue;
        }
        height = Math.max(0, height - each);
        const reversed: Item[] = [];
        while (top && top.height > height) {
          const result: ReturnType<typeof unwind<Item>> = unwind(top, entries[top.at]!, height);
          reversed.unshift(...result.lost);
          top = result.top;
        }
        expect(reversed).toEqual(standing.filter((item) => item.height > height));
        standing = standing.filter((item) => item.height <= height);
      }
    }),
  );
});
