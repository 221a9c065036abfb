/** Random worlds with a few features and no faulty member, which shows that their workloads and checkers find a broken rule. */
import { only } from "../../features/all.ts";
import { runSeed } from "../../run-seed.ts";
import { type Property, type Scenario, Violation } from "../violation.ts";

const rules: readonly Property[] = [
  "settles once",
  "a rejection is final",
  "no starvation",
  "governance can act",
  "revocation",
  "no stale proposal",
  "money arrives",
  "no money is made",
  "pays at home",
  "reservation",
  "newest order",
];

const combinations = [
  "copies",
  "copies,days",
  "volumes",
  "expulsion",
  "theft",
  "theft,netting",
  "theft,restore",
  "proposals",
  "reservations",
  "links,funding",
  "links,restore",
];

export const randomFeatures: readonly Scenario[] = combinations.map((names) => ({
  name: `world with ${names}`,
  async run(seed) {
    // After an expulsion, only a set that had five members can still lose one.
    const members = names === "expulsion" ? 5 : 4;
    const result = await runSeed(seed, { ...only(...names.split(",")), members, strategies: [], rounds: 6 });
    if (result.kind === "passed") return;
    const rule = rules.find((each) => result.reason.startsWith(each));
    throw rule ? new Violation(rule, result.reason) : new Error(result.reason);
  },
}));
