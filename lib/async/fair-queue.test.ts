import * as fc from "fast-check";
import { expect, test } from "vitest";
import { FairQueue } from "./fair-queue.ts";

/** Highest cost of one item. */
const longest = 10;
const parties = ["a", "b", "c"];
const pairs = [
  ["a", "b"],
  ["a", "c"],
  ["b", "c"],
] as const;
/** One party adds items of these costs, or this many items are served. */
const event = fc.oneof(
  fc.record({
    party: fc.constantFrom(...parties),
    items: fc.array(fc.integer({ min: 1, max: longest }), { minLength: 1, maxLength: 50 }),
  }),
  fc.record({ served: fc.integer({ min: 1, max: 30 }) }),
);

test("two backlogged parties get equal service, to within one item each", async () => {
  await fc.assert(
    fc.property(fc.array(event, { maxLength: 60 }), (events) => {
      const queue = new FairQueue<string, { readonly party: string; readonly work: number }>();
      const waiting = new Map(parties.map((party) => [party, 0]));
      /** By pair: how much more the first was served than the second while both had items waiting. */
      const ahead = new Map(pairs.map((pair) => [pair, [0]]));
      const served = () => {
        const first = queue.first();
        const item = queue.next();
        expect(first).toBe(item);
        expect(item === undefined).toBe(waiting.values().every((count) => count === 0));
        if (item === undefined) return;
        queue.charge(item.party, item.work);
        for (const [pair, leads] of ahead) {
          const [one, other] = pair;
          const more = item.party === one ? item.work : item.party === other ? -item.work : 0;
          if (waiting.get(one) === 0 || waiting.get(other) === 0) ahead.set(pair, [0]);
          else leads.push(leads.at(-1)! + more);
          expect(Math.max(...leads) - Math.min(...leads)).toBeLessThanOrEqual(2 * longest);
        }
        waiting.set(item.party, waiting.get(item.party)! - 1);
      };
      for (const step of events) {
        if ("served" in step) for (let i = 0; i < step.served; i++) served();
        else {
          for (const work of step.items) queue.add(step.party, { party: step.party, work });
          waiting.set(step.party, waiting.get(step.party)! + step.items.length);
        }
      }
    }),
  );
});

test("a new party is served next, whatever the others' service or backlog", () => {
  const queue = new FairQueue<string, string>();
  for (let i = 0; i < 1_000; i++) queue.add("many", "one of many");
  for (let i = 0; i < 500; i++) {
    queue.next();
    queue.charge("many", longest);
  }
  queue.add("new", "a first");
  expect(queue.next()).toBe("a first");
});
