import * as fc from "fast-check";
import { expect, test } from "vitest";
import { checkSiteLimits } from "../../governance/sites/limits.ts";
import { newestHandovers } from "../../proofs/settlement-proof-codec.ts";
import { signAction, testChain } from "../../testing/chain.ts";
import { cardOf, foundConsortium, keyOf, seatOf } from "../../testing/consortium.ts";
import { inSites } from "../../testing/sites.ts";
import { maxGovernanceKeys, memberSchema } from "../genesis.ts";
import { maxLearners, maxMembers } from "../membership/seat-limits.ts";
import type { ActionDocument } from "./action.ts";
import { applySeatChanges, diffSeats, seatChangesSchema } from "./seat-changes.ts";

const siteName = (n: number) => `bank${n}`.padEnd(61, "x");
const seatAt = (n: number) => ({ ...seatOf(siteName(n), 0, 12), region: `region-${n % 8}` });

/** Each seat is a site of its own, and has the longest name. */
function largeChain(seats: number) {
  const members = Array.from({ length: seats }, (_, n) => seatAt(n));
  const keys = members.slice(0, maxGovernanceKeys).map((_, n) => keyOf(siteName(n)));
  const chain = testChain(
    inSites(members, { threshold: 1, keys }, (n) => ({ name: siteName(n), owner: keyOf(siteName(n)) })),
  );
  const govern = (action: ActionDocument) =>
    chain.execute([], { governance: [signAction(chain, action)] }, { closing: true }).governance[0]?.reason;
  return { chain, members, govern };
}

test("the largest set can be changed, because a change names only what changes", () => {
  const { chain, members, govern } = largeChain(maxMembers);
  const added = seatAt(maxMembers);
  expect(govern({ kind: "set-members", members: [added] })).toBe("a chain has at most 256 seats");
  expect(govern({ kind: "set-members", members: members.map(({ id }) => ({ id, power: 13 })) })).toBe("");
  const replacement: ActionDocument = { kind: "set-members", members: [added], remove: [seatAt(7).id] };
  expect(signAction(chain, replacement).bytes.length).toBeLessThan(1_024);
  expect(govern(replacement)).toBe("");
  chain.reopen();
  const expected = members.map((each) => ({ ...each, power: 13 })).with(7, added);
  expect(chain.ledger.state.set.members).toEqual(
    expected.map(({ proofOfPossession: _, peerProof: __, ...member }) => member),
  );
});

test("every seat of the largest set has room for its learners, and other learners are bounded", () => {
  const { chain, members, govern } = largeChain(maxMembers);
  const all = [
    ...members.flatMap(({ id: seat }) => ["green", "spare"].map((id) => ({ id, seat, peerKey: keyOf(seat + id) }))),
    ...Array.from({ length: maxLearners }, (_, n) => ({ id: `auditor-${n}`, peerKey: keyOf(`auditor-${n}`) })),
  ];
  for (let at = 0; at < all.length; at += 200)
    expect(govern({ kind: "set-learners", learners: all.slice(at, at + 200) })).toBe("");
  const learners = [{ id: "late", peerKey: keyOf("late") }];
  expect(govern({ kind: "set-learners", learners })).toBe("a chain has at most 64 learners without a seat");
  expect(govern({ kind: "set-learners", learners, remove: [{ id: "auditor-0" }] })).toBe("");
  chain.reopen();
  expect(chain.ledger.state.set.learners).toHaveLength(all.length);
});

test("a site is admitted when the governance set is full, without a key in it", () => {
  const { chain, govern } = largeChain(150);
  const { keys } = chain.ledger.state.governance;
  expect(govern({ kind: "admit-site", card: cardOf("e") })).toBe("");
  expect(chain.ledger.state.governance).toMatchObject({ keys, threshold: 1, sites: { length: 151 } });
});

test("a proof takes fewer handovers of large sets", () => {
  const path = (set: Uint8Array) => Array.from({ length: 300 }, (_, epoch) => ({ epoch, set }));
  expect([3_000, 300_000].map((bytes) => newestHandovers(path(new Uint8Array(bytes)))[0]?.epoch)).toEqual([44, 252]);
});

