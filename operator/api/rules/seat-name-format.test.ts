import * as fc from "fast-check";
import { expect, test } from "vitest";
import { isSeatName, seatPrefix } from "./seat-name-format.ts";

const word = fc.constantFrom("a", "bank", "eu", "west", "x1");
const name = fc.array(word, { minLength: 1, maxLength: 3 }).map((words) => words.join("-"));
const seat = fc.record({ swarm: name, region: name, n: fc.nat(3) });
const nameOf = ({ swarm, region, n }: { swarm: string; region: string; n: number }) =>
  `${seatPrefix(swarm)}${region}-${n}`;

test("seat names of different swarms never collide", async () => {
  await fc.assert(
    fc.property(seat, seat, (a, b) => {
      if (nameOf(a) === nameOf(b)) expect(a).toEqual(b);
      expect(isSeatName(a.swarm, [{ name: a.region }], nameOf(a))).toBe(true);
    }),
    { numRuns: 2_000 },
  );
});

test("only a name with a dash is followed by two", () => {
  expect(seatPrefix("bank-eu")).toBe("bank-eu--");
  expect(seatPrefix("bank")).toBe("bank-");
});
