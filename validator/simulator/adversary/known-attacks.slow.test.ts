/** Plans that once kept payments out, or would without one rule. Each must take place, and end within the bound. */
import { expect, test } from "vitest";
import type { LayoutName } from "./layouts.ts";
import { audiences, type Plan, type Rule } from "./plan.ts";
import { runTrial } from "./trial.ts";

const always: Rule["when"] = ["faulty", "late-faulty", "last-faulty", "first-correct", "correct"];
const all = [...audiences];
const notLeader: Rule["to"] = ["x", "y", "z"];
const never = (when: Rule["when"], what: Rule["what"], to: Rule["to"]): Rule => ({ when, what, to, delay: "forever" });

const usual: Plan = {
  rules: [],
  censors: true,
  emptyAfterMs: 1,
  feignedDistance: 1,
  seed: 1,
  delayMs: 40,
  hasOutlier: false,
  paymentEveryMs: 250,
  payingMs: 10_000,
  paysAtFaulty: false,
  makesBatches: false,
  isPaced: false,
  timeoutPolicy: "jacobson",
};

const attack = (layout: LayoutName, plan: Partial<Plan>) => runTrial({ layout, plan: { ...usual, ...plan } });

/** The next leader gets no proposal of the last view, and only the others get its notarization. */
const endTurnInTheDark: Rule[] = [
  never(["last-faulty"], ["notarize", "finalize", "certificate"], all),
  never(["last-faulty"], ["proposal"], ["leader"]),
  { when: ["last-faulty"], what: ["notarization"], to: notLeader, delay: { ms: 0 } },
  never(["first-correct"], ["notarize"], all),
  never(always, ["answer"], all),
];

test.each(["faulty-primary", "faulty-primary-of-7", "no-roles"] as const)(
  "%s: a leader that ends its turns in the dark keeps no payment out for long",
  async (layout) => {
    const { longest, overtakingBlocks, blocks } = await attack(layout, {
      rules: endTurnInTheDark,
      timeoutPolicy: "ema",
    });
    expect(overtakingBlocks).toBeGreaterThan(1);
    expect(blocks).toBeGreaterThan(40);
    expect(longest.ms).toBeLessThan(5_000);
  },
);

test("a batch that a faulty creator gives to one member is ordered although the chain rests", async () => {
  const rules = [never(always, ["batch"], ["leader", "y", "z"]), never(always, ["answer", "other"], all)];
  const plan = { rules, paysAtFaulty: true, paymentEveryMs: 20_000, emptyAfterMs: 10_000 };
  const { longest } = await attack("faulty-bystander", plan);
  expect(longest.ms).toBeGreaterThan(1_000);
  expect(longest.ms).toBeLessThan(3_000);
});
