import * as fc from "fast-check";
import { expect, test } from "vitest";
import { defaultControls } from "../../protocol/ledger/state/institutions/controls.ts";
import type { Policy } from "../../protocol/ledger/state/institutions/policy.ts";
import { type Consent, judgeConsent, type Review } from "./rules.ts";

const people = ["anna", "ben", "cleo", "dan"];
const person = fc.constantFrom(...people);

/** Everybody has every role of a person, which is the worst that a bank can configure. */
const policyOf = (revoked: readonly string[], approveReleases: boolean): Policy => ({
  access: {
    principals: people
      .filter((name) => !revoked.includes(name))
      .map((name) => ({ name, roles: ["enter", "approve", "screen"] })),
  },
  controls: { ...defaultControls, approveEntries: true, approveReleases },
  announced: [],
  policyAt: 0,
});

const turn = fc.record({
  action: fc.constantFrom("approve", "release"),
  officer: person,
  verdict: fc.constantFrom("clear", "clear", "hold", "refuse", "outage"),
  revoked: fc.array(person, { maxLength: 1 }),
});

test("whoever acts in whatever order, an entry is paid only with all the other people that it needs", async () => {
  const paid = { plain: 0, held: 0 };
  const runs = fc.tuple(fc.boolean(), fc.boolean(), fc.boolean(), fc.array(turn, { minLength: 8, maxLength: 12 }));
  const property = fc.property(runs, ([isHeld, approveReleases, holdsInOutage, turns]) => {
    const steps: Consent[] = [];
    const heldFor = isHeld ? (["approval", "release"] as const) : (["approval"] as const);
    for (const { action, officer, verdict, revoked } of turns) {
      if (revoked.includes(officer)) continue;
      const review: Review = { enteredBy: "anna", heldFor, verdict, holdsInOutage, steps };
      const consent = { action, officer, time: "" };
      const judged = judgeConsent(review, policyOf(revoked, approveReleases), consent);
      if (judged.kind === "partial" && !judged.recorded) steps.push(consent);
      if (judged.kind !== "final") continue;

      const counted = [...steps, consent].filter((step) => step.officer !== "anna" && !revoked.includes(step.officer));
      const who = (did: string) => new Set(counted.filter((step) => step.action === did).map((step) => step.officer));
      const needsDesk = isHeld || verdict !== "clear";
      expect([verdict === "refuse", revoked.includes("anna")]).toEqual([false, false]);
      expect(who("approve").size).toBeGreaterThanOrEqual(1);
      expect(who("release").size).toBeGreaterThanOrEqual(needsDesk ? 1 + Number(approveReleases) : 0);
      paid[needsDesk ? "held" : "plain"] += 1;
      return;
    }
  });
  await fc.assert(property, { numRuns: 2_000 });
  expect(Math.min(paid.plain, paid.held)).toBeGreaterThan(50);
});
