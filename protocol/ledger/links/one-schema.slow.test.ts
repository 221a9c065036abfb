import * as fc from "fast-check";
import { expect, test } from "vitest";
import { ruleBook } from "../rules-by-version.ts";
import { type Action, actionSchema } from "../state/governance/action.ts";
import { openLinks } from "../state/links/state.ts";
import { dayMs } from "../state/remembered-ids/duplicate-window.ts";
import { arbitraryActions } from "../testing/arbitrary-actions.ts";
import { acceptingCrypto } from "../testing/chain.ts";
import { banksAt, bicOf, LinkedChains } from "../testing/linked-chains.ts";
import { buildDirectory } from "./directory.ts";

const kinds = actionSchema.options.map(({ shape }) => shape.kind.value);
/** These change what the directory says. */
const ofDirectory: readonly Action["kind"][] = [
  "add-institution",
  "set-lei",
  "set-second-reference",
  "suspend-institution",
  "resume-institution",
  "rotate-institution",
  "route-parties",
  "delegate-institution",
  "open-account",
  "relimit",
  "configure-account",
  "set-calendar",
  "set-duplicate-window",
  "admit-site",
  "expel-site",
  "set-governance",
  "grant-access",
  "revoke-access",
  "set-controls",
  "cancel-changes",
  "set-home",
];

const start = () => new LinkedChains(["p", "q"], banksAt(["p", "q", "hub"], 100));
const unchanged = start();
const directoryOf = (linked: LinkedChains) => buildDirectory(linked.ledger("hub").state, linked.ledger("hub").accounts);

/** Relays until each shard has every page. */
function expectAdopted(linked: LinkedChains): void {
  for (const { name } of openLinks(linked.ledger("hub").state.links)) {
    const held = () => linked.ledger(name).state.links!.copy?.pages;
    // Neither time nor a change of validators is to be blamed for a refusal.
    linked.govern(name, { kind: "set-link", name, peer: linked.peer("hub") });
    for (let packets = 1; ; packets++) {
      linked.execute("hub");
      const packet = linked.packet("hub", name);
      const verdict = linked.ledger(name).judgePacket(packet);
      expect(verdict.kind === "taken" ? "" : verdict.reason).toBe("");
      expect(linked.execute(name, [packet])).toEqual(["packet-taken"]);
      if (held()!.length === directoryOf(linked).index.pages.length) break;
      expect(packets).toBeLessThan(20);
    }
    expect(held()).toEqual(directoryOf(linked).index.pages.map(([hash]) => hash));
  }
}

test.each(kinds)("%s has a generator that makes well-formed actions", async (kind) => {
  const drafts = await fc.sample(arbitraryActions.get(kind)!, { numRuns: 20, seed: 1 });
  expect(drafts.map((draft) => actionSchema.safeParse(draft(unchanged)).data?.kind)).toContain(kind);
});

test("every action that the hub accepts gives a directory that every shard accepts, at any later time", async () => {
  const changed = new Set<string>();
  // The evening after a close, the end of an overlap, of the longest delay, and of all the days that a calendar keeps.
  const long = fc.constantFrom(0.72, 1, 30, 91, 401, 36_500).map((days) => days * dayMs);
  const pause = fc.oneof({ arbitrary: fc.constantFrom(0, 20_000), weight: 5 }, { arbitrary: long, weight: 1 });
  const steps = [...arbitraryActions.values()].map((draft) => fc.tuple(draft, pause));
  // Each run has every kind, in an order of its own, and more of those that change the directory.
  const more = ofDirectory.map((kind) => fc.tuple(arbitraryActions.get(kind)!, pause));
  const run = fc.tuple(...steps, ...more).chain((all) => fc.shuffledSubarray(all, { minLength: all.length }));
  await fc.assert(
    fc.property(run, (actions) => {
      const linked = start();
      for (const [draft, pauseMs] of actions) {
        const action = draft(linked);
        const before = directoryOf(linked).hash;
        const refusal = actionSchema.safeParse(action).success ? linked.govern("hub", action) : "malformed";
        // The hub's check is a last resort. No action that is known needs it.
        expect(refusal).not.toMatch(/^no shard could read/);
        if (refusal === "" && directoryOf(linked).hash !== before) changed.add(action.kind);
        if (directoryOf(linked).hash !== before) expectAdopted(linked);
        const published = directoryOf(linked).hash;
        linked.now += pauseMs;
        linked.execute("hub");
        if (directoryOf(linked).hash !== published) expectAdopted(linked);
      }
    }),
    { numRuns: 12, seed: 1, endOnFailure: true },
  );
  expect(ofDirectory.filter((kind) => !changed.has(kind))).toEqual([]);
});

test.each([
  { kind: "set-lei", bic: bicOf(0), lei: "none" },
  { kind: "set-duplicate-window", days: 31 },
  { kind: "set-calendar", currency: "EUR", calendar: { weekdays: ["monday"], closes: "25:00" } },
  { kind: "open-account", account: { institution: bicOf(0), currency: "EUR", name: "a b", openingBalance: 0 } },
] as Action[])("a hub refuses a $kind whose own schema lets through what a page does not", (action) => {
  const linked = start();
  const { state, accounts } = linked.ledger("hub");
  const block = { chainName: "test", height: 9, time: linked.now, authority: "governance" } as const;
  const result = ruleBook.get(1)!.govern(state, accounts, action, state.set, acceptingCrypto, block);
  expect(result).toMatchObject({ kind: "refused", reason: expect.stringMatching(/^no shard could read/) });
});
