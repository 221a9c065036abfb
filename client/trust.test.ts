import * as fc from "fast-check";
import { expect, test } from "vitest";
import { computeThresholds } from "../protocol/consensus/voting-power.ts";
import type { SettlementClient } from "./connect.ts";
import { quorumRead } from "./quorum-read.ts";
import { agreedHeight, believedReplies, configuredTrust, equalTrust } from "./trust.ts";

const member = fc.record({ power: fc.integer({ min: 1, max: 5 }), wouldLie: fc.boolean(), height: fc.nat(100) });

/** Chains whose liars hold at most F power. Each liar replies twice, and a non-member joins them. */
const chains = fc.array(member, { minLength: 1, maxLength: 16 }).map((drawn) => {
  const members = drawn.map((each, index) => ({ ...each, seat: `seat-${index}` }));
  const { fault } = computeThresholds(members, "Byzantine");
  const liars = ["outsider"];
  let budget = fault;
  for (const { seat, power, wouldLie } of members) {
    if (!wouldLie || power > budget) continue;
    budget -= power;
    liars.push(seat, seat);
  }
  const trust = { powers: new Map(members.map(({ seat, power }) => [seat, power])), faultPower: fault };
  return { members, trust, liars, correct: members.filter(({ seat }) => !liars.includes(seat)) };
});

test("liars that answer first can neither forge nor block a quorum read", () =>
  fc.assert(
    fc.property(chains, async ({ trust, liars, correct }) => {
      const query = async (_: unknown, seat: string) => (liars.includes(seat) ? "lie" : "truth");
      const read = (seats: readonly string[]) => {
        const validators = seats.map((seat) => ({ seat, client: {} as SettlementClient }));
        return quorumRead(validators, trust, query, String);
      };
      expect(await read(liars)).toBeUndefined();
      // A read ends only when at most F power is outstanding.
      expect(await read([...liars, ...correct.map(({ seat }) => seat)])).toBe("truth");
    }),
  ));

test("liars that claim all power are not believed, however few seats the reader can ask", () =>
  fc.assert(
    fc.property(chains, fc.nat(16), ({ members, trust, liars, correct }, listed) => {
      const lies = liars.map((seat) => ({ seat, identity: "lie", stated: equalTrust(liars) }));
      const truths = correct.map(({ seat }) => ({ seat, identity: "truth", stated: trust }));
      const unlistedPower = members.slice(listed).reduce((sum, { power }) => sum + power, 0);
      expect(believedReplies(configuredTrust(members.slice(0, listed), unlistedPower), lies)).toEqual([]);
      expect(believedReplies(configuredTrust(members), [...lies, ...truths])).toEqual(truths);
    }),
  ));

test("the agreed height lies between those of correct seats", () =>
  fc.assert(
    fc.property(chains, fc.constantFrom(-1, 1e9), ({ trust, liars, correct }, claimed) => {
      const bySeat = new Map<string, number>(liars.map((seat) => [seat, claimed]));
      expect(agreedHeight(trust, bySeat)).toBeUndefined();
      for (const { seat, height } of correct) bySeat.set(seat, height);
      const heights = correct.map(({ height }) => height);
      expect(agreedHeight(trust, bySeat)).toBeLessThanOrEqual(Math.max(...heights));
      expect(agreedHeight(trust, bySeat)).toBeGreaterThanOrEqual(Math.min(...heights));
    }),
  ));

test("a height that is not a number does not reorder the others", () => {
  const heights = new Map(Object.entries({ a: 1, b: Number.NaN, c: 7, d: 5 }));
  expect(agreedHeight(equalTrust([...heights.keys()]), heights)).toBe(5);
});