test.each<[ActionDocument, string]>([
  [{ kind: "set-members", remove: ["e-0"] }, "no seat e-0"],
  [{ kind: "set-members", remove: ["a-0", "b-0", "c-0", "d-0"] }, "no seat with power would be left"],
  [{ kind: "set-members", members: [{ id: "a-0", power: 11 }], remove: ["a-0"] }, "a-0 is named twice"],
  [{ kind: "set-members", members: [{ id: "a-1", power: 1 }] }, "a-1 needs region, blsKey, peerKey, proofOfPossession"],
  [{ kind: "set-seats", site: "a", members: [{ id: "b-0", power: 11 }] }, "b-0 is not a seat of a"],
  [{ kind: "set-seats", site: "a", remove: ["b-0"] }, "b-0 is not a seat of a"],
  [{ kind: "set-learners", remove: [{ id: "next" }] }, "the chain has no learner next"],
])("%j is refused: %s", (action, reason) => {
  expect(foundConsortium().govern(action)).toBe(reason);
});

test.each<ActionDocument>([
  { kind: "set-members", members: [{ id: "a-0", power: 11 }] },
  { kind: "set-seats", site: "a", members: [{ id: "a-0", power: 11 }] },
])("a site gains nothing by moving its weight while a $kind is open", (action) => {
  const { byGovernance, govern, powerOf, run, split } = foundConsortium();
  const open = byGovernance(action);
  expect([split("a", 6, 6), split("a", 1, 11)]).toEqual(["", ""]);
  expect(run(open)).toBe("a change to seats of a must also name the power of a-1");
  expect(powerOf("a")).toBe(12);
  expect(govern({ kind: "set-members", members: [seatOf("a", 0, 2), seatOf("a", 1, 11)] })).toBe("");
  expect(powerOf("a")).toBe(13);
});

test.each<ActionDocument>([
  { kind: "set-members", members: [{ id: "a-0", power: 1 }] },
  { kind: "set-members", remove: ["a-0"] },
  { kind: "set-seats", site: "a", remove: ["a-0"] },
])("a site that moves its weight cannot have %j executed as a smaller cut", (action) => {
  const { byGovernance, run, split } = foundConsortium();
  expect(split("a", 6, 6)).toBe("");
  const open = byGovernance(action);
  expect(split("a", 1, 11)).toBe("");
  expect(run(open)).toBe("a change to seats of a must also name the power of a-1");
});

test("sites that add seats leave room for admitted sites and for later ones", () => {
  const { chain, govern } = largeChain(239);
  const ask = (name: string, ...powers: number[]) => {
    const { set, governance } = chain.ledger.state;
    const site = governance.sites!.find((each) => each.name === name)!;
    const members = powers.map((power, n) =>
      memberSchema.parse({ ...seatOf(name, n, power), region: site.regions[0]!.name }),
    );
    return checkSiteLimits(governance.sites!, set, site, "operator", {
      kind: "set-seats",
      site: name,
      members,
      remove: [],
    });
  };
  expect(ask(siteName(0), 6, 6)).toBe("");
  expect(ask(siteName(0), 4, 4, 4)).toContain("may have 2 seats");
  expect(govern({ kind: "admit-site", card: cardOf("e") })).toBe("");
  expect(ask(siteName(0), 6, 6)).toContain("may have 1 seats");
  expect([ask(siteName(0), 12), ask("e", 1)]).toEqual(["", ""]);
});

test("the difference of two lists of seats leads from one to the other", async () => {
  const seat = fc
    .tuple(fc.nat(6), fc.nat(1), fc.integer({ min: 1, max: 2 }), fc.subarray(["EU", "US"]))
    .map(([n, key, power, zones]) => memberSchema.parse({ ...seatOf("a", 2 * n + key, power), id: `a-${n}`, zones }));
  const seats = fc.uniqueArray(seat, { selector: ({ id }) => id });
  await fc.assert(
    fc.property(seats, seats, (from, to) => {
      const next = applySeatChanges(from, seatChangesSchema.parse(diffSeats(from, to)));
      expect(new Set<unknown>(next)).toEqual(new Set(to));
      expect(diffSeats(to, to)).toEqual({ members: [], remove: [] });
    }),
  );
});
