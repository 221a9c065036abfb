import * as fc from "fast-check";
import { expect, test } from "vitest";
import { restoreLedger } from "../../block-execution.ts";
import type { ChainState } from "../../state/chain-state.ts";
import { type ActionDocument, siteRoles } from "../../state/governance/action.ts";
import { regionsOf, seatsOfSite } from "../../state/membership/site.ts";
import { ledgerOptionsOf } from "../../testing/chain.ts";
import { cardOf, foundConsortium, keyOf, peerProofOf, seatOf, validatorKeys } from "../../testing/consortium.ts";

/** Mostly what is permitted, so that requests get far and break one rule at a time. */
const mostly = <T>(usual: readonly T[], ...others: T[]) =>
  fc.oneof({ weight: 6, arbitrary: fc.constantFrom(...usual) }, { weight: 1, arbitrary: fc.constantFrom(...others) });
const site = mostly(["d"], "a", "e");
const seat = mostly(["d-0", "d-1", "d-2"], "a-0", "a-1", "e-0", "constructor");
const key = mostly(["k", "l", "m", "n", "d-0"], "a-0", "a-1");
const flaw = mostly<object>(
  [{}],
  { region: "a" },
  { zones: ["EU"] },
  { id: "a-0" },
  { id: "a-1" },
  { site: "a" },
  validatorKeys("a-1"),
);
const members = fc
  .tuple(mostly([[12], [6, 6], [1, 11], [4, 4, 4]], [], [11], [13], [12, 3]), flaw)
  .map(([powers, last]) =>
    powers.map((power, n) => ({ ...seatOf("d", n, power), ...(n === powers.length - 1 && last) })),
  );
const of = (kind: ActionDocument["kind"], fields: Record<string, fc.Arbitrary<unknown>>) =>
  fc.record(fields).map((drawn) => ({ kind, ...drawn }) as ActionDocument);
const learner = fc.constantFrom("next", "other");
/** The site signs with its own keys, and copies the public proofs of the others'. */
const bestProof = (name: string, id: string) =>
  name.startsWith("a-") ? peerProofOf(name, "a", name) : peerProofOf(name, "d", id);
const admission = fc
  .record({ seat, learner, key })
  .map(({ key, ...names }) => ({ ...names, peerKey: keyOf(key), peerProof: bestProof(key, names.seat) }));
const action = fc.oneof(
  {
    weight: 5,
    arbitrary: of("set-seats", {
      site,
      members,
      remove: mostly<string[]>([[]], ["d-0"], ["d-1"], ["a-0"]),
      requiredRegions: mostly<unknown>([undefined], {}, { d: 12 }),
    }),
  },
  fc.tuple(seat, key).map(
    ([id, next]): ActionDocument => ({
      kind: "rotate-seat",
      seat: id,
      currentKey: validatorKeys(id).blsKey,
      ...validatorKeys(next),
      peerProof: bestProof(next, id),
    }),
  ),
  of("change-learners", {
    admit: fc.array(admission, { maxLength: 2 }),
    dismiss: fc.array(fc.record({ seat, learner }), { maxLength: 1 }),
  }),
  of("set-site-profile", { site, profile: fc.record({ protocolVersion: fc.integer({ min: 1, max: 9 }) }) }),
  of("set-site-operator", { site, operator: fc.constantFrom("operator d", "operator a").map(keyOf) }),
  fc.constantFrom<ActionDocument[]>(
    { kind: "admit-site", card: cardOf("e") },
    { kind: "expel-site", site: "a" },
    { kind: "change-site", site: "d", regions: [{ name: "d", weight: 15 }] },
    { kind: "set-members", members: [..."abcd"].map((name) => seatOf(name, 0, 13)) },
    { kind: "set-learners", learners: [] },
    { kind: "set-parameters", parameters: { epochBlocks: 5_000 } },
    { kind: "activate-protocol", version: 2 },
    { kind: "set-governance", threshold: 1, keys: [keyOf("d")] },
    { kind: "fund", institution: "QSWADEFFXXX", currency: "EUR", amount: 1, reference: "T2-1" },
  ),
);

/** Only the owner of a seat decides on this, and few random requests are like it. */
const dismissal: ActionDocument = { kind: "change-learners", admit: [], dismiss: [{ seat: "a-1", learner: "next" }] };

/** Everything that is not site d's to change. */
function protectedPart({
  set,
  governance: { sites = [], keys, threshold, protocol },
  issued,
  institutions,
}: ChainState) {
  const own = seatsOfSite(set, "d");
  return {
    ...{ keys, threshold, protocol, issued, institutions, parameters: set.parameters, required: set.requiredRegions },
    held: regionsOf(own),
    misplaced: own.filter(({ id, zones }) => !id.startsWith("d-") || zones.length > 0),
    seats: set.members.filter((member) => !own.includes(member)),
    learners: set.learners.filter((each) => each.site !== "d"),
    sites: sites.map((each) => (each.name === "d" ? [each.owner, each.regions, each.institutions] : each)),
  };
}

test("a hostile site with all its keys gains no power, touches nothing of the others, and is expelled", async () => {
  const granted = new Set<string>();
  const requests = fc.array(fc.tuple(action, fc.constantFrom(...siteRoles)), { minLength: 8, maxLength: 16 });
  const property = fc.property(requests, (drawn) => {
    const { chain, ledger, run, bySite, byGovernance } = foundConsortium(undefined, { checksPeerKeys: true });
    run(
      bySite("a", {
        kind: "change-learners",
        admit: [{ seat: "a-1", learner: "next", peerKey: keyOf("a-1"), peerProof: peerProofOf("a-1", "a", "a-1") }],
        dismiss: [],
      }),
    );
    const scaling = bySite("a", { kind: "set-seats", site: "a", members: [seatOf("a", 0, 6), seatOf("a", 1, 6)] });
    const expulsion = byGovernance({ kind: "expel-site", site: "d" });
    const before = protectedPart(ledger.state);
    for (const [request, role] of drawn) {
      if (run(bySite("d", request, role)) === "") granted.add(request.kind);
      expect(protectedPart(ledger.state)).toEqual(before);
    }
    expect(restoreLedger(ledgerOptionsOf(chain), ledger.snapshot(), ledger.executed.root).kind).toBe("ok");
    expect([run(scaling), run(expulsion)]).toEqual(["", ""]);
    expect(JSON.stringify([ledger.state.set, ledger.state.governance.sites])).not.toMatch(/[" ]d["-]/);
  });
  // The seed is fixed, because mutants have to be caught in every run.
  await fc.assert(property, { numRuns: 81, seed: 1, examples: [[[[dismissal, "operator"]]]] });
  expect(granted.size).toBe(5);
});
