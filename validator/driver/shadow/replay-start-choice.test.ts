import * as fc from "fast-check";
import { expect, test } from "vitest";
import { power } from "../../../protocol/consensus/types.ts";
import { chooseWitnesses, rankOffers } from "./replay-start-choice.ts";

const trueHeight = 100;

test("one region cannot choose the start against two others, however many seats it has and wherever they are listed", async () => {
  const seat = (region: fc.Arbitrary<string>) =>
    fc.record({ member: fc.record({ region, power: fc.integer({ min: 1, max: 50 }).map(power) }) });
  const seats = fc
    .tuple(seat(fc.constant("a")), seat(fc.constant("b")), fc.array(seat(fc.constantFrom("hostile", "hostile", "c"))))
    .chain(([a, b, rest]) => fc.shuffledSubarray([a, b, ...rest], { minLength: 2 + rest.length }));
  await fc.assert(
    fc.property(seats, fc.nat(200), (all, lie) => {
      const offers = chooseWitnesses(all).map((each) => ({
        ...each,
        height: each.member.region === "hostile" ? lie : trueHeight,
      }));
      expect(rankOffers(offers)[0]?.height).toBe(trueHeight);
    }),
  );
});
