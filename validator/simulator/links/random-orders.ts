/** Draws the steps of `orders.ts`. */
import * as fc from "fast-check";
import { chainNames, shardNames } from "../books/views.ts";
import { firstHomes, type Step } from "./orders.ts";

/** Faults need several steps that concern the same banks, so most steps name the first two. */
const bank = fc.constantFrom(0, 0, 0, 0, 1, 1, 1, 2, 3);
const chain = fc.constantFrom(...chainNames);
const amount = fc.constantFrom(0, 20, 50, 120);
const shard = fc.constantFrom(...shardNames);
const direction = { shard, toHub: fc.boolean() };

const weighted = <Kind extends Step["kind"], Fields>(
  weight: number,
  kind: Kind,
  fields: { [Name in keyof Fields]: fc.Arbitrary<Fields[Name]> },
) => ({
  kind,
  weight,
  arbitrary: fc.record<Fields>(fields, { noNullPrototype: true }).map((drawn) => ({ kind, ...drawn })),
});

const steps = [
  weighted(8, "pay", { bank, to: bank, quarters: fc.constantFrom(4, 1, 2) }),
  weighted(3, "relay all", {}),
  weighted(10, "relay", direction),
  weighted(4, "resend", { bank }),
  weighted(3, "move", { bank, home: chain }),
  weighted(4, "step", { bank, home: chain }),
  weighted(4, "restore", { chain, back: fc.nat(16) }),
  weighted(1, "fund", { bank, amount }),
  weighted(1, "withdraw", { bank, amount }),
  weighted(2, "cap", { bank, amount }),
  weighted(1, "delay", direction),
  weighted(1, "late", {}),
  weighted(1, "age", {}),
  weighted(1, "rest", {}),
  weighted(1, "stop", { shard, bank }),
  weighted(1, "resume", { shard, bank }),
  weighted(1, "retire", { shard }),
  weighted(1, "reopen", { shard }),
];

const anyStep = fc.oneof(...steps.map(({ weight, arbitrary }) => ({ weight, arbitrary })));

/** Gives the parts of the first two banks to any two. */
function recast(step: Step, cast: readonly number[]): Step {
  if (step.kind === "pay") return { ...step, bank: cast[step.bank]!, to: cast[step.to]! };
  return "bank" in step ? { ...step, bank: cast[step.bank]! } : step;
}

/** Most orders begin with an overdraft or a move, or both, for later restores to undo. */
const anyOpening = chain.chain((home) =>
  fc.subarray<Step>([
    { kind: "pay", bank: 1, to: 0, quarters: 2 },
    { kind: "relay all" },
    { kind: "pay", bank: 0, to: 1, quarters: 4 },
    { kind: "move", bank: 0, home },
  ]),
);

export const anyOrder: fc.Arbitrary<Step[]> = fc
  .tuple(
    anyOpening,
    fc.array(anyStep, { maxLength: 40, size: "max" }),
    fc.shuffledSubarray([...firstHomes.keys()], { minLength: firstHomes.length }),
  )
  .map(([opening, order, cast]) => [...opening, ...order].map((step) => recast(step, cast)));
